/**
 * Records on all replicas which states must be restored from an uploaded backup. The backup itself is a file of one replica.
 * Without the record, another replica would serve the old or the half-restored data as if the restore had succeeded.
 */
import { toStateId, type StateId } from '../api/ids.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'

/** The key ends with the state id, and the value identifies the data directory that has the file. */
const PREFIX = 'tenantry.internal/restores//'

export class RestoreMarkers {
  readonly #entries: RegistryEntries
  readonly #directory: string
  readonly #directories = new Map<StateId, string>()

  /** @param directory identifies this replica's data directory */
  constructor(entries: RegistryEntries, directory: string) {
    this.#entries = entries
    this.#directory = directory
    entries.follow((key, value) => {
      if (!key.startsWith(PREFIX)) return
      const id = toStateId(key.slice(PREFIX.length))
      if (value === undefined) this.#directories.delete(id)
      else this.#directories.set(id, value)
    })
  }

  has(id: StateId): boolean {
    return this.#directories.has(id)
  }

  /** Whether a backup in this replica's directory is the one to restore, and not one that is obsolete. */
  isOwn(id: StateId): boolean {
    return this.#directories.get(id) === this.#directory
  }

  add(id: StateId): Promise<void> {
    return this.#entries.write([[PREFIX + id, this.#directory]])
  }

  async remove(id: StateId): Promise<void> {
    if (this.has(id)) await this.#entries.write([[PREFIX + id, undefined]])
  }
}
