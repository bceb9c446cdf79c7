/**
 * Moves the data of a manager between a data directory and a PostgreSQL database.
 *
 * A manager uses SQLite only without the directory's marker, and the database only in the state `active`. Every step
 * keeps at most one of them usable, and one of them complete:
 *
 *   to PostgreSQL: state `importing`, copy, write the marker, state `active`
 *   to SQLite:     write the marker, state `exported`, copy, remove the marker
 *
 * The source keeps its data. After an interruption, a move in either direction completes.
 */
import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { readMovedMarker, writeMovedMarker, type MovedMarker } from '../../cluster/storage/moved.ts'
import { ONLY_CLUSTER, STORE_FILE } from '../../cluster/storage/store.ts'
import type { Backend } from '../../store/backend.ts'
import { copyRange, dropRange, takeRange } from '../../store/copy.ts'
import { PostgresBackend, type PostgresOptions } from '../../store/postgres.ts'
import { sqliteBackend } from '../../store/sqlite.ts'
import type { StateId } from '../api/ids.ts'
import { describeDatabase, lockDataDirectory, StoreMismatchError, type StoreContents } from '../state/database.ts'
import {
  DEDICATED_DIRECTORY,
  isDedicatedKeyspace,
  listDedicatedFiles,
  listDedicatedStates,
  scopeToState,
} from '../state/dedicated-keyspaces.ts'
import { REGISTRY_KEYSPACE } from '../state/registry.ts'
import { copyUploadsToDatabase, copyUploadsToFiles } from './upload-migration.ts'

export interface MigrationOptions {
  readonly dataDir: string
  readonly database: PostgresOptions
  /** Receives warnings, and a line for each keyspace that is complete. */
  report(line: string): void
}

/** The keyspace of the embedded host of `tenantry up`. */
const HOST_KEYSPACE = 'host'

/** Resolves with false if the data was already there. @throws StoreMismatchError, StoreError */
export async function migrateToPostgres(options: MigrationOptions): Promise<boolean> {
  const { dataDir } = options
  await using resources = new AsyncDisposableStack()
  const marker = readMovedMarker(dataDir)
  if (marker !== undefined) {
    const database = resources.adopt(await connect(options, false), close)
    await checkMarker(database, marker, dataDir)
    if (database.installation.state === 'active') return false
    resources.adopt(await lockDataDirectory(dataDir), close)
    if (readMovedMarker(dataDir) === undefined)
      throw new StoreMismatchError('a move to SQLite has just finished; run the command again')
    await database.setInstallation({ state: 'active', transfer: marker.transfer })
    return true
  }
  const noData = new StoreMismatchError(`${dataDir} has no data of "tenantry manager"; check --data-dir`)
  if (!existsSync(join(dataDir, STORE_FILE))) throw noData
  const files = resources.adopt(await openFile(dataDir), close)
  const ids = await files.ids()
  const { installation } = await describeFile(files)
  if (installation === undefined || ids.includes(HOST_KEYSPACE)) throw noData

  const database = resources.adopt(await connect(options, true), close)
  const found = await describeDatabase(database)
  if (found.isUsed && found.installation !== installation) throw createForeignDatabaseError(database, dataDir)
  if (found.isUsed && database.installation.state === 'active')
    throw new StoreMismatchError(
      `${database.label} already has the current data of this installation, and ${dataDir} has an older copy; use --store postgres with an empty data directory`,
    )

  const transfer = randomUUID()
  await database.setInstallation({ state: 'importing', transfer })
  await copyShared(files, database, options)
  await copyUploadsToDatabase(database, dataDir)
  const states = listDedicatedFiles(dataDir)
  for (const stateId of await listDedicatedStates(database))
    if (!states.includes(stateId)) await dropRange(scopeToState(database, stateId), ONLY_CLUSTER)
  for (const stateId of states)
    await withDedicatedFile(options, stateId, async (file) => {
      if ((await file.ids()).includes(ONLY_CLUSTER))
        await copyRange(file, scopeToState(database, stateId), ONLY_CLUSTER)
    })
  await database.collectGarbage()
  // Keyspaces that were already equal may have been stored with another key, or with none.
  await database.reencrypt()
  writeMovedMarker(dataDir, { installation, transfer })
  await database.setInstallation({ state: 'active', transfer })
  return true
}

/** Resolves with false if the data was already there. @throws StoreMismatchError, StoreError */
export async function migrateToSqlite(options: MigrationOptions): Promise<boolean> {
  const { dataDir } = options
  await using resources = new AsyncDisposableStack()
  const database = resources.adopt(await connect(options, false), close)
  const { installation } = await describeDatabase(database)
  if (installation === undefined) throw new StoreMismatchError(`${database.label} has no manager's data; check the URL`)
  const isActive = database.installation.state === 'active'
  const marker = readMovedMarker(dataDir)
  let files = existsSync(join(dataDir, STORE_FILE)) ? resources.adopt(await openFile(dataDir), close) : undefined
  if (marker !== undefined) await checkMarker(database, marker, dataDir)
  else {
    const found = files && (await describeFile(files))
    if (found?.installation === installation && !isActive) return false
    if (found?.isUsed === true && found.installation !== installation)
      throw createForeignDatabaseError(database, dataDir)
    if (!isActive) throw createOtherMoveError(database, dataDir)
  }
  mkdirSync(dataDir, { recursive: true, mode: 0o700 })
  resources.adopt(await lockDataDirectory(dataDir), close)

  const transfer = isActive ? randomUUID() : database.installation.transfer
  writeMovedMarker(dataDir, { installation, transfer })
  await database.setInstallation({ state: 'exported', transfer })
  files ??= resources.adopt(await openFile(dataDir), close)
  await copyShared(database, files, options)
  await copyUploadsToFiles(files, dataDir)
  const states = await listDedicatedStates(database)
  for (const stateId of listDedicatedFiles(dataDir))
    if (!states.includes(stateId)) rmSync(join(dataDir, DEDICATED_DIRECTORY, stateId), { recursive: true })
  for (const stateId of states)
    await withDedicatedFile(options, stateId, (file) => copyRange(scopeToState(database, stateId), file, ONLY_CLUSTER))
  writeMovedMarker(dataDir, undefined)
  return true
}

const close = (resource: Pick<Backend, 'close'>): Promise<void> => resource.close()

const openFile = (directory: string): Promise<Backend> => sqliteBackend({ file: join(directory, STORE_FILE) })

async function connect({ database, report }: MigrationOptions, createsSchema: boolean): Promise<PostgresBackend> {
  const backend = await PostgresBackend.open({ ...database, createsSchema })
  for (const warning of backend.warnings) report(`warning: ${warning}`)
  return backend
}

async function describeFile(file: Backend): Promise<StoreContents> {
  const ids = await file.ids()
  const registry = ids.includes(REGISTRY_KEYSPACE) ? await takeRange(file, REGISTRY_KEYSPACE) : undefined
  return {
    installation: registry?.seed,
    isUsed: ids.some((id) => id !== REGISTRY_KEYSPACE),
  }
}

/** Checks that the database has the complete and current data of a directory with a marker. */
async function checkMarker(database: PostgresBackend, marker: MovedMarker, dataDir: string): Promise<void> {
  if ((await describeDatabase(database)).installation !== marker.installation)
    throw createForeignDatabaseError(database, dataDir)
  const { state, transfer } = database.installation
  if (state !== 'active' && transfer !== marker.transfer) throw createOtherMoveError(database, dataDir)
}

function createForeignDatabaseError({ label }: PostgresBackend, dataDir: string): Error {
  return new StoreMismatchError(`${label} belongs to another installation than ${dataDir}; check the URL`)
}

function createOtherMoveError({ label }: PostgresBackend, dataDir: string): Error {
  return new StoreMismatchError(
    `the current data of ${label} is in another data directory than ${dataDir}; check --data-dir`,
  )
}

/** Makes the keyspaces of the manager's process equal. The registry comes first, because it names the installation. */
async function copyShared(source: Backend, target: Backend, { report }: MigrationOptions): Promise<void> {
  const listShared = async (backend: Backend) => (await backend.ids()).filter((id) => !isDedicatedKeyspace(id))
  const ids = new Set([REGISTRY_KEYSPACE, ...(await listShared(source))])
  for (const id of ids) {
    await copyRange(source, target, id)
    report(`copied ${id}`)
  }
  for (const id of await listShared(target)) if (!ids.has(id)) await dropRange(target, id)
}

async function withDedicatedFile(
  { dataDir, report }: MigrationOptions,
  stateId: StateId,
  work: (file: Backend) => Promise<void>,
): Promise<void> {
  const directory = join(dataDir, DEDICATED_DIRECTORY, stateId)
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  await using resources = new AsyncDisposableStack()
  await work(resources.adopt(await openFile(directory), close))
  report(`copied ${DEDICATED_DIRECTORY}/${stateId}`)
}
