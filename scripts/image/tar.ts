/** Reads and writes tar archives. Output depends only on names, modes and contents: owner and mtime are always 0. */
import { posix } from 'node:path'

/** With a target it is a symbolic link, with content a file, with neither a directory. */
export interface Entry {
  /** From the root, without a slash at its ends. */
  readonly path: string
  /** @default 0o755 for directories, 0o644 */
  readonly mode?: number
  readonly content?: Uint8Array
  readonly target?: string
}

const BLOCK = 512
const REGULAR = '0'
const HARD_LINK = '1'
const SYMBOLIC_LINK = '2'
const DIRECTORY = '5'

/** Entries are sorted by path and include their parent directories. @throws Error if a path does not fit the format */
export function writeTar(entries: readonly Entry[]): Buffer {
  return Buffer.concat([...tarPieces(entries)])
}

/** Yields the archive in chunks, for large archives. */
export function* tarPieces(entries: readonly Entry[]): Generator<Uint8Array> {
  const all = new Map<string, Entry>()
  for (const entry of entries) {
    for (let path = posix.dirname(entry.path); path !== '.'; path = posix.dirname(path))
      if (!all.has(path)) all.set(path, { path })
    all.set(entry.path, entry)
  }
  for (const path of [...all.keys()].sort()) {
    const entry = all.get(path)!
    yield headerOf(entry)
    if (entry.content === undefined) continue
    yield entry.content
    yield Buffer.alloc(padding(entry.content.length))
  }
  yield Buffer.alloc(2 * BLOCK)
}

const padding = (size: number): number => (BLOCK - (size % BLOCK)) % BLOCK

function headerOf({ path, mode, content, target }: Entry): Buffer {
  const directory = content === undefined && target === undefined
  const header = Buffer.alloc(BLOCK)
  const text = (value: string, at: number, length: number): void => {
    if (Buffer.byteLength(value) > length) throw new Error(`${path} is too long for a tar archive`)
    header.write(value, at)
  }
  const octal = (value: number, at: number, length: number): void =>
    text(value.toString(8).padStart(length - 1, '0'), at, length - 1)
  // A long path is split at a slash.
  const split = Buffer.byteLength(path) <= 100 ? -1 : path.indexOf('/', path.length - 101)
  text(path.slice(split + 1), 0, 100)
  text(path.slice(0, Math.max(split, 0)), 345, 155)
  octal(mode ?? (directory ? 0o755 : target === undefined ? 0o644 : 0o777), 100, 8)
  octal(0, 108, 8)
  octal(0, 116, 8)
  octal(content?.length ?? 0, 124, 12)
  octal(0, 136, 12)
  text(directory ? DIRECTORY : target === undefined ? REGULAR : SYMBOLIC_LINK, 156, 1)
  text(target ?? '', 157, 100)
  text('ustar\0' + '00', 257, 8)
  header.fill(' ', 148, 156)
  const sum = header.reduce((total, byte) => total + byte, 0)
  header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148)
  return header
}

/** The entries of an archive, as npm and Debian write them. Devices and the like are left out. */
export function readTar(archive: Buffer): Entry[] {
  const entries = new Map<string, Entry>()
  let long: { path?: string; target?: string } = {}
  let next = 0
  while (next + BLOCK <= archive.length && archive[next] !== 0) {
    const at = next
    const field = (start: number, length: number): string =>
      archive.toString('utf8', at + start, at + start + length).replace(/\0.*$/s, '')
    const size = Number.parseInt(field(124, 12), 8)
    const content = archive.subarray(at + BLOCK, at + BLOCK + size)
    const type = field(156, 1) || REGULAR
    next = at + BLOCK + size + padding(size)
    if (type === 'x' || type === 'L' || type === 'K') {
      long = { ...long, ...longNames(type, content) }
      continue
    }
    const prefix = field(257, 6) === 'ustar' ? field(345, 155) : ''
    const path = posix.join('.', long.path ?? posix.join(prefix, field(0, 100))).replace(/\/$/, '')
    const target = long.target ?? field(157, 100)
    const mode = Number.parseInt(field(100, 8), 8) & 0o7777
    long = {}
    if (type === REGULAR) entries.set(path, { path, mode, content })
    else if (type === SYMBOLIC_LINK) entries.set(path, { path, mode, target })
    else if (type === DIRECTORY && path !== '.') entries.set(path, { path, mode })
    else if (type === HARD_LINK) entries.set(path, { ...entries.get(posix.join('.', target))!, path })
  }
  return [...entries.values()]
}

/** In both GNU and POSIX archives, a name that is too long for the header is stored in a preceding entry. */
function longNames(type: string, content: Buffer): { path?: string; target?: string } {
  const text = content.toString('utf8')
  if (type === 'L') return { path: text.replace(/\0.*$/s, '') }
  if (type === 'K') return { target: text.replace(/\0.*$/s, '') }
  const path = /^\d+ path=(.*)$/m.exec(text)?.[1]
  const target = /^\d+ linkpath=(.*)$/m.exec(text)?.[1]
  return { ...(path !== undefined && { path }), ...(target !== undefined && { target }) }
}
