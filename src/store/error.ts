/**
 * - `closed`: the store was closed.
 * - `dropped`: the keyspace was dropped.
 * - `locked`: another process has the file open.
 * - `full`: the disk is full, or the file has reached its size limit. The store stays usable.
 * - `failed`: the disk or the worker failed. Acknowledged writes are on disk. Later writes can succeed once the disk
 *   recovers, but not after the worker has exited.
 * - `format`: the file is not a store, or has a newer version.
 */
export type StoreErrorCode = 'closed' | 'dropped' | 'locked' | 'full' | 'failed' | 'format'

/** A store operation failed for a reason that does not depend on the keys. */
export class StoreError extends Error {
  readonly code: StoreErrorCode

  constructor(code: StoreErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.name = 'StoreError'
    this.code = code
  }
}
