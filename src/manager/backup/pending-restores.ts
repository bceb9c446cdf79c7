/** Uploaded backups that are waiting to be restored. They are files next to the store, so an interrupted restore resumes. */
import { mkdirSync, readdirSync, rmSync } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { randomBytes } from 'node:crypto'
import type { RestoreSource } from '../../cluster/backup/restore.ts'
import { toStateId, type StateId } from '../api/ids.ts'
import type { VolumeOptions } from './server.ts'
import { syncToDisk } from './storage/volume.ts'

/** The subdirectory of the data directory. */
export const INCOMING_DIRECTORY = 'incoming'
/** Only a Kubernetes uid may become part of a path. */
const ID_PATTERN = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/
/** The restore options for each file name `ID_PATTERN.KIND`. */
const KINDS = {
  same: { copy: false, newVolumes: false },
  'new-volumes': { copy: false, newVolumes: true },
  'same-delete-newer': { copy: false, newVolumes: false, deleteNewerVolumes: true },
  'new-volumes-delete-newer': { copy: false, newVolumes: true, deleteNewerVolumes: true },
  copy: { copy: true, newVolumes: true },
} as const
export type RestoreKind = keyof typeof KINDS

export function chooseRestoreKind(isCopy: boolean, { newVolumes, deleteNewerVolumes }: VolumeOptions): RestoreKind {
  if (isCopy) return 'copy'
  const kind = newVolumes ? 'new-volumes' : 'same'
  return deleteNewerVolumes ? `${kind}-delete-newer` : kind
}

export type PendingRestore = Omit<RestoreSource, 'running'> & { readonly kind: RestoreKind }

export class PendingRestores {
  readonly #dir: string
  readonly #files = new Map<StateId, PendingRestore>()

  /** The states whose file this process is committing or removing. */
  readonly #changing: StateId[] = []

  /** @param isShared whether other workers use the directory, whose supervisor removes the partial uploads */
  constructor(dir: string, isShared = false) {
    this.#dir = dir
    if (!isShared) removePartialUploads(dir)
    this.reload()
  }

  /** Reads what other workers have committed or restored. Must be called before a cluster of theirs starts here. */
  reload(): void {
    const found = new Map(listFiles(this.#dir).flatMap((name) => (parseName(name) ? [parseName(name)!] : [])))
    for (const id of new Set([...this.#files.keys(), ...found.keys()])) {
      const kind = found.get(id)
      if (this.#changing.includes(id) || this.#files.get(id)?.kind === kind) continue
      if (kind === undefined) this.#files.delete(id)
      else this.#register(id, kind)
    }
  }

  /** Returns the backup that is waiting to be restored into a state. */
  get(id: StateId): PendingRestore | undefined {
    return this.#files.get(id)
  }

  list(): StateId[] {
    return [...this.#files.keys()]
  }

  /** Returns a temporary path for an upload. */
  createUploadPath(): string {
    mkdirSync(this.#dir, { recursive: true, mode: 0o700 })
    return join(this.#dir, `${process.pid}-${randomBytes(8).toString('hex')}.part`)
  }

  /** Commits a complete upload. From then on, the backup replaces the state. */
  async commit(id: StateId, kind: RestoreKind, file: string): Promise<void> {
    if (!ID_PATTERN.test(id)) throw new Error(`"${id}" is not a valid state id`)
    using _ = this.#beginChange(id)
    await syncToDisk(file)
    await this.remove(id)
    await rename(file, join(this.#dir, `${id}.${kind}`))
    await syncToDisk(this.#dir)
    this.#register(id, kind)
  }

  async remove(id: StateId): Promise<void> {
    const pending = this.#files.get(id)
    this.#files.delete(id)
    if (pending === undefined) return
    using _ = this.#beginChange(id)
    await rm(pending.file, { force: true })
    // A file that returned after a power loss would undo the writes since its restore.
    await syncToDisk(this.#dir)
  }

  #beginChange(id: StateId): Disposable {
    this.#changing.push(id)
    return { [Symbol.dispose]: () => void this.#changing.splice(this.#changing.indexOf(id), 1) }
  }

  #register(id: StateId, kind: RestoreKind): void {
    this.#files.set(id, { file: join(this.#dir, `${id}.${kind}`), ...KINDS[kind], kind })
  }
}

/** Removes what is not a committed upload. @param pid of the process that has written the files. @default any */
export function removePartialUploads(dir: string, pid?: number): void {
  for (const name of listFiles(dir))
    if (parseName(name) === undefined && (pid === undefined || name.startsWith(`${pid}-`)))
      rmSync(join(dir, name), { force: true })
}

function parseName(name: string): readonly [StateId, RestoreKind] | undefined {
  const [id = '', kind = ''] = name.split('.')
  return ID_PATTERN.test(id) && Object.hasOwn(KINDS, kind) ? [toStateId(id), kind as RestoreKind] : undefined
}

function listFiles(dir: string): string[] {
  try {
    return readdirSync(dir)
  } catch {
    return []
  }
}
