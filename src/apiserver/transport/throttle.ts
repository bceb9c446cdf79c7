/**
 * Interleaves large bodies that are transferred at the same time. Otherwise the event loop would encrypt, decrypt and
 * copy megabytes for all connections between two I/O polls, and small requests would wait for that.
 */

/** A body transfer that waits to be resumed. */
interface Waiting {
  resume(): unknown
}

/** The minimum chunk size in bytes that is counted. Most bodies are smaller and never wait. */
const LEAST = 4096
/** Maximum body bytes between two I/O polls. */
const MOST = 128 * 1024
/** Number of bodies that are resumed at a time. Each may have 64 KiB ready. */
const AT_ONCE = 2

const waiting = new Set<Waiting>()
let passed = 0
let looking = false

/** Counts bytes of a body, and returns whether they exceed the budget of this event-loop tick. */
export function exceedsTickBudget(size: number): boolean {
  if (size < LEAST) return false
  passed += size
  if (!looking) check()
  return passed > MOST
}

/** Resumes the transfer after the next I/O poll, or a later one. */
export function resumeLater(one: Waiting): void {
  waiting.add(one)
  if (!looking) check()
}

/** Cancels a pending resume. */
export function cancelResume(one: Waiting): void {
  waiting.delete(one)
}

function check(): void {
  looking = true
  setImmediate(goOn)
}

function goOn(): void {
  passed = 0
  looking = false
  let left = AT_ONCE
  for (const one of waiting) {
    if (left-- === 0) break
    waiting.delete(one)
    one.resume()
  }
  if (waiting.size > 0 && !looking) check()
}
