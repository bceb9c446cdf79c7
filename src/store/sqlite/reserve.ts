/** A file without meaning that occupies space, so that no other writer to the volume can take that space. */
import { randomBytes } from 'node:crypto'
import { appendFileSync, rmSync, statSync, truncateSync } from 'node:fs'

const CHUNK_BYTES = 256 << 10
export const SQLITE_FULL = 13

export const measureFile = (file: string): number => statSync(file, { throwIfNoEntry: false })?.size ?? 0

export function isOutOfSpace(error: unknown): boolean {
  const { code, errcode } = error as { code?: string; errcode?: number }
  return errcode === SQLITE_FULL || code === 'ENOSPC' || code === 'EDQUOT'
}

export class Reserve {
  readonly #file: string
  #bytes: number

  constructor(file: string) {
    this.#file = file
    this.#bytes = measureFile(file)
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Returns false if the volume is full first. The content is random, because some file systems compress files. */
  growTo(bytes: number): boolean {
    try {
      for (; this.#bytes < bytes; this.#bytes += CHUNK_BYTES)
        appendFileSync(this.#file, randomBytes(CHUNK_BYTES), { mode: 0o600 })
      return true
    } catch (error) {
      this.#bytes = measureFile(this.#file)
      if (isOutOfSpace(error)) return false
      throw error
    }
  }

  shrinkTo(bytes: number): void {
    this.#bytes = Math.min(measureFile(this.#file), Math.floor(bytes))
    if (this.#bytes > 0) truncateSync(this.#file, this.#bytes)
  }

  release(): void {
    rmSync(this.#file, { force: true })
    this.#bytes = 0
  }
}
