/** Opens the store of a process. */
import { mkdirSync, readFileSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import type { Store } from '../../store/contract.ts'

/** The keyspace id in a process that runs a single cluster. */
export const ONLY_CLUSTER = 'cluster'

export interface StoreChoice {
  /** 'sqlite' persists the state in `dataDir`; 'memory' persists nothing. */
  readonly store: 'sqlite' | 'memory'
  /** The directory of the state. It is created if it does not exist. */
  readonly dataDir: string
  /** See SqliteOptions. */
  readonly loopCommits?: number
}

/**
 * Identifies the file of an open store and the current boot of its machine. Only one process at a time can have the
 * store open at that location. Returns undefined for a memory store, or if the boot cannot be identified.
 */
export function getStoreLocation({ store, dataDir }: StoreChoice): string | undefined {
  if (store === 'memory') return undefined
  const { dev, ino } = statSync(join(dataDir, 'tenantry.db'))
  try {
    const boot =
      process.platform === 'linux' ? readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() : hostname()
    return `${boot}/${dev}/${ino}`
  } catch {
    return undefined
  }
}

/** @param now milliseconds since the epoch */
export async function openStore(
  { store, dataDir, loopCommits = 0 }: StoreChoice,
  now: () => number = Date.now,
): Promise<Store> {
  if (store === 'memory') return (await import('../../store/memory.ts')).memoryStore({ now })
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  return (await import('../../store/sqlite.ts')).sqliteStore({ file: join(dataDir, 'tenantry.db'), loopCommits, now })
}
