/** `status.engine`: where the control plane of a virtual cluster with `spec.engine: auto` runs. */

export const ENGINE_NAMES = ['packed', 'dedicated'] as const
export type EngineName = (typeof ENGINE_NAMES)[number]

const REASONS = ['Quiet', 'Busy', 'Large', 'Kept', 'Required'] as const
/** Why the packed engine serves although a dedicated control plane was chosen. */
const OBSTACLES = ['WaitingForPod', 'InsufficientMemory', 'StartFailed'] as const

export interface EngineChoice {
  readonly name: EngineName
  /** See the condition EngineChosen in reasons.ts. */
  readonly reason: (typeof REASONS)[number]
}

export interface EngineStatus {
  readonly name: EngineName
  readonly reason: EngineChoice['reason'] | (typeof OBSTACLES)[number]
}

export const ENGINE_STATUS_SCHEMA = {
  type: 'object',
  description:
    'With spec.engine auto: the engine that has last served. The next manager starts with it. After a pause or a sleep, only the size decides.',
  properties: {
    name: { type: 'string', enum: ENGINE_NAMES, description: 'The engine.' },
    reason: {
      type: 'string',
      enum: [...REASONS, ...OBSTACLES],
      description: 'Why it was chosen. See the condition EngineChosen.',
    },
  },
}
