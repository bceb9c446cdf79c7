/** State and helpers shared by all verbs of one cluster. */
import type { Authorizer, Call, ServedResource, Target } from '../contract.ts'
import type { KindRules } from '../../machinery/kinds/contract.ts'
import { rulesFor } from '../../machinery/kinds/index.ts'
import { StatusError, errors } from '../../machinery/status.ts'
import type { Encoded, Entry, Range } from '../../store/contract.ts'
import type { AdmissionChain } from '../admission/contract.ts'
import type { ClusterMetrics } from '../metrics/cluster.ts'
import type { BookmarkTicker } from './read/bookmarks.ts'
import type { LiveCatalog } from './catalog.ts'
import type { EventExpiry } from './delete/event-expiry.ts'
import type { ServiceAllocator } from './services/allocator.ts'
import { prefixOf } from './key.ts'
import { addWarning } from '../add-warning.ts'

export interface Core {
  readonly range: Range
  readonly catalog: LiveCatalog
  readonly authorizer: Authorizer
  readonly admission: AdmissionChain
  readonly services: ServiceAllocator
  readonly bookmarks: BookmarkTicker
  /** For each open watch, a function that ends it after a final bookmark. */
  readonly watches: Set<() => void>
  readonly metrics: ClusterMetrics
  /** Milliseconds since the epoch. */
  now(): number
  /** A number in [0, 1). */
  random(): number
  readonly events: EventExpiry
  /** Absent in a cluster without a store limit. */
  readonly limiter?: WriteLimiter
  uuid(): string
}

type Encode = (revision: number) => Encoded

export interface WriteLimiter {
  /**
   * Wraps the encoder of a create or an update. The returned encoder throws StatusError 403 if the write exceeds the
   * limit.
   */
  guard(call: Call, target: Target, key: string, previous: Entry | undefined, encode: Encode): Encode
}

/** The part of Core that version conversion and timestamps need. */
export type Versioned = Pick<Core, 'catalog' | 'now'>

/** The rules of a resource's kind. Custom resources have none. */
export function rulesOf(served: ServedResource): KindRules {
  return served.custom === undefined ? rulesFor(served.info.group, served.info.kind) : CUSTOM
}

const CUSTOM: KindRules = {}

/** The rules for an object that is written through `requested` and stored as `storage`. */
export function writtenRules(requested: ServedResource, storage: ServedResource): KindRules {
  const rules = rulesOf(storage)
  return rules.through === undefined ? rules : (rules.through[requested.info.group] ?? rules)
}

/** `details` and messages of errors: `pods`, `deployments.apps`. */
export function groupResource(served: ServedResource): { group: string; resource: string } {
  const { group, resource, singular } = served.info
  // Upstream does not store componentstatuses, and its errors use the singular name.
  return { group, resource: resource === 'componentstatuses' ? singular : resource }
}

/** `details` of an Invalid error. */
export function groupKind(served: ServedResource): { group: string; kind: string } {
  return { group: served.info.group, kind: served.info.kind }
}

/** Returns the latest state of an object, including a write whose commit is in flight. */
export function readLatest(
  range: Range,
  group: string,
  resource: string,
  namespace: string,
  name: string,
): Entry | undefined {
  return range.latest(`${prefixOf(group, resource)}${namespace}/${name}`)
}

/** The same error with another message. */
export function withMessage({ status }: StatusError, message: string): StatusError {
  return new StatusError({ ...status, message })
}

/** Adds a message for the Warning header, unless it is a duplicate. */
export function warn(call: Call, text: string): void {
  addWarning(call.warnings, text)
}

/** Stored size in bytes from which work on an object yields to other tenants between steps. */
const LARGE = 64 * 1024

/** Yields to other tenants between two steps of a write, if the object is large enough to make the steps slow. */
export function yieldIfLarge(call: Call, entry?: Entry): Promise<void> | undefined {
  if (call.large !== true && (entry === undefined || entry.bytes.length < LARGE)) return undefined
  return call.seat?.yieldIfDue()
}

/** Releases the caller's seat while waiting for an external party, such as a webhook. */
export function waitWithoutSeat<T>(call: Call, wait: Promise<T>): Promise<T> {
  return call.seat === undefined ? wait : call.seat.without(() => wait)
}

/** Milliseconds that a response waits for the commit of another request's write that it includes. */
const COMMIT_WAIT = 10_000

/**
 * Resolves once `entry` is committed. A response must not expose state that a crash could roll back.
 * @throws StatusError 504 when the write does not commit
 */
export async function waitForCommit(range: Range, entry: Pick<Entry, 'key' | 'revision'>): Promise<void> {
  if (entry.revision <= range.revision) return
  const { promise, resolve } = Promise.withResolvers<boolean>()
  const prefix = entry.key.slice(0, entry.key.indexOf('/', entry.key.indexOf('/') + 1) + 1)
  const stop = range.watch(prefix, range.revision, (event) => {
    if (event.revision >= entry.revision) resolve(true)
  })
  const timer = setTimeout(resolve, COMMIT_WAIT, false)
  const done = await promise
  clearTimeout(timer)
  stop()
  if (!done) throw errors.timeout(`the write of revision ${entry.revision} did not commit in time`)
}
