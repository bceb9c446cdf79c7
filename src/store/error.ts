/**
 * - `closed`: the store was closed.
 * - `dropped`: the keyspace was dropped.
 * - `locked`: another process has the file open.
 * - `full`: the disk is full, or the file has reached its size limit. The store stays usable.
 * - `failed`: the disk or the worker failed. Acknowledged writes are on disk. Later writes can succeed once the disk
 *   recovers, but not after the worker has exited.
 * - `format`: the file or database is not a store, has a newer version, or needs an encryption key that is missing.
 * - `unavailable`: the database cannot be reached. The write was not applied and never will be.
 * - `rejected`: the database needs an administrator, for example for a new password or CA. The write was not applied.
 * - `unknown`: the write was sent, and the database has not confirmed it. It may still take effect.
 * - `fenced`: another process has taken the keyspace, or the database has lost writes. The write was not applied, and
 *   the keyspace in memory is out of date.
 */
export type StoreErrorCode =
  | 'closed'
  | 'dropped'
  | 'locked'
  | 'full'
  | 'failed'
  | 'format'
  | 'unavailable'
  | 'rejected'
  | 'unknown'
  | 'fenced'

/** A store operation failed for a reason that does not depend on the keys. */
export class StoreError extends Error {
  readonly code: StoreErrorCode

  constructor(code: StoreErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause })
    this.name = 'StoreError'
    this.code = code
  }
}

export const isStoreFull = (error: unknown): boolean => error instanceof StoreError && error.code === 'full'
