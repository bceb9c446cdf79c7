/** Retries for the API server's own writes, which no client repeats. */
import { StoreError } from '../store/error.ts'
import { after } from './http/timers.ts'

const RETRY_DELAY_MS = 2000

/** Schedules a retry and returns true if the error is one that ends when the disk or the database recovers. */
export function retryAfterOutage(error: unknown, retry: () => void): boolean {
  if (!(error instanceof StoreError) || !['unavailable', 'unknown', 'full'].includes(error.code)) return false
  after(RETRY_DELAY_MS, retry)
  return true
}
