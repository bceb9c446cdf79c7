/** The store of a process. */
import { mkdirSync, readFileSync, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import type { Store } from '../../store/contract.ts'

/** The range of the one cluster that a process of its own has. */
export const ONLY_CLUSTER = 'cluster'

export interface StoreChoice {
  /** 'sqlite' keeps everything in `dataDir`, 'memory' nothing. */
  readonly store: 'sqlite' | 'memory'
  /** Directory for state; made if it is not there. */
  readonly dataDir: string
  /** See SqliteOptions. */
  readonly loopCommits?: number
}

/**
 * Where the state of an open store is, on a machine that has run since: one process at a time can have it open there.
 * Undefined: in memory, or nobody can say.
 */
export function placeOf({ store, dataDir }: StoreChoice): string | undefined {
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
