/**
 * Replaces the long values of ConfigMaps and Secrets in the cache of the host with digests. Otherwise the manager would hold
 * a second copy of all data that pods refer to, which no store limit counts, also for virtual clusters that do not run.
 */
import { hash } from 'node:crypto'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { labels } from '../identity.ts'

const FIELDS = ['data', 'binaryData'] as const
/** A longer value is replaced. */
const MAX_CACHED_CHARACTERS = 128

const isLong = (value: unknown): value is string => typeof value === 'string' && value.length > MAX_CACHED_CHARACTERS
const computeDigest = (value: string): string => `(sha256 ${hash('sha256', value, 'base64')})`

/** Returns the object to be cached for a host ConfigMap or Secret. */
export function digestLongValues(object: KubeObject): KubeObject {
  // The syncer reads its reservations of host names back from the cache.
  if (object.metadata.labels?.[labels.reservesHostNames] !== undefined) return object
  return mapValues(object, (value) => (isLong(value) ? computeDigest(value) : value))
}

/** Whether a value of a cached host object equals `desired`, or is its digest. */
export function matchesValue(cached: unknown, desired: unknown): boolean {
  return cached === desired || (isLong(desired) && cached === computeDigest(desired))
}

/** Returns a cached host ConfigMap or Secret with the values of `desired` in place of the digests that match them. */
export function resolveDigests(cached: KubeObject, desired: KubeObject | undefined): KubeObject {
  return mapValues(cached, (value, field, key) => {
    const wanted = (desired?.[field] as StringMap | undefined)?.[key]
    return matchesValue(value, wanted) ? wanted! : value
  })
}

function mapValues(object: KubeObject, map: (value: string, field: string, key: string) => string): KubeObject {
  const copy = { ...object }
  for (const field of FIELDS) {
    const data = object[field] as StringMap | null | undefined
    if (data === undefined || data === null) continue
    copy[field] = Object.fromEntries(Object.entries(data).map(([key, value]) => [key, map(value, field, key)]))
  }
  return copy
}
