/** Collects the warnings of a request. The Warning header holds 4 KiB, so more or longer ones would never be sent. */
import { MAX_WARNINGS } from '../machinery/field.ts'

/** One more than the header holds, so that the header still shortens the warning. */
const MAX_WARNING_LENGTH = 4097

/** @param warnings undefined if the caller wants none */
export function addWarning(warnings: string[] | undefined, text: string): void {
  if (warnings === undefined || warnings.length >= MAX_WARNINGS) return
  // A slice would keep the whole string in memory.
  const kept = text.length > MAX_WARNING_LENGTH ? structuredClone(text.slice(0, MAX_WARNING_LENGTH)) : text
  if (!warnings.includes(kept)) warnings.push(kept)
}
