/** Opens the store of a process. */
import { mkdirSync, readFileSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import type { Backend } from '../../store/backend.ts'
import type { Store } from '../../store/contract.ts'
import { StoreError } from '../../store/error.ts'
import { readMovedMarker } from './moved.ts'

/** The keyspace id in a process that runs a single cluster. */
export const ONLY_CLUSTER = 'cluster'

/** The SQLite file in a data directory. */
export const STORE_FILE = 'tenantry.db'

export interface StoreChoice {
  /** 'sqlite' persists the state in `dataDir`; 'memory' persists nothing. */
  readonly store: 'sqlite' | 'memory'
  /** The directory of the state. It is created if it does not exist. */
  readonly dataDir: string
  /** See SqliteOptions. */
  readonly loopCommits?: number
  /** See SqliteOptions. */
  readonly essentialKeyspace?: string
}

/** Returns the location of an open store's file, or undefined for a memory store. */
export function getStoreLocation({ store, dataDir }: StoreChoice): string | undefined {
  return store === 'memory' ? undefined : getFileLocation(join(dataDir, STORE_FILE))
}

/**
 * Identifies a locked file and the current boot of its machine. Only one process at a time can hold the lock at that
 * location. Returns undefined if the boot cannot be identified.
 */
export function getFileLocation(file: string): string | undefined {
  const { dev, ino } = statSync(file)
  try {
    const boot =
      process.platform === 'linux' ? readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() : hostname()
    return `${boot}/${dev}/${ino}`
  } catch {
    return undefined
  }
}

/** @param now milliseconds since the epoch */
export async function openStore(choice: StoreChoice, now: () => number = Date.now): Promise<Store> {
  if (choice.store === 'memory') return (await import('../../store/memory.ts')).memoryStore({ now })
  const [backend, { durableStore }] = await Promise.all([openStoreFile(choice), import('../../store/durable.ts')])
  return durableStore(backend, { now })
}

/** Opens the SQLite file of a data directory. @throws StoreError */
export async function openStoreFile({ dataDir, loopCommits = 0, essentialKeyspace }: StoreChoice): Promise<Backend> {
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  const { sqliteBackend } = await import('../../store/sqlite.ts')
  const opened = await sqliteBackend({ file: join(dataDir, STORE_FILE), loopCommits, essentialKeyspace })
  // A migration writes the marker while it has the file open, so only a check after opening is reliable.
  if (readMovedMarker(dataDir) === undefined) return opened
  await opened.close()
  throw new StoreError(
    'format',
    `the data of ${dataDir} was moved to PostgreSQL; use --store postgres, or run "tenantry migrate-store --to sqlite"`,
  )
}
