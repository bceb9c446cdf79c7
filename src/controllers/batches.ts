/** Runs many similar operations concurrently without flooding a server that rejects them. */
import { getCurrentBudget, MAX_OUTPUT_BYTES } from '../machinery/work-budget.ts'

/** The decoded size of the objects that one batch writes. */
const MAX_BATCH_BYTES = 1 << 20
/** After this much output, a reconcile starts no further batch, which leaves budget for its status. */
const MAX_BURST_BYTES = MAX_OUTPUT_BYTES / 4

export interface BatchResult {
  readonly done: number
  readonly failed: number
  /** The first failure, which stopped the run. */
  readonly error?: unknown
}

/**
 * Runs `act` `count` times in batches that start at one and double after each success, up to `largest`. A failing batch
 * skips the remaining calls. Large writes make the batches smaller and end the run early, so the objects that it has written
 * must cause another reconcile.
 */
export async function slowStart(count: number, act: () => Promise<void>, largest = 128): Promise<BatchResult> {
  let done = 0
  const budget = getCurrentBudget()
  const startBytes = budget?.outputBytes ?? 0
  for (let size = 1; done < count;) {
    const batch = Math.min(size, count - done)
    const results = await Promise.allSettled(Array.from({ length: batch }, act))
    const failed = results.filter((result) => result.status === 'rejected')
    done += batch - failed.length
    if (failed.length > 0) return { done, failed: failed.length, error: failed[0]!.reason }
    const writtenBytes = (budget?.outputBytes ?? 0) - startBytes
    if (writtenBytes > MAX_BURST_BYTES) break
    size = Math.min(size * 2, largest, Math.ceil(MAX_BATCH_BYTES / (writtenBytes / done)))
  }
  return { done, failed: 0 }
}

/** Runs `act` for each item, at most `width` at once; all are tried. The first failure is thrown at the end. */
export async function forEachLimited<T>(
  items: readonly T[],
  act: (item: T) => Promise<void>,
  width = 32,
): Promise<void> {
  let next = 0
  let failure: { error: unknown } | undefined
  const run = async (): Promise<void> => {
    while (next < items.length) {
      const item = items[next++]!
      try {
        await act(item)
      } catch (error) {
        failure ??= { error }
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(width, items.length) }, run))
  if (failure !== undefined) throw failure.error
}
