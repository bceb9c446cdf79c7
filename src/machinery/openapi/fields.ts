/** Descriptions of fields that several kinds have. */

/** By name. */
export type Fields = Readonly<Record<string, string>>

export const condition: Fields = {
  type: 'The condition type.',
  status: 'The condition status: True, False or Unknown.',
  observedGeneration: 'The metadata.generation that the condition reflects.',
  lastProbeTime: 'When the condition was last probed.',
  lastTransitionTime: 'When the condition last changed status.',
  lastUpdateTime: 'When the condition was last updated.',
  lastHeartbeatTime: 'When the condition was last reported.',
  reason: 'A CamelCase reason for the last status change.',
  message: 'A human-readable explanation of the condition.',
}
