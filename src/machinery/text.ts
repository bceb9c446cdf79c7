/** Strings as Go sees them. A byte string has one character for each byte of UTF-8, as a header has in Node. */

export const toByteString = (text: string): string => Buffer.from(text, 'utf8').toString('latin1')

export const fromByteString = (value: string): string => Buffer.from(value, 'latin1').toString('utf8')

export function countRunes(text: string): number {
  let count = text.length
  for (let i = 0; i < text.length - 1; i++) {
    if ((text.charCodeAt(i) & 0xfc00) === 0xd800 && (text.charCodeAt(i + 1) & 0xfc00) === 0xdc00) {
      count--
      i++
    }
  }
  return count
}

/** Orders UTF-16 units as UTF-8 sorts: surrogates encode code points above all other units. */
export function rankCodeUnit(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit
}
