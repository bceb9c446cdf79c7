/** Uploaded backups that are waiting to be restored. They are files next to the store, so an interrupted restore resumes. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { open, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { randomBytes } from 'node:crypto'
import type { Incoming } from '../../cluster/backup/restore.ts'
import { toStateId, type StateId } from '../api/ids.ts'

/** Only a Kubernetes uid may become part of a path. */
const ID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/
/** The restore options for each file name `ID.KIND`. */
const KINDS = {
  same: { copy: false, newVolumes: false },
  'new-volumes': { copy: false, newVolumes: true },
  copy: { copy: true, newVolumes: true },
} as const
export type ArrivalKind = keyof typeof KINDS

export type Arrival = Omit<Incoming, 'running'>

export class Arrivals {
  readonly #dir: string
  readonly #files = new Map<StateId, Arrival>()

  constructor(dir: string) {
    this.#dir = dir
    for (const name of names(dir)) {
      const [id = '', kind = ''] = name.split('.')
      if (ID.test(id) && Object.hasOwn(KINDS, kind)) this.#note(toStateId(id), kind as ArrivalKind)
      else rmSync(join(dir, name), { force: true })
    }
  }

  /** Returns the backup that is waiting to be restored into a state. */
  of(id: StateId): Arrival | undefined {
    return this.#files.get(id)
  }

  /** Returns a temporary path for an upload. */
  place(): string {
    mkdirSync(this.#dir, { recursive: true, mode: 0o700 })
    return join(this.#dir, `${randomBytes(8).toString('hex')}.part`)
  }

  /** Commits a complete upload. From then on, the backup replaces the state. */
  async take(id: StateId, kind: ArrivalKind, file: string): Promise<void> {
    if (!ID.test(id)) throw new Error(`"${id}" is not a valid state id`)
    {
      await using written = await open(file, 'r+')
      await written.sync()
    }
    await this.remove(id)
    await rename(file, join(this.#dir, `${id}.${kind}`))
    this.#note(id, kind)
  }

  async remove(id: StateId): Promise<void> {
    const pending = this.#files.get(id)
    this.#files.delete(id)
    if (pending !== undefined) await rm(pending.file, { force: true })
  }

  #note(id: StateId, kind: ArrivalKind): void {
    this.#files.set(id, { file: join(this.#dir, `${id}.${kind}`), ...KINDS[kind], done: () => this.remove(id) })
  }
}

function names(dir: string): string[] {
  try {
    return readdirSync(dir)
  } catch {
    return []
  }
}
