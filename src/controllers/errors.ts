/** Helpers with which controllers interpret a failed write. */
import { StatusError } from '../machinery/status.ts'

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Whether a create failed because the namespace is terminating, which is not a failure of the owner. */
export function isTerminating(error: unknown): boolean {
  if (!(error instanceof StatusError)) return false
  return error.status.details?.causes?.some(({ reason }) => reason === 'NamespaceTerminating') === true
}
