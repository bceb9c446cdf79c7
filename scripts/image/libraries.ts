/** Resolves a program's shared libraries from packages, like `ldd` but for any architecture. */
import { posix } from 'node:path'
import { readElf } from './elf.ts'
import type { Entry } from './tar.ts'

/** Includes the loader and the symlinks to the files. @throws Error if no package provides a library */
export function resolveLibraries(programs: readonly Uint8Array[], files: readonly Entry[]): Entry[] {
  const byPath = new Map(files.map((entry) => [entry.path, entry]))
  const byName = new Map(
    files.filter(({ path }) => /^(usr\/)?lib/.test(path)).map((entry) => [posix.basename(entry.path), entry]),
  )
  const found = new Set<Entry>()
  const add = (entry: Entry | undefined, wanted: string): void => {
    if (entry === undefined) throw new Error(`no package has ${wanted}`)
    if (found.has(entry)) return
    found.add(entry)
    if (entry.target === undefined) return scan(entry.content!)
    const target = posix.resolve('/', posix.dirname(entry.path), entry.target).slice(1)
    add(byPath.get(target), target)
  }
  const scan = (file: Uint8Array): void => {
    const { interpreter, libraries } = readElf(Buffer.from(file.buffer, file.byteOffset, file.byteLength))
    if (interpreter !== undefined) add(byPath.get(interpreter.slice(1)), interpreter)
    for (const name of libraries) add(byName.get(name), name)
  }
  programs.forEach(scan)
  return [...found]
}
