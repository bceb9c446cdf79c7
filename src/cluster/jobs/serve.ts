/** The side of a job that runs in its process. */
import { once } from 'node:events'
import type { JobMessage } from './contract.ts'

/** Runs `work` once, with the caller's input. `work` must await each `emit` before the next. */
export function serveJob(work: (input: never, emit: (item: unknown) => Promise<void>) => unknown): void {
  process.once('disconnect', () => process.exit())
  const emit = async (value: unknown): Promise<void> => void (await exchange({ type: 'item', value }))
  void exchange({ type: 'ready' })
    .then(async (input) => exchange({ type: 'result', value: await work(input as never, emit) }))
    .catch((error: Error) => exchange({ type: 'error', message: error.message, className: error.constructor.name }))
}

async function exchange(message: JobMessage): Promise<unknown> {
  process.send!(message)
  const [{ input }] = (await once(process, 'message')) as [{ input?: unknown }]
  return input
}
