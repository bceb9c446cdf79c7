/**
 * Moves the uploads that are not restored yet along with the store. With SQLite they are files in the data directory, and
 * with PostgreSQL they are keyspaces with a marker. Both functions change only the target, and can be repeated.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Backend } from '../../store/backend.ts'
import { durableStore } from '../../store/durable.ts'
import { randomUUID } from 'node:crypto'
import { RestoreMarkers } from '../replicas/restore-markers.ts'
import { StoreMismatchError } from '../state/database.ts'
import { KeyspaceEntries } from '../state/registry-entries.ts'
import { REGISTRY_KEYSPACE } from '../state/registry.ts'
import { INCOMING_DIRECTORY, PendingRestores } from './pending-restores.ts'
import { SharedUploads } from './shared-uploads.ts'

interface Uploads {
  readonly files: PendingRestores
  readonly shared: SharedUploads
  readonly markers: RestoreMarkers
}

async function openUploads(target: Backend, dataDir: string): Promise<Uploads> {
  const store = durableStore(target)
  return {
    files: new PendingRestores(join(dataDir, INCOMING_DIRECTORY)),
    shared: new SharedUploads(store),
    markers: new RestoreMarkers(new KeyspaceEntries(await store.open(REGISTRY_KEYSPACE)), dataDir),
  }
}

async function clearShared({ shared, markers }: Uploads): Promise<void> {
  for (const id of markers.list()) {
    await shared.remove(id)
    await markers.remove(id)
  }
}

export async function copyUploadsToDatabase(database: Backend, dataDir: string): Promise<void> {
  const uploads = await openUploads(database, dataDir)
  const { files, shared, markers } = uploads
  // An earlier release may have copied markers into SQLite, where the cluster has run since.
  await clearShared(uploads)
  for (const id of files.list()) {
    const { file, kind } = files.get(id)!
    const upload = randomUUID()
    await shared.save(id, file, { upload, kind })
    await markers.add(id, upload)
  }
}

/** @param sqlite has a copy of the database @throws StoreMismatchError */
export async function copyUploadsToFiles(sqlite: Backend, dataDir: string): Promise<void> {
  const uploads = await openUploads(sqlite, dataDir)
  const { files, shared, markers } = uploads
  // A replica has restored these from the database.
  for (const id of files.list()) if (!markers.has(id)) await files.remove(id)
  for (const id of markers.list()) {
    const place = files.createUploadPath()
    const manifest = await shared.load(id, place)
    await (manifest === undefined ? rm(place) : files.commit(id, manifest.kind, place))
    if (files.get(id) === undefined)
      throw new StoreMismatchError(
        `the state ${id} waits for a restore whose backup is on another replica; run "tenantry migrate-store --to postgres", restore that virtual cluster again, and repeat the move`,
      )
  }
  await clearShared(uploads)
}
