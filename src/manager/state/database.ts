/** Opens the PostgreSQL database of a manager, and checks that it matches the data directory. */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readMovedMarker } from '../../cluster/storage/moved.ts'
import { getFileLocation, STORE_FILE } from '../../cluster/storage/store.ts'
import type { Backend } from '../../store/backend.ts'
import type { Store } from '../../store/contract.ts'
import { durableStore } from '../../store/durable.ts'
import { StoreError } from '../../store/error.ts'
import { PostgresBackend, type PostgresOptions } from '../../store/postgres.ts'
import { sqliteBackend } from '../../store/sqlite.ts'
import { REGISTRY_KEYSPACE } from './registry.ts'

const LOCK_FILE = 'manager.lock'

export interface Database extends AsyncDisposable {
  readonly backend: PostgresBackend
  readonly store: Store
  /** The seed of the registry's keyspace. A manager needs it for the Lease, before it may take that keyspace. */
  readonly installation: string
  /** See `getFileLocation`. */
  readonly location: string | undefined
}

/** The database and the data directory do not belong together, or a migration between them is incomplete. */
export class StoreMismatchError extends Error {}

/** @throws StoreMismatchError, and the errors of `PostgresBackend.open` */
export async function openDatabase(dataDir: string, options: PostgresOptions): Promise<Database> {
  await using resources = new AsyncDisposableStack()
  resources.adopt(await lockDataDirectory(dataDir), (lock) => lock.close())
  const backend = resources.adopt(await PostgresBackend.open(options), (opened) => opened.close())
  await checkUsable(backend, dataDir)
  const record = { id: REGISTRY_KEYSPACE, seed: randomBytes(16).toString('hex'), createdAt: Date.now() }
  const installation = await backend.identify(record)
  const owned = resources.move()
  return {
    backend,
    store: durableStore(backend, options),
    installation,
    location: getFileLocation(join(dataDir, LOCK_FILE)),
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}

async function checkUsable(backend: PostgresBackend, dataDir: string): Promise<void> {
  const { state } = backend.installation
  if (state === 'importing')
    throw new StoreMismatchError(
      `the move to ${backend.label} is incomplete; run "tenantry migrate-store --to postgres" again`,
    )
  if (state === 'exported')
    throw new StoreMismatchError(
      `the data of ${backend.label} was moved to SQLite; use --store sqlite, or run "tenantry migrate-store --to postgres"`,
    )
  const { installation, isUsed } = await describeDatabase(backend)
  const marker = readMovedMarker(dataDir)
  if (marker !== undefined && marker.installation !== installation)
    throw new StoreMismatchError(
      `the data of ${dataDir} was moved to another database than ${backend.label}; check the URL`,
    )
  if (marker === undefined && !isUsed && existsSync(join(dataDir, STORE_FILE)))
    throw new StoreMismatchError(
      `${backend.label} is empty, and ${dataDir} has a SQLite store; run "tenantry migrate-store --to postgres" first, or choose another --data-dir`,
    )
}

export interface StoreContents {
  /** The seed of the registry's keyspace, unless no manager has started on the store. */
  readonly installation: string | undefined
  /** Whether the store holds anything but the registry, which every manager writes at its start. */
  readonly isUsed: boolean
}

export async function describeDatabase(backend: PostgresBackend): Promise<StoreContents> {
  const ranges = await backend.listRanges()
  return {
    installation: ranges.find(({ id }) => id === REGISTRY_KEYSPACE)?.seed,
    isUsed: ranges.some(({ id }) => id !== REGISTRY_KEYSPACE),
  }
}

/** Node has no file locks, so an empty SQLite store serves as one. The lock ends with the process. @throws StoreError */
export async function lockDataDirectory(dataDir: string): Promise<Pick<Backend, 'close'>> {
  try {
    return await sqliteBackend({ file: join(dataDir, LOCK_FILE), loopCommits: Number.POSITIVE_INFINITY })
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'locked') throw error
    throw new StoreError('locked', `the data directory ${dataDir} is in use by another process`)
  }
}
