/**
 * Bounds the labels and annotations that an object carries to the host. The last-applied record lists each of their keys
 * in an annotation, and the host allows 256 KiB of annotations.
 */
import type { KubeObject, StringMap } from '../../machinery/object.ts'

/** Both limits apply to the labels and to the annotations separately. */
export const MAX_KEYS = 1000
export const MAX_KEY_BYTES = 32 << 10

const MAX_NAMED_KEYS = 5

type Section = 'labels' | 'annotations'

export type OmittedKeys = Readonly<Record<Section, readonly string[]>>

interface LimitedKeys {
  readonly kept: StringMap
  readonly omitted: readonly string[]
}

/** Valid keys are ASCII. */
const countBytes = (keys: readonly string[]): number => keys.reduce((sum, key) => sum + key.length, 0)

const isWithinLimits = (count: number, bytes: number): boolean => count <= MAX_KEYS && bytes <= MAX_KEY_BYTES

/**
 * Leaves out the entries that exceed the limits. Rejecting the object instead would let a tenant freeze its host object
 * against tightened rules.
 *
 * @param mustStay whether a key stays regardless of the limits. Selectors rely on the keys that the host object has.
 */
export function limitKeys(map: StringMap, mustStay: (key: string) => boolean): LimitedKeys {
  const keys = Object.keys(map)
  if (isWithinLimits(keys.length, countBytes(keys))) return { kept: map, omitted: [] }
  // Host controllers act on keys with a prefix, so those come before a tenant's private keys.
  const {
    staying: kept = [],
    prefixed = [],
    plain = [],
  } = Object.groupBy(keys, (key) => (mustStay(key) ? 'staying' : key.includes('/') ? 'prefixed' : 'plain'))
  const omitted: string[] = []
  let bytes = countBytes(kept)
  for (const key of prefixed.concat(plain)) {
    if (isWithinLimits(kept.length + 1, bytes + key.length)) {
      kept.push(key)
      bytes += key.length
    } else omitted.push(key)
  }
  return { kept: Object.fromEntries(kept.map((key) => [key, map[key]!])), omitted }
}

const describeLimits = (section: Section): string =>
  `at most ${MAX_KEYS} ${section} with ${MAX_KEY_BYTES} bytes of keys reach the host`

export function describeOmittedKeys(omitted: OmittedKeys): string[] {
  return (['labels', 'annotations'] as const).flatMap((section) => {
    const keys = omitted[section]
    if (keys.length === 0) return []
    const named = keys.slice(0, MAX_NAMED_KEYS).join(', ')
    return `metadata.${section}: ${describeLimits(section)}, so it lacks ${keys.length} of them, such as ${named}: remove some`
  })
}

/** Returns why not all labels of an object would reach the host. */
export function checkLabelLimits({ metadata }: KubeObject): string | undefined {
  const keys = Object.keys(metadata.labels ?? {})
  const bytes = countBytes(keys)
  if (isWithinLimits(keys.length, bytes)) return undefined
  return `metadata.labels has ${keys.length} labels with ${bytes} bytes of keys, and ${describeLimits('labels')}: remove some`
}
