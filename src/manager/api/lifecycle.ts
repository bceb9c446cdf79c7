/** `status.lifecycle`: the facts about a virtual cluster's state that must survive a restart of the manager. */

/** A pause or a sleep. It is written before the first pod is deleted, and stays until the cluster runs again. */
export interface Stop {
  /** RFC 3339. */
  readonly since: string
  /** A resume or a wake changes only this field. */
  readonly next: 'Paused' | 'Asleep' | 'Serving'
  /** Whether the wait for the pods is over. */
  readonly drained: boolean
  /** The generation of the spec at the start of the stop. A later one wakes a sleeping cluster. */
  readonly generation: number
}

const INCIDENTS = ['StateLost', 'StateOutdated', 'Restoring'] as const
/** A problem with the stored data, about which the host administrator may decide. */
export type IncidentKind = (typeof INCIDENTS)[number]

export interface LifecycleStatus {
  readonly stop?: Stop
  readonly incident?: IncidentKind
  /** Whether host pods of a paused or sleeping cluster have outlasted the drain. @default false */
  readonly hasTerminatingPods?: boolean
}

interface RecordedStatus {
  readonly phase?: string
  readonly observedGeneration?: number
  readonly lifecycle?: LifecycleStatus
  readonly conditions?: readonly {
    readonly type: string
    readonly reason: string
    readonly lastTransitionTime?: string
  }[]
}

const findCondition = (status: RecordedStatus | undefined, wanted: string) =>
  status?.conditions?.find(({ type }) => type === wanted)

/**
 * Replicas of earlier releases record a stop only in the conditions, and leave `status.lifecycle` as it is. So the field
 * counts only while the condition Synced agrees with it.
 */
export function readStop(status: RecordedStatus | undefined): Stop | undefined {
  const synced = findCondition(status, 'Synced')
  if (synced?.reason !== 'Paused' && synced?.reason !== 'Sleeping') return undefined
  const next = synced.reason === 'Paused' ? 'Paused' : 'Asleep'
  const { lifecycle, phase, observedGeneration: generation = 0 } = status!
  if (lifecycle?.stop?.next === next || lifecycle?.stop?.next === 'Serving') return lifecycle.stop
  return { since: synced.lastTransitionTime!, next, drained: phase === 'Paused' || phase === 'Sleeping', generation }
}

/** Returns the incident that the status has reported. */
export function readIncident(status: RecordedStatus | undefined): IncidentKind | undefined {
  if (status?.phase === 'Running') return undefined
  const reason = status?.phase === 'Waiting' ? findCondition(status, 'Ready')?.reason : undefined
  return INCIDENTS.find((one) => one === reason) ?? status?.lifecycle?.incident
}

/** Whether the cluster sleeps or is going to sleep. */
export const isAsleep = ({ status }: { readonly status?: RecordedStatus }): boolean =>
  readStop(status)?.next === 'Asleep'

/** Whether the API server runs with the last valid spec, which has the phase Failed. */
export const isServingPreviousSpec = ({ status }: { readonly status?: RecordedStatus }): boolean =>
  findCondition(status, 'Ready')?.reason === 'Invalid' &&
  findCondition(status, 'SpecValid')?.reason === 'PreviousInForce'

/** Whether a request to the cluster's endpoint gets a response, if need be after a wake. */
export function acceptsRequests(object: { readonly status?: RecordedStatus }): boolean {
  const phase = object.status?.phase
  if (phase === 'Pausing') return readStop(object.status)?.next !== 'Paused'
  return phase === 'Running' || phase === 'Sleeping' || isServingPreviousSpec(object)
}

export const LIFECYCLE_SCHEMA = {
  type: 'object',
  description: 'What the next manager must know about the state of the virtual cluster.',
  properties: {
    stop: {
      type: 'object',
      description: 'The pause or the sleep, from before the first pod is deleted until the virtual cluster runs again.',
      properties: {
        since: { type: 'string', format: 'date-time', description: 'When it began.' },
        next: { type: 'string', enum: ['Paused', 'Asleep', 'Serving'], description: 'The state that it leads to.' },
        drained: { type: 'boolean', description: 'Whether the wait for the pods is over.' },
        generation: { type: 'integer', description: 'The generation of the spec when it began.' },
      },
    },
    hasTerminatingPods: {
      type: 'boolean',
      description: 'Whether host pods of a paused or sleeping virtual cluster have outlasted their grace period.',
    },
    incident: {
      type: 'string',
      enum: INCIDENTS,
      description: 'The problem with the stored data to which the annotation tenantry.dev/lost-state would apply.',
    },
  },
}
