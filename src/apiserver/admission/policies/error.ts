/** Maps a policy's denial or failure message to upstream's `error_type` metric label. */
import type { PolicyError } from '../../metrics/admission.ts'

export function classifyPolicyError(message: string): PolicyError {
  if (message.startsWith('compilation')) return 'compile_error'
  return message.startsWith('validation failed due to running out of cost budget') ? 'out_of_budget' : 'invalid_error'
}
