/**
 * Interleaves large bodies that are transferred at the same time. Otherwise the event loop would encrypt, decrypt and
 * copy megabytes for all connections between two I/O polls, and small requests would wait for that.
 */

/** What goes on with a body when it is its turn. */
interface Waiting {
  resume(): unknown
}

/** Bytes of a piece that is worth counting: bodies are small mostly, and never wait. */
const LEAST = 4096
/** Bytes of bodies between two looks at the sockets. */
const MOST = 128 * 1024
/** Bodies that go on at a time: each may have 64 KiB at hand. */
const AT_ONCE = 2

const waiting = new Set<Waiting>()
let passed = 0
let looking = false

/** Counts bytes of a body. Whether they are too many for this turn of the loop. */
export function isTooMuch(size: number): boolean {
  if (size < LEAST) return false
  passed += size
  if (!looking) look()
  return passed > MOST
}

/** Resumes it after the next look at the sockets, or a later one. */
export function resumeLater(one: Waiting): void {
  waiting.add(one)
  if (!looking) look()
}

/** It is not to be resumed. */
export function forget(one: Waiting): void {
  waiting.delete(one)
}

function look(): void {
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
  if (waiting.size > 0 && !looking) look()
}
