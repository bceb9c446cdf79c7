/**
 * Records on all replicas which states must be restored from an uploaded backup.
 * Without the record, another replica would serve the old or the half-restored data as if the restore had succeeded.
 */
import { toStateId, type StateId } from '../api/ids.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'

/** The key ends with the state id, and the value identifies the upload. Earlier releases wrote the data directory. */
const PREFIX = 'tenantry.internal/restores//'

export class RestoreMarkers {
  readonly #entries: RegistryEntries
  readonly #directory: string
  readonly #uploads = new Map<StateId, string>()
  /** The upload of which this process has a file. */
  readonly #local = new Map<StateId, string>()

  /** @param directory identifies this replica's data directory */
  constructor(entries: RegistryEntries, directory: string) {
    this.#entries = entries
    this.#directory = directory
    entries.follow((key, value) => {
      if (!key.startsWith(PREFIX)) return
      const id = toStateId(key.slice(PREFIX.length))
      if (value !== undefined) return void this.#uploads.set(id, value)
      this.#uploads.delete(id)
      this.#local.delete(id)
    })
  }

  list(): StateId[] {
    return [...this.#uploads.keys()]
  }

  has(id: StateId): boolean {
    return this.#uploads.has(id)
  }

  /** Whether a backup in this replica's directory is the one to restore, and not one that is obsolete. */
  isOwn(id: StateId): boolean {
    const upload = this.#uploads.get(id)
    return upload !== undefined && (upload === this.#local.get(id) || upload === this.#directory)
  }

  /** Records that this replica's file is a copy of an upload. */
  setLocal(id: StateId, upload: string): void {
    this.#local.set(id, upload)
  }

  add(id: StateId, upload: string): Promise<void> {
    this.setLocal(id, upload)
    return this.#entries.write([[PREFIX + id, upload]])
  }

  async remove(id: StateId): Promise<void> {
    if (this.has(id)) await this.#entries.write([[PREFIX + id, undefined]])
  }
}
