/**
 * Enforces a cluster's store limit and its share of the manager's memory budget. Only a write that adds data can be
 * rejected; deletes are never checked. Writes that keep existing workloads running have headroom above the usage at
 * which the cluster became full, which may be far above a limit that was lowered. Events have their own bound, at which
 * the oldest are evicted.
 */
import type { KubeObject } from '../../machinery/object.ts'
import { errors } from '../../machinery/status.ts'
import type { Encoded, Entry, Range, Write } from '../../store/contract.ts'
import { EVENTS_PREFIX, UsageCounter, type Usage } from '../../store/usage.ts'
import { isEngine, SYNCER_USER } from '../authn/engine.ts'
import { objectOf, type Call, type Target } from '../contract.ts'
import { groupResource, type WriteLimiter } from './core.ts'
import { createReencoder } from './stored.ts'

/** The limits of one cluster. The values may change between two writes. */
export interface StoreLimits {
  /** The maximum of `Usage.storedBytes`. */
  readonly limitBytes: number
  /** The maximum of `Usage.memoryBytes` that the manager's budget currently allows this cluster. */
  readonly maxMemoryBytes: number
  /** The budget of all clusters together, for messages. */
  readonly budgetBytes: number
  /** For a control plane in a pod of its own: whose memory decides `maxMemoryBytes`. */
  readonly podBound?: 'pod' | 'manager' | undefined
}

type Encode = (revision: number) => Encoded

const MIB = 1 << 20
/** One unit of headroom is this share of what a full cluster holds, and at least MIN_HEADROOM_BYTES. */
const HEADROOM_SHARE = 0.05
const MIN_HEADROOM_BYTES = MIB
/** All three units: see `countHeadroom`. */
export const MAX_HEADROOM_SHARE = 3 * HEADROOM_SHARE
/** Growth that the digits of resourceVersion and generation explain. */
const DIGITS_BYTES = 8
/** Events may take this share of the store limit in addition to it, and at least MIN_EVENT_BYTES. */
export const EVENT_SHARE = 1 / 8
const MIN_EVENT_BYTES = MIB
/** An event up to this size is never rejected. */
const ORDINARY_EVENT_BYTES = 16 << 10
/** Maximum number of Events that one write evicts. */
const MAX_EVICTIONS = 512

/** Formats bytes as a quantity, rounded up to a tenth of its unit: `256Mi`, `1.5Gi`. */
export function formatBytes(bytes: number): string {
  const [unit, size] =
    bytes >= 10 * 2 ** 30 || (bytes % 2 ** 29 === 0 && bytes >= 2 ** 30)
      ? ['Gi', 2 ** 30]
      : bytes >= MIB
        ? ['Mi', MIB]
        : ['Ki', 1024]
  return `${Math.ceil((bytes / size) * 10) / 10}${unit}`
}

export class StoreLimiter implements WriteLimiter {
  readonly #range: Range
  readonly #limits: StoreLimits
  /** The lowest `storedBytes` since a write last fitted without headroom. Headroom is counted from here. */
  #fullBytes: number | undefined

  constructor(range: Range, limits: StoreLimits) {
    this.#range = range
    this.#limits = limits
  }

  /** The check is part of the encoder, so that it sees the exact size in the same tick as the write. */
  guard(call: Call, target: Target, key: string, previous: Entry | undefined, encode: Encode): Encode {
    const isEvent = key.startsWith(EVENTS_PREFIX)
    if (isEvent && call.dryRun !== true) this.#evictEvents(key)
    return (revision) => {
      const encoded = encode(revision)
      const growth = new UsageCounter()
      growth.replace(key, previous?.bytes.length, encoded.bytes.length)
      if (growth.memoryBytes <= 0) return encoded
      const object = encoded.object as KubeObject
      const problem = isEvent
        ? this.#checkEvent(growth)
        : this.#check(growth, () => countHeadroom(call, target, object, previous, growth))
      if (problem === undefined) return encoded
      throw errors.forbidden(groupResource(target.resource), object.metadata.name ?? '', problem)
    }
  }

  /** Returns the reason why the write is rejected, if it is. */
  #check(growth: Usage, headroomUnits: () => number): string | undefined {
    const { storedBytes, memoryBytes } = this.#range.usage
    const { limitBytes, maxMemoryBytes } = this.#limits
    const overLimit = storedBytes + growth.storedBytes > limitBytes
    if (!overLimit && memoryBytes + growth.memoryBytes <= maxMemoryBytes) return void (this.#fullBytes = undefined)

    const fullBytes = (this.#fullBytes = Math.min(this.#fullBytes ?? storedBytes, storedBytes))
    const headroomBytes = headroomUnits() * Math.max(MIN_HEADROOM_BYTES, fullBytes * HEADROOM_SHARE)
    if (headroomBytes > 0 && storedBytes + growth.storedBytes <= fullBytes + headroomBytes) return undefined

    const usage = `this virtual cluster stores ${formatBytes(storedBytes)} of its limit of ${formatBytes(limitBytes)}, and the write adds ${formatBytes(growth.storedBytes)}`
    const remedy = `${usage}. Delete objects that you no longer need, or ask the host administrator to raise`
    if (overLimit) return `exceeded store limit: ${remedy} spec.storeLimit of the VirtualCluster`
    const { budgetBytes, podBound } = this.#limits
    if (podBound === 'pod')
      return `exceeded the memory of the control plane's pod: ${remedy} spec.controlPlaneResources.limits.memory of the VirtualCluster`
    const size = podBound === undefined ? ` of ${formatBytes(budgetBytes)}` : ''
    return `exceeded the manager's memory budget${size}, which all virtual clusters share: ${remedy} the manager's memory limit`
  }

  /** Events stop growing when the budget is used up, but a cluster can always store some. */
  get #maxEventBytes(): number {
    const { eventBytes, memoryBytes } = this.#range.usage
    const { limitBytes, maxMemoryBytes } = this.#limits
    const withinBudget = memoryBytes < maxMemoryBytes ? Infinity : eventBytes - 1
    return Math.max(MIN_EVENT_BYTES, Math.min(limitBytes * EVENT_SHARE, withinBudget))
  }

  /** Eviction keeps up with ordinary events. Only very large ones can outrun it. */
  #checkEvent(growth: Usage): string | undefined {
    const { eventBytes } = this.#range.usage
    const maxBytes = this.#maxEventBytes
    if (growth.eventBytes <= ORDINARY_EVENT_BYTES || eventBytes + growth.eventBytes <= maxBytes) return undefined
    return `exceeded the limit for events: this virtual cluster stores ${formatBytes(eventBytes)} of events, its limit is ${formatBytes(maxBytes)}, and the write adds ${formatBytes(growth.eventBytes)}. Shorten the event`
  }

  /** Deletes the least recently written tenth of the events if they are at their bound. `keep` is about to be written. */
  #evictEvents(keep: string): void {
    const { eventBytes } = this.#range.usage
    if (eventBytes <= this.#maxEventBytes) return
    const writes: Write[] = []
    let freed = 0
    for (const entry of this.#range.list(EVENTS_PREFIX).entries.toSorted((a, b) => a.revision - b.revision)) {
      if (freed >= eventBytes / 10 || writes.length >= MAX_EVICTIONS) break
      if (entry.key === keep || this.#range.latest(entry.key) !== entry) continue
      writes.push({ type: 'delete', key: entry.key, expect: entry.revision, encode: createReencoder(objectOf(entry)) })
      freed += entry.bytes.length
    }
    // The write that follows goes into the same commit and reports a failure of the store.
    this.#range.write(writes).catch(() => undefined)
  }
}

/** The resources that controllers create so that existing Services and new namespaces work. */
const SUPPORTING: ReadonlySet<string> = new Set([
  'core/endpoints/',
  'discovery.k8s.io/endpointslices/',
  'core/serviceaccounts/',
  'core/configmaps/',
])

/**
 * Returns the units of headroom of a write. The classes are stacked, so that a tenant's status updates cannot use up
 * the headroom of the syncer, and neither can use up the headroom that deletions need.
 */
function countHeadroom(
  call: Call,
  target: Target,
  object: KubeObject,
  previous: Entry | undefined,
  growth: Usage,
): number {
  const old = previous && objectOf(previous)
  const countFinalizers = ({ metadata }: KubeObject): number => metadata.finalizers?.length ?? 0
  const countManagerBytes = ({ metadata }: KubeObject): number => JSON.stringify(metadata.managedFields ?? []).length
  const addsNoContent =
    old !== undefined && growth.storedBytes - countManagerBytes(object) + countManagerBytes(old) <= DIGITS_BYTES
  const isSystem = isEngine(call.user)
  const { prefix } = target.resource
  if (old?.metadata.deletionTimestamp !== undefined && (isSystem || addsNoContent)) return 3
  if (addsNoContent && countFinalizers(object) < countFinalizers(old)) return 3
  if (call.user === SYNCER_USER || prefix === 'coordination.k8s.io/leases/') return 2
  if (isSystem && (old !== undefined || SUPPORTING.has(prefix))) return 2
  return addsNoContent || (target.subresource ?? '') !== '' ? 1 : 0
}
