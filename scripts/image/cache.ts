/**
 * A cache of downloads and build outputs outside the source tree. Each file name ends with the content's hash, so a
 * corrupted file is a cache miss.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDir } from '../../test/support/kubernetes.ts'

export const sha256 = (content: Uint8Array): string => createHash('sha256').update(content).digest('hex')

const directory = (): string => join(cacheDir(), 'image')

export function readCached(name: string): Buffer | undefined {
  mkdirSync(directory(), { recursive: true })
  for (const file of readdirSync(directory())) {
    if (!file.startsWith(`${name}.`)) continue
    const content = readFileSync(join(directory(), file))
    if (file === `${name}.${sha256(content)}`) return content
  }
  return undefined
}

export function writeCached(name: string, content: Uint8Array): void {
  const file = join(directory(), `${name}.${sha256(content)}`)
  writeFileSync(`${file}.${process.pid}`, content)
  renameSync(`${file}.${process.pid}`, file)
}
