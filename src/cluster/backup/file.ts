/**
 * Reads and writes backup files: gzip-compressed lines. Concatenated files form one valid file with all their backups.
 */
import { pipeline, Readable } from 'node:stream'
import { createGunzip, createGzip } from 'node:zlib'
import {
  corruptBackupError,
  truncatedBackupError,
  notBackupError,
  peekKey,
  BackupParser,
  type BackupRecord,
} from './format.ts'

/** Takes half the time of gzip's default level, and the output is 5% larger. */
const GZIP_LEVEL = 3
/** In bytes. Exceeds the largest object that a store accepts. */
const MAX_LINE_BYTES = 80 << 20

/** Compresses the lines into a backup file. The stream applies backpressure to `lines`. */
export function compressBackup(lines: Iterable<Buffer> | AsyncIterable<Buffer>): Readable {
  const gzip = createGzip({ level: GZIP_LEVEL, chunkSize: 64 << 10 })
  return pipeline(Readable.from(lines, { objectMode: false, highWaterMark: 1 }), gzip, () => undefined)
}

/**
 * Parses a backup file.
 *
 * @throws BackupError if the file is not a backup, or is truncated or corrupt
 */
export async function* readBackup(source: AsyncIterable<Uint8Array>): AsyncGenerator<BackupRecord> {
  const parser = new BackupParser()
  for await (const line of readLines(source)) yield parser.read(line)
  parser.finish()
}

/** Decompresses a backup file, and yields its lines without parsing them. @throws BackupError */
export async function* readLines(
  source: AsyncIterable<Uint8Array>,
  maxLineBytes: number = MAX_LINE_BYTES,
): AsyncGenerator<Buffer> {
  const gunzip = createGunzip({ chunkSize: 64 << 10 })
  const bytes = pipeline(source, gunzip, () => undefined)
  // The chunks of a line that is not complete yet.
  let partial: Buffer[] = []
  let length = 0
  let empty = true
  try {
    for await (const chunk of bytes as AsyncIterable<Buffer>) {
      empty = false
      let from = 0
      for (let end; (end = chunk.indexOf(10, from)) >= 0; from = end + 1) {
        const rest = chunk.subarray(from, end)
        const line = partial.length === 0 ? rest : Buffer.concat([...partial, rest])
        partial = []
        length = 0
        yield line
      }
      if (from === chunk.length) continue
      partial.push(chunk.subarray(from))
      length += chunk.length - from
      if (length > maxLineBytes)
        throw corruptBackupError(
          `${peekKey(partial[0]!) ?? 'a line'} exceeds the limit of ${maxLineBytes >> 20} MiB for a line`,
        )
    }
  } catch (error) {
    throw translateZlibError(error)
  }
  if (empty) throw notBackupError()
  if (length > 0) throw truncatedBackupError()
}

/** Translates a zlib error into a BackupError. */
function translateZlibError(error: unknown): unknown {
  const { code } = error as NodeJS.ErrnoException
  if (code === 'Z_BUF_ERROR') return truncatedBackupError()
  if (code === 'Z_DATA_ERROR')
    return (error as Error).message === 'incorrect header check'
      ? notBackupError()
      : corruptBackupError((error as Error).message)
  return error
}
