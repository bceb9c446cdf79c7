/**
 * `status.quarantine`: the evidence that a virtual cluster has ended or blocked a manager's process, and what follows from it. Pure.
 * It is in the status because all replicas watch that, and because the owner of a VirtualCluster cannot write it.
 */

/** One exit of a manager or a worker, or one series of long blocks, that a virtual cluster has caused. */
export interface Strike {
  /** RFC 3339. */
  readonly time: string
  readonly cause: 'Crash' | 'Stall' | 'OutOfMemory'
  /** `Reconcile` is all other work of the manager for the cluster, such as `spec.init`, a fork or a backup. */
  readonly work: 'ControlPlane' | 'Sync' | 'Reconcile'
  /** The name of the worker, if the manager has workers. */
  readonly worker?: string
  /** Set if the process did not exit: the number of blocks of over a second. The cause is `Stall`. */
  readonly blocks?: number
}

/** The virtual cluster is one of several that may have caused an exit or a series of long blocks. */
export interface Suspicion {
  /** The time of the exit or of the last block, which also identifies it. RFC 3339. */
  readonly time: string
  /** Whether the cluster is observed apart from the other suspects: it starts after them, or has a worker to itself. */
  readonly delayed: boolean
  /** The name of the worker, if the manager has workers. */
  readonly worker?: string
  /** Set if the process did not exit: the number of blocks of over a second. */
  readonly blocks?: number
}

export interface QuarantineStatus {
  /** By a random id, so that recording a strike twice has no effect. */
  readonly strikes?: Readonly<Record<string, Strike>>
  readonly suspicion?: Suspicion
}

/** Two strikes within this time quarantine a virtual cluster. */
export const STRIKE_WINDOW_MS = 86_400_000

/**
 * Each level includes the one before. `isolated`: the control plane is dedicated, and neither `spec.init` nor a restore runs.
 * `unsynced`: the syncer leaves the cluster out. `stopped`: the cluster does not start.
 */
export type QuarantineLevel = 'none' | 'isolated' | 'unsynced' | 'stopped'

/** Oldest first. */
export function listStrikes(status: QuarantineStatus | undefined): Strike[] {
  return Object.values(status?.strikes ?? {}).toSorted((a, b) => Date.parse(a.time) - Date.parse(b.time))
}

/** Returns the latest strike or the suspicion, whichever is newer. */
export function findLatestBlame(status: QuarantineStatus | undefined): Strike | Suspicion | undefined {
  const [strike, suspicion] = [listStrikes(status).at(-1), status?.suspicion]
  if (strike === undefined || suspicion === undefined) return strike ?? suspicion
  return Date.parse(suspicion.time) > Date.parse(strike.time) ? suspicion : strike
}

/** Does not depend on the current time, so a quarantine lasts until its strikes are removed. */
export function getQuarantineLevel(status: QuarantineStatus | undefined): QuarantineLevel {
  if (status?.strikes === undefined) return 'none'
  const strikes = listStrikes(status)
  const second = strikes.findIndex(
    ({ time }, i) => i > 0 && Date.parse(time) - Date.parse(strikes[i - 1]!.time) <= STRIKE_WINDOW_MS,
  )
  if (second < 0) return 'none'
  if (strikes.slice(second + 1).some(({ work }) => work === 'Reconcile')) return 'stopped'
  const isSync = ({ work }: Strike): boolean => work === 'Sync'
  // The syncer of a dedicated control plane still runs in the manager.
  return strikes.slice(second - 1, second + 1).every(isSync) || strikes.slice(second + 1).some(isSync)
    ? 'unsynced'
    : 'isolated'
}

export const isSyncStopped = (status: QuarantineStatus | undefined): boolean =>
  ['unsynced', 'stopped'].includes(getQuarantineLevel(status))

export const isQuarantined = ({ status }: { readonly status?: { readonly quarantine?: QuarantineStatus } }): boolean =>
  getQuarantineLevel(status?.quarantine) !== 'none'

/** Returns the strikes that still count, or undefined if there are none. */
export function dropExpiredStrikes(status: QuarantineStatus, now: number): QuarantineStatus['strikes'] {
  if (getQuarantineLevel(status) !== 'none') return status.strikes
  const recent = Object.entries(status.strikes ?? {}).filter(
    ([, { time }]) => now - Date.parse(time) <= STRIKE_WINDOW_MS,
  )
  return recent.length === 0 ? undefined : Object.fromEntries(recent)
}

const TIME = { type: 'string', format: 'date-time', description: 'When the process exited, or the last block ended.' }
const BLOCKS = { type: 'integer', description: 'The number of blocks of over a second, if the process did not exit.' }
const WORKER = { type: 'string', description: 'The name of the worker, if the manager has workers.' }

export const QUARANTINE_SCHEMA = {
  type: 'object',
  description:
    'The exits and blocks of a manager for which this virtual cluster is blamed. Remove this field to lift a quarantine.',
  properties: {
    strikes: {
      type: 'object',
      description:
        'The exits and the series of long blocks that the virtual cluster has caused, by a random id. Two within a day quarantine it.',
      additionalProperties: {
        type: 'object',
        required: ['time', 'cause', 'work'],
        properties: {
          time: TIME,
          cause: { type: 'string', enum: ['Crash', 'Stall', 'OutOfMemory'], description: 'What the fault was.' },
          work: {
            type: 'string',
            enum: ['ControlPlane', 'Sync', 'Reconcile'],
            description: 'What ran for the virtual cluster.',
          },
          worker: WORKER,
          blocks: BLOCKS,
        },
      },
    },
    suspicion: {
      type: 'object',
      description: 'Set while the virtual cluster is one of several that may have caused an exit or long blocks.',
      required: ['time', 'delayed'],
      properties: {
        time: TIME,
        delayed: {
          type: 'boolean',
          description:
            'Whether it starts after the other suspects or, if the manager has workers, has a worker to itself.',
        },
        worker: WORKER,
        blocks: BLOCKS,
      },
    },
  },
}
