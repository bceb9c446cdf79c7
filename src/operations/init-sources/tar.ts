/** Packs and unpacks the gzipped tar archives in which Helm distributes charts. */
import { gunzipSync, gzipSync } from 'node:zlib'

/** Regular files by their path, which has `/` as its separator. */
export type Files = ReadonlyMap<string, Buffer>

/** Helm's limit for an unpacked chart. */
export const MAX_UNPACKED_BYTES = 100 << 20
const BLOCK_BYTES = 512
const NAME_BYTES = 100
/** The positions of the header fields in POSIX.1-2001. */
const OFFSETS = { mode: 100, size: 124, checksum: 148, type: 156, magic: 257, prefix: 345 } as const

export const isGzip = (content: Buffer): boolean => content[0] === 0x1f && content[1] === 0x8b

/** Equal files yield an equal archive, so that repeating a command upgrades no release. */
export function packArchive(files: Files): Buffer {
  const entries = [...files.keys()].sort().flatMap((path) => {
    const file = encodeEntry(path, '0', files.get(path)!)
    return Buffer.byteLength(path) <= NAME_BYTES ? file : [...encodeEntry('pax', 'x', encodePathRecord(path)), ...file]
  })
  return gzipSync(Buffer.concat([...entries, Buffer.alloc(2 * BLOCK_BYTES)]), { level: 9 })
}

/** The length at the start of a record includes its own digits. */
function encodePathRecord(path: string): Buffer {
  const record = ` path=${path}\n`
  const bytes = Buffer.byteLength(record)
  return Buffer.from(`${bytes + String(bytes + String(bytes).length).length}${record}`)
}

function encodeEntry(path: string, type: string, content: Buffer): Buffer[] {
  const header = Buffer.alloc(BLOCK_BYTES)
  header.write(path, 0, NAME_BYTES)
  header.write('0000644', OFFSETS.mode)
  header.write(content.length.toString(8).padStart(11, '0'), OFFSETS.size)
  header.write(type, OFFSETS.type)
  header.write('ustar\u000000', OFFSETS.magic)
  header.write(' '.repeat(8), OFFSETS.checksum)
  const checksum = header.reduce((sum, byte) => sum + byte, 0)
  header.write(`${checksum.toString(8).padStart(6, '0')}\0`, OFFSETS.checksum)
  return [header, content, Buffer.alloc(roundToBlocks(content.length) - content.length)]
}

const roundToBlocks = (bytes: number): number => Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES
const readString = (field: Buffer): string => field.toString().split('\0', 1)[0]!

/** @throws Error if the archive is damaged */
export function unpackArchive(archive: Buffer): Files {
  const tar = gunzipSync(archive, { maxOutputLength: MAX_UNPACKED_BYTES })
  const files = new Map<string, Buffer>()
  let longPath: string | undefined
  for (let offset = 0; (tar[offset] ?? 0) !== 0;) {
    const readField = (start: number, bytes: number): string =>
      readString(tar.subarray(offset + start, offset + start + bytes))
    const size = Number.parseInt(readField(OFFSETS.size, 12), 8)
    const start = offset + BLOCK_BYTES
    if (!(size >= 0 && start + size <= tar.length)) throw new Error('it is not a tar archive')
    const content = tar.subarray(start, start + size)
    const type = readField(OFFSETS.type, 1)
    if (type === 'x') longPath = /^\d+ path=(.*)$/m.exec(content.toString())?.[1]
    // GNU tar has its own entry for a long path, and other data in the place of the prefix.
    else if (type === 'L') longPath = readString(content)
    else {
      const prefix = readField(OFFSETS.magic, 6) === 'ustar' ? readField(OFFSETS.prefix, 155) : ''
      if (type === '0' || type === '')
        files.set(longPath ?? (prefix && `${prefix}/`) + readField(0, NAME_BYTES), content)
      longPath = undefined
    }
    offset = start + roundToBlocks(size)
  }
  return files
}
