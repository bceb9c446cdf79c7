/** Decodes HPACK's Huffman code (RFC 7541, appendix B). The code is canonical, so its code lengths define it. */
import { CODE, ConnectionError } from './error.ts'

/** Bits of the code of each byte, and of the end of a text, as digits of base 36. */
const LENGTHS =
  'dnsssssssoussussssssssusssssssss6aacd68baa8b8666555666666678f6ca' +
  'd67777777777777777777777878djde6f56565666577666567655677777fbeds' +
  'kmkkmmmnmnnnnnonoomnonnnnlmnmnnomlkmmnnlnmmolmnnllmlnmnnkmmmnmmn' +
  'qqkjmnmpqqqrrqopjlqrrqrollqqsrrrkoklmllnmmppooqnqrqqrrrrrsrrrrrq' +
  'u'
const LONGEST = 30
const END = 256

/** The symbol that each byte starts with, as `bits << 8 | text`; 0 if the code is longer than a byte. */
const SHORT = new Uint16Array(256)
/** For each code length: the first code, the number of codes, and their offset in `BYTES`. */
const FIRST = new Int32Array(LONGEST + 1)
const COUNT = new Int32Array(LONGEST + 1)
const PLACE = new Int32Array(LONGEST + 1)
const BYTES: number[] = []

for (let bits = 5, code = 0; bits <= LONGEST; bits++, code <<= 1) {
  FIRST[bits] = code
  PLACE[bits] = BYTES.length
  const digit = bits.toString(36)
  for (let byte = LENGTHS.indexOf(digit); byte >= 0; byte = LENGTHS.indexOf(digit, byte + 1)) {
    if (bits <= 8) SHORT.fill((bits << 8) | byte, code << (8 - bits), (code + 1) << (8 - bits))
    BYTES.push(byte)
    code++
  }
  COUNT[bits] = BYTES.length - PLACE[bits]!
}

/**
 * Decodes [from, to) into `text`, which must hold 8/5 of the input length, and returns the decoded length.
 * @throws ConnectionError
 */
export function decodeHuffman(bytes: Uint8Array, from: number, to: number, text: Uint8Array): number {
  const end = to * 8
  let length = 0
  let at = from * 8
  while (at < end) {
    const byte = at >>> 3
    const next = byte + 1 < to ? bytes[byte + 1]! : 0xff
    const head = (((bytes[byte]! << 8) | next) >>> (8 - (at & 7))) & 0xff
    const short = SHORT[head]!
    if (short === 0) {
      // The remaining bits of the last byte are a prefix of the EOS code.
      if (head === 0xff && end - at < 8) return length
      const bits = lengthAt(bytes, at, end)
      text[length++] = BYTES[PLACE[bits]! + codeAt(bytes, at, bits) - FIRST[bits]!]!
      at += bits
      continue
    }
    at += short >>> 8
    text[length++] = short & 0xff
  }
  if (at > end) throw new ConnectionError(CODE.compression, 'truncated Huffman code')
  return length
}

function codeAt(bytes: Uint8Array, at: number, bits: number): number {
  let code = 0
  for (let i = at; i < at + bits; i++) code = (code << 1) | ((bytes[i >>> 3]! >>> (7 - (i & 7))) & 1)
  return code
}

/** Bits of a code of more than 8. */
function lengthAt(bytes: Uint8Array, at: number, end: number): number {
  for (let bits = 9; bits <= LONGEST && at + bits <= end; bits++) {
    const place = codeAt(bytes, at, bits) - FIRST[bits]!
    if (place < COUNT[bits]! && BYTES[PLACE[bits]! + place] !== END) return bits
  }
  throw new ConnectionError(CODE.compression, 'invalid Huffman code')
}
