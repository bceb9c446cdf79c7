/** The deadline of a request that waits for webhooks. */
import type { Call } from '../../contract.ts'

export const TIMED_OUT = 'Timeout: request did not complete within requested timeout'

/** Whether the request has timed out or was aborted, so that webhook responses no longer matter. */
export function isPastDeadline({ deadline, signal }: Call): boolean {
  return signal?.aborted === true || (deadline !== undefined && deadline <= performance.now())
}
