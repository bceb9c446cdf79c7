/** Decodes text files in the encodings that editors and shells write. */
import { DecodeError } from './error.ts'

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark as PowerShell and Notepad write it. The mark is removed.
 * @throws DecodeError for any other encoding, whose characters would be corrupted
 */
export function decodeText(bytes: Uint8Array): string {
  const [first, second] = bytes
  const encoding =
    first === 0xff && second === 0xfe ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    throw new DecodeError(`it is not in ${encoding.slice(0, 6).toUpperCase()}${where(bytes)}; save it as UTF-8`)
  }
}

/** Locates the first line with an invalid encoding. */
function where(bytes: Uint8Array): string {
  const lines = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8').split('\n')
  const line = lines.findIndex((text) => text.includes('\u{fffd}'))
  return line < 0 ? '' : ` (line ${line + 1})`
}
