/** Quantities as users write them in isolation settings, rewritten to the form that every version of the CRD accepts. */
import { isObject } from '../../machinery/json-value.ts'

/** Applies {@link quoteIsolation} to a VirtualCluster's spec. */
export function quoteQuantities<Spec extends object>(spec: Spec): Spec {
  return 'isolation' in spec ? { ...spec, isolation: quoteIsolation(spec.isolation) } : spec
}

/**
 * Turns decimals in `quota` and `limits` into strings, and joins nested keys: `--set isolation.quota.requests.cpu=2`
 * yields `{requests: {cpu: 2}}` and means `requests.cpu`. Anything malformed is left for validation to report.
 */
export function quoteIsolation(isolation: unknown): unknown {
  if (!isObject(isolation)) return isolation
  const { quota, limits } = isolation
  const quoteLimit = (limit: unknown): unknown =>
    isObject(limit)
      ? Object.fromEntries(Object.entries(limit).map(([field, value]) => [field, quoteMap(value)]))
      : limit
  return {
    ...isolation,
    ...(quota !== undefined && { quota: quoteMap(quota) }),
    ...(Array.isArray(limits) && { limits: limits.map(quoteLimit) }),
  }
}

function quoteMap(map: unknown): unknown {
  return isObject(map) ? Object.fromEntries(flatten(map, '')) : map
}

function flatten(map: Record<string, unknown>, prefix: string): [string, unknown][] {
  return Object.entries(map).flatMap(([key, value]): [string, unknown][] => {
    if (isObject(value) && Object.keys(value).length > 0) return flatten(value, `${prefix}${key}.`)
    return [[prefix + key, typeof value === 'number' && !Number.isSafeInteger(value) ? String(value) : value]]
  })
}
