import type { Store } from '../../../src/store/contract.ts'
import { durableStore } from '../../../src/store/durable.ts'
import { sqliteStore } from '../../../src/store/sqlite.ts'

/** @param location a database URL, or the path of a SQLite file */
export async function openAt(location: string): Promise<Store> {
  if (!location.startsWith('postgres://')) return sqliteStore({ file: location, maxLogBytes: 1 << 20 })
  const { PostgresBackend } = await import('../../../src/store/postgres.ts')
  return durableStore(await PostgresBackend.open({ url: location }))
}
