/**
 * Raw fields in stored bytes. Most are stored as `JSON.stringify` writes them, and `restoreGoJson` gives back Go's bytes.
 * Any other is stored as Go has written it, after one space, which marks it. Both forms are JSON of the same value, so a
 * reader that needs only the value does not tell them apart.
 */
import {
  findRawSpans,
  isCompact,
  isSpellingOf,
  RAW_SHAPES,
  replaceRawFields,
  restoreGoJson,
  type RawShape,
} from '../../machinery/codec/raw-fields.ts'
import { ownBytes } from '../../store/bytes.ts'
import type { Encoded } from '../../store/contract.ts'

type Encode = (revision: number) => Encoded

const VERBATIM_MARK = ' '
const SHAPES_BY_PREFIX = Array.from(RAW_SHAPES, ([resource, shape]) => [`${resource}/`, shape] as const)

/** @param key a store key, or the prefix of a resource */
export function findRawShape(key: string): RawShape | undefined {
  for (const [prefix, shape] of SHAPES_BY_PREFIX) if (key.startsWith(prefix)) return shape
  return undefined
}

/** Returns the raw fields of a stored object as Go has written them. */
export function readStoredRawFields(stored: string, shape: RawShape): string[] {
  return findRawSpans(stored, shape).map(({ from, to }) =>
    stored[from - 1] === VERBATIM_MARK ? stored.slice(from, to) : restoreGoJson(stored.slice(from, to)),
  )
}

/**
 * Returns an encoder that stores the raw fields in the given texts. A text counts only if it has the value of the field at
 * its index, so it cannot bring in anything that was not checked.
 */
export function withRawFields(encode: Encode, shape: RawShape, texts: readonly string[]): Encode {
  return (revision) => {
    const encoded = encode(revision)
    const plain = encoded.bytes.toString()
    const stored = replaceRawFields(plain, shape, (field, index) => {
      const text = texts[index]
      // An editor of a backup may have added spaces, one of which looks like the mark.
      const isKept = text !== restoreGoJson(field) && isSpellingOf(text, field) && isCompact(text)
      return isKept ? VERBATIM_MARK + text : field
    })
    return stored === plain ? encoded : { ...encoded, bytes: ownBytes(stored) }
  }
}

/** Returns an encoder that keeps the bytes of each raw field whose value is that in `previous`, a stored object. */
export function keepRawFields(encode: Encode, key: string, previous: Buffer): Encode {
  const shape = findRawShape(key)
  if (shape === undefined || !previous.includes(`":${VERBATIM_MARK}`)) return encode
  return withRawFields(encode, shape, readStoredRawFields(previous.toString(), shape))
}
