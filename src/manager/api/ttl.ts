/** `spec.ttl` and `status.expiry`: a virtual cluster that the manager deletes after some time. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { timestamp } from '../../machinery/codec/times.ts'
import { DURATION_PATTERN, parseDurationMs } from '../../machinery/duration.ts'
import type { ObjectMeta } from '../../machinery/object.ts'

/** A time (RFC 3339) before which the virtual cluster does not expire. It only ever postpones the expiry. */
export const KEEP_UNTIL_ANNOTATION = 'tenantry.dev/keep-until'

export interface ExpiryStatus {
  /** The values of `spec.ttl` and of the annotation that `time` accounts for. */
  readonly ttl: string
  readonly keepUntil?: string
  /** When the virtual cluster is deleted, by the clock of the host's API server. */
  readonly time: string
  /** Why the virtual cluster is not deleted at that time. */
  readonly suspended?: string
  /** The running time of the managers before which the virtual cluster is not deleted, whatever the wall clocks show. */
  readonly uptime?: { readonly counter: string; readonly seconds: number }
}

const MAX_TTL_LENGTH = 32
/** A longer time would end after the last year that RFC 3339 can express. */
const MAX_TTL_MS = 1_000_000 * 86_400_000
const LAST_TIME_MS = Date.UTC(9999, 11, 31)

/** Returns a duration in milliseconds, rounded up to seconds. Returns undefined for zero and other text, including `never`. */
export function parseTtl(text = ''): number | undefined {
  const durationMs = text.length > MAX_TTL_LENGTH ? undefined : parseDurationMs(text)
  return durationMs ? Math.min(MAX_TTL_MS, Math.ceil(durationMs / 1000) * 1000) : undefined
}

export const TTL_SCHEMA = {
  type: 'string',
  maxLength: MAX_TTL_LENGTH,
  pattern: `^(never|${DURATION_PATTERN})$`,
  // Zero could mean both "at once" and "never".
  allOf: [{ pattern: 'never|[1-9]' }],
  description:
    'The time after which the virtual cluster is deleted with all its data, such as 72h, 7d or 1h30m, or never. The time counts from the creation, or from the last change of this field. A class supplies it only to new virtual clusters.',
}

export const EXPIRY_SCHEMA = {
  type: 'object',
  description: 'The expiry that results from spec.ttl.',
  required: ['ttl', 'time'],
  properties: {
    time: { type: 'string', format: 'date-time', description: 'When the virtual cluster is deleted.' },
    ttl: { type: 'string', description: 'The value of spec.ttl that time accounts for.' },
    keepUntil: { type: 'string', description: `The value of ${KEEP_UNTIL_ANNOTATION} that time accounts for.` },
    suspended: { type: 'string', description: 'Why the virtual cluster is not deleted at that time.' },
    uptime: {
      type: 'object',
      description:
        'The running time of the managers before which the virtual cluster is not deleted, whatever the wall clocks show.',
      required: ['counter', 'seconds'],
      properties: {
        counter: { type: 'string', description: "Identifies the counter in the manager's store." },
        seconds: { type: 'integer', format: 'int64', description: 'The value that the counter must reach.' },
      },
    },
  },
}

interface Expiring {
  readonly metadata: ObjectMeta
  readonly spec: { readonly ttl?: string }
  readonly status?: { readonly expiry?: ExpiryStatus }
}

/** Returns `status.expiry` if it accounts for the current `spec.ttl` and annotation. */
export function getCurrentExpiry({ metadata, spec, status }: Expiring): ExpiryStatus | undefined {
  const expiry = status?.expiry
  const isCurrent = expiry?.ttl === spec.ttl && expiry?.keepUntil === metadata.annotations?.[KEEP_UNTIL_ANNOTATION]
  return isCurrent ? expiry : undefined
}

export interface ExtendOptions {
  /**
   * Counts the duration from now instead of adding it, so that repeated calls do not add up. A later expiry stays.
   * @default false
   */
  readonly fromNow?: boolean
}

export interface Extension extends ExtendOptions {
  readonly durationMs: number
}

/** Returns the value of the annotation and the resulting expiry. An overdue cluster gets the duration from `now`. */
export function planExtension(
  { metadata, spec: { ttl }, status }: Expiring,
  { durationMs, fromNow = false }: Extension,
  now: number,
): { readonly keepUntil: string; readonly time: string } {
  const recorded = status?.expiry
  const end = recorded !== undefined && recorded.ttl === ttl ? Date.parse(recorded.time) : now + (parseTtl(ttl) ?? 0)
  const kept = Date.parse(metadata.annotations?.[KEEP_UNTIL_ANNOTATION] ?? '') || 0
  // The annotation is written even if the expiry is later: it ends a suspension, and outlasts a shorter `spec.ttl`.
  const wanted = fromNow ? Math.max(kept, now + durationMs) : Math.max(now, end, kept) + durationMs
  const keepUntil = Math.min(wanted, LAST_TIME_MS)
  return { keepUntil: timestamp(keepUntil), time: timestamp(Math.max(end, keepUntil)) }
}

/**
 * Postpones the expiry, and returns its new time. The spec stays unchanged, so a sleeping cluster does not wake.
 * @throws StatusError Conflict if the object has changed
 */
export async function extendExpiry(
  client: Pick<Client, 'patch'>,
  object: Expiring,
  extension: Extension,
  now: number,
): Promise<string> {
  const { name, namespace, uid, resourceVersion } = object.metadata
  const { keepUntil, time } = planExtension(object, extension, now)
  const body = { metadata: { uid, resourceVersion, annotations: { [KEEP_UNTIL_ANNOTATION]: keepUntil } } }
  await client.patch(resources.virtualclusters, name!, { type: 'merge', body }, { namespace: namespace! })
  return time
}
