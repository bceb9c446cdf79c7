/** The states of a virtual cluster. docs/concepts/lifecycle.md is tested against this file. */
import type { Reason } from '../api/reasons.ts'
import type { Phase } from '../api/virtual-cluster.ts'

/** `kept`: the state neither starts nor stops it. */
type Presence = 'on' | 'off' | 'kept'

export interface StateTraits {
  readonly controlPlane: Presence
  readonly syncer: Presence
  /** What happens to a connection while no control plane runs. */
  readonly port: 'wait' | 'standby' | 'refuse' | 'forward'
  /** Whether the manager deletes the cluster's host pods. */
  readonly deletesPods: boolean
  /** The first is the usual one. A failed reconciliation has the phase Failed in every state. */
  readonly phases: readonly Phase[]
}

// prettier-ignore
export const STATES = {
  Foreign:   { controlPlane: 'off',  syncer: 'off', port: 'forward', deletesPods: false, phases: [] },
  Copying:   { controlPlane: 'off',  syncer: 'off', port: 'refuse',  deletesPods: false, phases: ['Pending', 'Waiting'] },
  Blocked:   { controlPlane: 'off',  syncer: 'off', port: 'refuse',  deletesPods: false, phases: ['Waiting', 'Failed'] },
  Starting:  { controlPlane: 'off',  syncer: 'off', port: 'wait',    deletesPods: false, phases: ['Pending'] },
  Restoring: { controlPlane: 'off',  syncer: 'off', port: 'wait',    deletesPods: false, phases: ['Pending'] },
  Serving:   { controlPlane: 'on',   syncer: 'on',  port: 'wait',    deletesPods: false, phases: ['Running', 'Failed'] },
  Unloaded:  { controlPlane: 'off',  syncer: 'off', port: 'wait',    deletesPods: false, phases: ['Running', 'Failed'] },
  Draining:  { controlPlane: 'kept', syncer: 'off', port: 'wait',    deletesPods: true,  phases: ['Pausing'] },
  Asleep:    { controlPlane: 'off',  syncer: 'off', port: 'standby', deletesPods: false, phases: ['Sleeping'] },
  Paused:    { controlPlane: 'off',  syncer: 'off', port: 'refuse',  deletesPods: false, phases: ['Paused'] },
  Leaving:   { controlPlane: 'kept', syncer: 'off', port: 'wait',    deletesPods: false, phases: [] },
  Deleting:  { controlPlane: 'kept', syncer: 'off', port: 'refuse',  deletesPods: true,  phases: ['Terminating'] },
} as const satisfies Record<string, StateTraits>

export type State = keyof typeof STATES

/** Why a cluster has not reached the state that its spec asks for. It becomes the condition Ready. */
export interface Blocker {
  readonly reason: Reason<'Ready'>
  readonly message: string
}
