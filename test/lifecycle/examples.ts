/** Sequences that have failed. Add the shrunk sequence of each new failure. */
import type { Step } from './commands.ts'

type Examples = Readonly<Record<string, readonly Step[]>>

/** These also run on real processes. */
export const COMMON_EXAMPLES: Examples = {
  'a cluster with an invalid edit serves after a restart': [
    ['create', 'a'],
    ['addPod', 'a'],
    ['invalidate', 'a'],
    ['restart', 'a'],
    ['write', 'a'],
  ],
  'a sleeping cluster with an invalid edit wakes for a request': [
    ['create', 'a', { traits: ['sleep'] }],
    ['idle', 'a'],
    ['invalidate', 'a', { after: 30, hasty: true }],
    ['write', 'a'],
  ],
  'a scheduled wake survives the end of the manager and an invalid edit': [
    ['create', 'a', { traits: ['sleep'] }],
    ['addPod', 'a'],
    ['idle', 'a'],
    ['wakeOnSchedule', 'a'],
    ['idle', 'a'],
    ['invalidate', 'a'],
    ['wakeOnSchedule', 'a', { fault: 'kill' }],
  ],
  'a cluster stays asleep when its ConfigMap is recreated': [
    ['create', 'a', { traits: ['sleep', 'config'] }],
    ['addPod', 'a'],
    ['idle', 'a'],
    ['deleteConfig', 'a'],
    ['recreateConfig', 'a'],
  ],
  'a cluster stays asleep when its lost state returns': [
    ['create', 'a', { traits: ['sleep'] }],
    ['idle', 'a'],
    ['loseState', 'a'],
    ['returnState', 'a'],
  ],
}

export const EXAMPLES: Examples = {
  ...COMMON_EXAMPLES,
  'traffic keeps a cluster awake, and wakes it at the next holder': [
    ['create', 'a', { traits: ['sleep'] }],
    ['idleWithTraffic', 'a'],
    ['idle', 'a'],
    ['removeReplica', 'a'],
    ['restart', 'a'],
    ['visit', 'a', { fault: 'kill', after: 3 }],
    ['toggleWakeOnTraffic', 'a'],
    ['idle', 'a'],
  ],
  'a move that a fault has rolled back is finished by the next manager': [
    ['create', 'a', { traits: ['sleep'] }],
    ['addPod', 'a'],
    ['moveServer', 'a', { fault: 'loseCommitResponse', after: 5 }],
    ['moveServer', 'a', { fault: 'failHost' }],
  ],
  'a suspicion does not wake a cluster with an invalid edit': [
    ['create', 'a', { traits: ['sleep'] }],
    ['idle', 'a'],
    ['invalidate', 'a'],
    ['suspect', 'a'],
  ],
  'a new holder does not report a restore that is still being uploaded': [
    ['create', 'a'],
    ['backUp', 'a'],
    ['write', 'a'],
    ['restore', 'a', { fault: 'kill' }],
  ],
  'a restored state does not count as lost after a failed start': [
    ['create', 'a', { traits: ['sleep'] }],
    ['addPod', 'a'],
    ['backUp', 'a'],
    ['loseState', 'a'],
    ['restore', 'a', { fault: 'loseCommitResponse', after: 17 }],
  ],
  'the last valid spec is right after a commit without a response': [
    ['create', 'a', { traits: ['sleep'] }],
    ['addPod', 'a'],
    ['pause', 'a', { fault: 'loseCommitResponse', hasty: true }],
    ['resume', 'a'],
  ],
  'an edit wakes a cluster once its spec is valid': [
    ['create', 'a', { traits: ['sleep', 'config'] }],
    ['idle', 'a'],
    ['changeEngine', 'a', { fault: 'evict', hasty: true }],
    ['deleteConfig', 'a'],
    ['recreateConfig', 'a'],
  ],
  'spec.engine: auto follows the load, and yields to a quarantine and to kube-apiserver': [
    ['create', 'a'],
    ['addPod', 'a'],
    ['followLoad', 'a', { fault: 'handOver' }],
    ['strike', 'a'],
    ['liftQuarantine', 'a'],
    ['moveToBrokenServer', 'a'],
    ['backUp', 'a'],
    ['restore', 'a'],
  ],
  'recent traffic keeps a cluster awake after wakeOnTraffic is turned off': [
    ['create', 'a', { traits: ['sleep'] }],
    ['idleWithTraffic', 'a'],
    ['toggleWakeOnTraffic', 'a'],
  ],
  'a failed resume does not bind a cluster to its class as if it were new': [
    ['create', 'a', { traits: ['paused'] }],
    ['invalidate', 'a'],
    ['joinClass', 'a'],
    ['resume', 'a'],
  ],
  'an outdated state keeps its revision when a pause deletes the pod that has shown it': [
    ['create', 'a'],
    ['addPod', 'a'],
    ['outdateState', 'a'],
    ['pause', 'a', { hasty: true }],
    ['setClockAhead', 'a'],
  ],
  'a wake outlasts a replica that is lost before the status has it': [
    ['create', 'b', { traits: ['sleep', 'class', 'dedicated'] }],
    ['create', 'a', { traits: ['sleep', 'config', 'class'] }],
    ['changeEngine', 'b'],
    ['idleWithTraffic', 'a'],
    ['idleWithTraffic', 'b', { fault: 'evict', after: 6 }],
  ],
  'the previous API server starts after a failed one has restored the backup': [
    ['create', 'a'],
    ['backUp', 'a'],
    ['moveToBrokenServer', 'a'],
    ['restore', 'a', { fault: 'kill' }],
  ],
}
