/** Spreads a loop over all virtual clusters across event-loop ticks. */
import { setImmediate as yieldToOthers } from 'node:timers/promises'

const DEFAULT_BATCH_SIZE = 50

/**
 * Starts the work for a batch of items in each tick, without waiting for earlier batches. Resolves when all work has ended.
 * @param work must not reject
 */
export async function forEachInBatches<T>(
  items: Iterable<T>,
  work: (item: T) => unknown,
  batchSize = DEFAULT_BATCH_SIZE,
): Promise<void> {
  const started: unknown[] = []
  for (const item of items) if (started.push(work(item)) % batchSize === 0) await yieldToOthers()
  await Promise.all(started)
}

/** Resolves after the next I/O poll. A single `setImmediate` in an I/O callback would run before that. */
export async function waitForPoll(): Promise<void> {
  await yieldToOthers()
  await yieldToOthers()
}
