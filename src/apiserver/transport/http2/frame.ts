/** Frames (RFC 9113, section 6): length u24, type u8, flags u8, stream u32. */
export const HEADER = 9
/** The default maximum frame size in bytes. Larger frames are rejected. */
export const FRAME = 16_384

export const TYPE = {
  data: 0,
  headers: 1,
  priority: 2,
  reset: 3,
  settings: 4,
  promise: 5,
  ping: 6,
  goaway: 7,
  window: 8,
  continuation: 9,
} as const

export const FLAG = { endStream: 1, ack: 1, endHeaders: 4, padded: 8, priority: 32 } as const

/** Ids of settings. */
export const SETTING = { table: 1, push: 2, streams: 3, window: 4, frame: 5, heads: 6 } as const

/** The initial flow-control window in bytes. */
export const WINDOW = 65_535
export const MAX_WINDOW = 0x7fffffff

/** Writes a frame header and returns the offset after it. */
export function writeFrame(
  bytes: Uint8Array,
  at: number,
  length: number,
  type: number,
  flags: number,
  stream: number,
): number {
  bytes[at] = length >>> 16
  bytes[at + 1] = length >>> 8
  bytes[at + 2] = length
  bytes[at + 3] = type
  bytes[at + 4] = flags
  return writeNumber(bytes, at + 5, stream)
}

export function writeNumber(bytes: Uint8Array, at: number, number: number): number {
  bytes[at] = number >>> 24
  bytes[at + 1] = number >>> 16
  bytes[at + 2] = number >>> 8
  bytes[at + 3] = number
  return at + 4
}

export function readNumber(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0
}
