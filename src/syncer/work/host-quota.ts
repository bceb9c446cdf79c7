/**
 * Keeps a tenant's host objects within its quota and limits, however the tenant's objects were stored. Only creation and
 * growth are held back, so a lowered quota removes nothing.
 *
 * A host object counts with its own usage, except for what the host or a patch has added: admission does not see such
 * additions, and an admitted object must not wait because of them.
 */
import type { ClusterQuota } from '../../apiserver/cluster-quota/contract.ts'
import { createEvaluator, selectLargest } from '../../apiserver/cluster-quota/evaluator.ts'
import { ANY_TIME } from '../../apiserver/cluster-quota/usage-counter.ts'
import type { InformerEvent } from '../../client/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { quantities, type Quantities } from '../../machinery/pod-resources.ts'
import { formatQuantity, type Quantity } from '../../machinery/quantity.ts'
import type { Evaluator } from '../../machinery/quota/usage.ts'
import { StatusError } from '../../machinery/status.ts'
import type { Host } from '../host/host.ts'
import { annotations, identityOf, labels, type Identity } from '../identity.ts'
import { buildClusterQuota } from '../resources/pod/guard.ts'
import type { SyncedKind } from '../resources/registry.ts'
import { traitsOf } from '../resources/traits.ts'
import { applyPatches } from '../resources/translation.ts'
import type { Session } from '../tenant/session.ts'
import { computeGrowth, HostUsage, NO_AMOUNTS } from '../throttle/host-usage.ts'
import { holdBack, type Blocker } from './blocker.ts'
import type { Queues } from './queues.ts'

/** Freed quota requeues all held objects of the kind, so the delay grows with their number. */
const RETRY_MS_PER_OBJECT = 2

export interface HostQuotaOptions {
  readonly host: Host
  readonly queues: Queues
  /** By tenant uid. */
  readonly sessions: ReadonlyMap<string, Session>
  getOverheads(): NonNullable<ClusterQuota['overheads']>
  /** Whether the syncer has created a host object as a part of another one, such as the Secret with a pod's tokens. */
  isCountedElsewhere(kind: SyncedKind, host: KubeObject): boolean
}

interface TenantObject {
  readonly session: Session
  readonly kind: SyncedKind
  readonly object: KubeObject
}

export class HostQuota {
  readonly #options: HostQuotaOptions

  constructor(options: HostQuotaOptions) {
    this.#options = options
  }

  /**
   * Reserves what a write of `desired` adds, or returns why the write must wait.
   *
   * @param host the current host object
   * @param old the stored object, for a request whose growth beyond that object has just passed admission
   */
  reserve(target: TenantObject, desired: KubeObject, host?: KubeObject, old?: KubeObject): Blocker | undefined {
    const { session, kind } = target
    const object = getCharged(target, host)
    const evaluator = this.#findEvaluator(session, kind)
    if (evaluator === undefined || isGenerated(kind, object.metadata.name!)) return undefined
    const usage = this.#getUsage(session, kind, evaluator)
    const key = toKey(object.metadata)
    usage.release(key)
    const growth = computeGrowth(measure(evaluator, { session, kind, object }, desired), usage.getObserved(key))
    if (growth.size === 0) return undefined
    const admitted = old && computeGrowth(evaluator.usage(object, ANY_TIME), evaluator.usage(old, ANY_TIME))
    const hard = quantities(session.isolation.quota)
    for (const name of admitted?.keys() ?? []) hard.delete(name)
    const subject = host === undefined ? 'the object' : 'the change'
    const invalid =
      host === undefined
        ? describeMissing(evaluator, hard, object)
        : session.kinds.of(kind).checkAdmission?.(applyPatches(session, kind, object).object, session)
    if (invalid !== undefined)
      return { reason: 'NotSynced', message: `${subject} is held back from the host: ${invalid}`, isHeldBack: true }
    const excess = describeExcess(usage, growth, hard)
    if (excess === undefined) {
      usage.reserve(key, growth)
      return undefined
    }
    usage.heldBack.add(key)
    // A replacement often waits only until the host has deleted its predecessor.
    return holdBack(
      `${subject} is held back from the host, because it exceeds spec.isolation.quota (${excess}); delete other objects, or ask the host administrator to raise the quota`,
    )
  }

  /** Returns the annotation that the host object needs before a write, unless it has the annotation or needs none. */
  buildRecord(target: TenantObject, host?: KubeObject): Record<string, string> | undefined {
    const { session, kind } = target
    if (session.isolation.quota === undefined || !hasAdditions(session, kind)) return undefined
    const evaluator = this.#findEvaluator(session, kind)
    if (evaluator === undefined || evaluator.alike === true) return undefined
    const recorded = (host && readRecord(host)) ?? NO_AMOUNTS
    const requested = evaluator.usage(getCharged(target, host), ANY_TIME)
    if (computeGrowth(requested, recorded).size === 0) return undefined
    const amounts = [...selectLargest([requested, recorded])].map(([name, one]) => `${name}=${formatQuantity(one)}`)
    return { [annotations.quotaUsage]: amounts.join(',') }
  }

  /** Must be called at the start of each sync of an object, which decides again whether the object is held back. */
  beginSync(session: Session, kind: SyncedKind, namespace: string, name: string): void {
    session.hostUsage?.get(kind)?.heldBack.delete(toKey({ namespace, name }))
  }

  /** Ends the reservation of an object that is not written. */
  release(session: Session, kind: SyncedKind, namespace: string, name: string): void {
    const usage = session.hostUsage?.get(kind)
    if (usage?.release(toKey({ namespace, name })) === true) this.#requeue(session.tenant.uid, kind, usage)
  }

  /** Ends the reservation of a write that the host has rejected. After any other error the write may have taken effect. */
  releaseIfRejected({ session, kind, object }: TenantObject, error: unknown): void {
    if (error instanceof StatusError && error.code < 500 && error.code !== 409)
      this.release(session, kind, object.metadata.namespace ?? '', object.metadata.name!)
  }

  /** Must be called for each event of the host's cache. */
  observe(kind: SyncedKind, event: InformerEvent): void {
    const session = this.#options.sessions.get(event.object.metadata.labels?.[labels.cluster] ?? '')
    if (session?.hostUsage?.has(kind) !== true) return
    // A host object whose data is retained gets another identity.
    if (event.type === 'update' && !equalJson(identityOf(event.old), identityOf(event.object)))
      this.#observe(session, kind, event.old, true)
    this.#observe(session, kind, event.object, event.type === 'delete')
  }

  #observe(session: Session, kind: SyncedKind, host: KubeObject, isGone: boolean): void {
    const identity = identityOf(host)
    const usage = session.hostUsage!.get(kind)
    if (identity === undefined || usage === undefined) return
    const evaluator = this.#findEvaluator(session, kind)
    if (evaluator === undefined) return void session.hostUsage!.delete(kind)
    if (!this.#isCounted(kind, host, identity)) return
    // The object may have a second copy under its fallback name.
    const current = isGone ? this.#options.host.find(kind, session.tenant, identity.namespace, identity.name) : host
    const amounts = current === undefined ? NO_AMOUNTS : measureHostObject(evaluator, session, kind, current)
    if (usage.observe(toKey(identity), amounts)) this.#requeue(identity.tenant, kind, usage)
  }

  /** Returns undefined for a kind that neither the quota nor the limits bound. */
  #findEvaluator({ isolation, rules, kinds }: Session, kind: SyncedKind): Evaluator | undefined {
    if ((isolation.quota ?? isolation.limits) === undefined || !kinds.all.includes(kind)) return undefined
    const descriptor = kinds.of(kind)
    const quota = buildClusterQuota({ isolation, rules, overheads: this.#options.getOverheads() })
    const evaluator = createEvaluator(quota, descriptor.resource)
    if (isolation.limits !== undefined && descriptor.checkAdmission !== undefined) return evaluator
    return Object.keys(isolation.quota ?? {}).some((name) => evaluator?.covers(name)) ? evaluator : undefined
  }

  #getUsage(session: Session, kind: SyncedKind, evaluator: Evaluator): HostUsage {
    let usage = session.hostUsage?.get(kind)
    if (usage !== undefined) return usage
    session.hostUsage ??= new Map()
    session.hostUsage.set(kind, (usage = new HostUsage()))
    for (const host of this.#options.host.listByTenant(kind, session.tenant.uid)) {
      const identity = identityOf(host)
      if (identity !== undefined && this.#isCounted(kind, host, identity))
        usage.observe(toKey(identity), measureHostObject(evaluator, session, kind, host))
    }
    return usage
  }

  #isCounted(kind: SyncedKind, host: KubeObject, { name }: Identity): boolean {
    return !isGenerated(kind, name) && !this.#options.isCountedElsewhere(kind, host)
  }

  #requeue(tenant: string, kind: SyncedKind, { heldBack }: HostUsage): void {
    const { sessions, queues } = this.#options
    const session = sessions.get(tenant)
    if (session === undefined) return
    for (const key of heldBack) {
      const [namespace, name] = key.split('/') as [string, string]
      queues.addAfter('down', { what: 'object', session, kind, namespace, name }, heldBack.size * RETRY_MS_PER_OBJECT)
    }
  }
}

const toKey = ({ namespace = '', name }: { namespace?: string; name?: string }): string => `${namespace}/${name!}`

const isGenerated = (kind: SyncedKind, name: string): boolean => traitsOf(kind).generated?.has(name) === true

const hasAdditions = ({ rules }: Session, kind: SyncedKind): boolean =>
  traitsOf(kind).growsOnHost === true || rules.patches.length > 0

/** The defaults of a new host object count as the tenant's own amounts. */
function getCharged({ session, kind, object }: TenantObject, host: KubeObject | undefined): KubeObject {
  if (host !== undefined || session.isolation.limits === undefined) return object
  return session.kinds.of(kind).addDefaults?.(object, object, session) ?? object
}

function readRecord({ metadata }: KubeObject): Quantities | undefined {
  const pairs = metadata.annotations?.[annotations.quotaUsage]?.split(',').map((pair) => pair.split('='))
  return pairs && quantities(Object.fromEntries(pairs))
}

function measureHostObject(evaluator: Evaluator, session: Session, kind: SyncedKind, host: KubeObject): Quantities {
  const { namespace, name, uid } = identityOf(host)!
  const recorded = readRecord(host)
  const object = evaluator.alike === true ? undefined : session.get(kind, namespace, name)
  if (object?.metadata.uid !== uid) return cap(evaluator.usage(host, ANY_TIME), recorded)
  return measure(evaluator, { session, kind, object }, host, recorded)
}

/** @param recorded keeps a restore from freeing quota with a tenant object that is smaller than its host object */
function measure(
  evaluator: Evaluator,
  { session, kind, object }: TenantObject,
  host: KubeObject,
  recorded = NO_AMOUNTS,
): Quantities {
  const usage = evaluator.usage(host, ANY_TIME)
  return hasAdditions(session, kind) ? cap(usage, selectLargest([evaluator.usage(object, ANY_TIME), recorded])) : usage
}

function cap(usage: Quantities, bounds: Quantities = usage): Quantities {
  const capped = new Map<string, Quantity>()
  for (const [name, amount] of usage) {
    const bound = bounds.get(name)
    if (bound !== undefined && bound.nanos > 0n) capped.set(name, bound.nanos < amount.nanos ? bound : amount)
  }
  return capped
}

function describeMissing(evaluator: Evaluator, hard: Quantities, object: KubeObject): string | undefined {
  const missing = evaluator.missing?.(new Set(hard.keys()), object)
  return (
    missing &&
    `under spec.isolation.quota, it ${missing}; create it again with these amounts, or ask the host administrator for defaults in spec.isolation.limits`
  )
}

function describeExcess(usage: HostUsage, growth: Quantities, hard: Quantities): string | undefined {
  const exceeded = [...growth].flatMap(([name, amount]) => {
    const [used, limit] = [usage.getTotal(name), hard.get(name)]
    if (limit === undefined || used.nanos + amount.nanos <= limit.nanos) return []
    return `${name}: ${formatQuantity(amount)} requested, ${formatQuantity(used)} of ${formatQuantity(limit)} used`
  })
  return exceeded.length === 0 ? undefined : exceeded.join('; ')
}
