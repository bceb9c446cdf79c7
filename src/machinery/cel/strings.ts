/** Strings as sequences of code points, which is how CEL counts and orders them. */
import { countRunes } from '../text.ts'
import type { Context } from './context.ts'

/** The same, charged as work. */
export function runes(c: Context, text: string): number {
  if (text.length > 64) c.labour(text.length >> 2)
  return countRunes(text)
}

/** Whether every code point is one unit: true for most strings. */
export function isFlat(text: string): boolean {
  for (let i = 0; i < text.length; i++) if ((text.charCodeAt(i) & 0xf800) === 0xd800) return false
  return true
}

/** Order by code points, which is the order of UTF-8. */
export function compareStrings(a: string, b: string): number {
  if (a === b) return 0
  const length = Math.min(a.length, b.length)
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i)
    const y = b.charCodeAt(i)
    if (x === y) continue
    // Surrogates sort above all other code units.
    const highX = (x & 0xf800) === 0xd800
    const highY = (y & 0xf800) === 0xd800
    if (highX !== highY) return highX ? 1 : -1
    return x < y ? -1 : 1
  }
  return a.length < b.length ? -1 : 1
}

/** Bytes of the text in UTF-8. */
export function byteLength(c: Context, text: string): number {
  if (text.length > 64) c.labour(text.length >> 6)
  return Buffer.byteLength(text)
}
