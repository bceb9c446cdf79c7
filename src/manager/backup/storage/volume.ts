/** Backup files in a local directory. */
import { createReadStream, type Dirent } from 'node:fs'
import { copyFile, mkdir, open, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { BackupDirectory } from './contract.ts'

/** Starts the name of a file that is being written. */
const PARTIAL_PREFIX = '.tenantry-partial-'

export class VolumeDirectory implements BackupDirectory {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  locate(name: string): string {
    return join(this.#path, name)
  }

  async list(): Promise<string[]> {
    return (await this.#listAll()).filter((name) => !name.startsWith(PARTIAL_PREFIX))
  }

  async listDirectories(): Promise<string[]> {
    return (await this.#readEntries()).filter((entry) => entry.isDirectory()).map(({ name }) => name)
  }

  open(name: string): BackupDirectory {
    return new VolumeDirectory(this.locate(name))
  }

  async write(name: string, source: string): Promise<void> {
    await mkdir(this.#path, { recursive: true, mode: 0o700 })
    // A directory has one writer at a time, so these are left from a manager that was killed.
    for (const left of await this.#listAll()) if (left.startsWith(PARTIAL_PREFIX)) await this.remove(left)
    const partial = this.locate(PARTIAL_PREFIX + name)
    try {
      await copyFile(source, partial)
      await syncToDisk(partial)
      await rename(partial, this.locate(name))
      await syncToDisk(this.#path)
    } finally {
      await rm(partial, { force: true })
    }
  }

  async read(name: string): Promise<AsyncIterable<Uint8Array>> {
    return createReadStream('', { fd: await open(this.locate(name)) })
  }

  remove(name: string): Promise<void> {
    return rm(this.locate(name), { force: true })
  }

  async #listAll(): Promise<string[]> {
    return (await this.#readEntries()).filter((entry) => entry.isFile()).map(({ name }) => name)
  }

  #readEntries(): Promise<Dirent[]> {
    return readdir(this.#path, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return []
      throw error
    })
  }
}

export async function syncToDisk(path: string): Promise<void> {
  await using handle = await open(path)
  await handle.sync()
}
