/**
 * Encodes rows for transfer between a durable store and its backend, many in one buffer. Cloning an object per row would
 * copy whole slabs of Node's buffer pool.
 *
 * A row is, in little endian: keyspace u32, key length u32, value length i32 (or `tombstone` or `removed`), zero u32,
 * revision f64, created f64, key, value.
 */

export interface Row {
  /** See `Opened.number`. */
  readonly range: number
  readonly key: Buffer
  /** The value, `tombstone` for a deleted base entry, or `removed` if the row is deleted. */
  readonly value: Buffer | typeof tombstone | typeof removed
  readonly revision: number
  readonly created: number
}

export const tombstone = -1
export const removed = -2

const HEADER_BYTES = 32

/** Returns the encoded size of a row in bytes. */
export function rowSize(keyBytes: number, valueBytes: number): number {
  return HEADER_BYTES + keyBytes + valueBytes
}

/** Writes a row and returns the offset after it. `key` is a string or its UTF-8 bytes. */
export function writeRow(
  buffer: Buffer,
  at: number,
  range: number,
  key: string | Uint8Array,
  value: Uint8Array | typeof tombstone | typeof removed,
  revision: number,
  created: number,
): number {
  let end = at + HEADER_BYTES
  if (typeof key === 'string') end += buffer.write(key, end, 'utf8')
  else {
    buffer.set(key, end)
    end += key.length
  }
  buffer.writeUInt32LE(range, at)
  buffer.writeUInt32LE(end - at - HEADER_BYTES, at + 4)
  buffer.writeInt32LE(typeof value === 'number' ? value : value.length, at + 8)
  buffer.writeUInt32LE(0, at + 12)
  buffer.writeDoubleLE(revision, at + 16)
  buffer.writeDoubleLE(created, at + 24)
  if (typeof value === 'number') return end
  buffer.set(value, end)
  return end + value.length
}

/** Yields the rows of a buffer. Keys and values are views of that buffer. */
export function* readRows(buffer: Buffer): Generator<Row> {
  for (let at = 0; at < buffer.length;) {
    const key = at + HEADER_BYTES
    const value = key + buffer.readUInt32LE(at + 4)
    const length = buffer.readInt32LE(at + 8)
    const end = length < 0 ? value : value + length
    yield {
      range: buffer.readUInt32LE(at),
      key: buffer.subarray(key, value),
      value: length === tombstone ? tombstone : length === removed ? removed : buffer.subarray(value, end),
      revision: buffer.readDoubleLE(at + 16),
      created: buffer.readDoubleLE(at + 24),
    }
    at = end
  }
}

/** Returns the keyspaces that have rows in a buffer. It reads only the headers. */
export function listRanges(buffer: Buffer): Set<number> {
  const ranges = new Set<number>()
  for (
    let at = 0;
    at < buffer.length;
    at += rowSize(buffer.readUInt32LE(at + 4), Math.max(0, buffer.readInt32LE(at + 8)))
  )
    ranges.add(buffer.readUInt32LE(at))
  return ranges
}

/** Returns a copy of the last row's key, or an empty key if there is no row. A view would send all rows to a worker thread. */
export function copyLastKey(buffer: Buffer): Uint8Array {
  let [key, value] = [0, 0]
  for (let at = 0; at < buffer.length; at = value + Math.max(0, buffer.readInt32LE(at + 8))) {
    key = at + HEADER_BYTES
    value = key + buffer.readUInt32LE(at + 4)
  }
  return new Uint8Array(buffer.subarray(key, value))
}

/** Encodes rows into a buffer of their own. */
export function encodeRows(rows: readonly Row[]): ArrayBuffer {
  let size = 0
  for (const { key, value } of rows) size += rowSize(key.length, typeof value === 'number' ? 0 : value.length)
  const buffer = Buffer.allocUnsafeSlow(size)
  let at = 0
  for (const { range, key, value, revision, created } of rows)
    at = writeRow(buffer, at, range, key, value, revision, created)
  return buffer.buffer
}
