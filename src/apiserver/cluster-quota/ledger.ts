/** Tracks a cluster's usage of its cluster-wide quota: one sum over all namespaces, exact at each write. */
import type { KubeObject } from '../../machinery/object.ts'
import { charge, formatAmounts } from '../../machinery/quota/charge.ts'
import { countedBy, MEASURED } from '../../machinery/quota/usage.ts'
import { equalJson } from '../../machinery/equality.ts'
import type { Quantities } from '../../machinery/pod-resources.ts'
import type { Range } from '../../store/contract.ts'
import type { AdmissionRequest } from '../admission/contract.ts'
import { isApiResourceName, prefixOf } from '../registry/key.ts'
import { CLUSTER_QUOTA_NAME, type ClusterQuota, type Amounts } from './contract.ts'
import { createAdmissionEvaluator } from './evaluator.ts'
import { addRetainedUsage, findRetainable } from './retained.ts'
import { ANY_TIME, UsageCounter } from './usage-counter.ts'
import { addQuantities, type Quantity } from '../../machinery/quantity.ts'

export class QuotaLedger {
  readonly #range: Range
  /** Counters by key prefix. Empty if nothing is limited, in which case nothing is counted. */
  readonly #tallies = new Map<string, UsageCounter>()
  /** Functions that stop the watches on volumes and contents, whose retention changes the usage. */
  readonly #unwatch: (() => void)[] = []
  #quota: ClusterQuota = {}
  #changed: () => void = () => undefined

  readonly #mixed: boolean

  /** @param mixed whether to exclude pods that run on the tenant's own nodes, see ../mixed-nodes.ts */
  constructor(range: Range, mixed = false) {
    this.#range = range
    this.#mixed = mixed
  }

  /** Registers a callback for possible changes of the quota or the usage. */
  onChange(run: () => void): void {
    this.#changed = run
  }

  get quota(): Amounts | undefined {
    return this.#tallies.size === 0 ? undefined : this.#quota.quota
  }

  get limits(): ClusterQuota['limits'] {
    return this.#quota.limits
  }

  /** Replaces the quota. */
  set(quota: ClusterQuota = {}): void {
    const { limits: _, ...before } = this.#quota
    const { limits: __, ...after } = quota
    this.#quota = quota
    if (equalJson(before, after)) return
    const open = new Map([...this.#tallies].map(([prefix, tally]) => [prefix, [...tally.inFlight]]))
    this.close()
    const names = Object.keys(quota.quota ?? {})
    const counted = names.flatMap((name) => countedBy(name) ?? []).filter(isApiResourceName)
    for (const { group, resource } of [...MEASURED, ...counted]) {
      const prefix = prefixOf(group, resource)
      const evaluator = createAdmissionEvaluator(quota, { group, resource }, this.#mixed)
      const own = names.filter((name) => evaluator?.covers(name) === true)
      if (evaluator === undefined || own.length === 0 || this.#tallies.has(prefix)) continue
      const inFlight = open.get(prefix) ?? []
      const onChange = () => this.#changed()
      this.#tallies.set(
        prefix,
        new UsageCounter({ range: this.#range, prefix, evaluator, names: own, inFlight, onChange }),
      )
      const kind = findRetainable(prefix)
      if (kind !== undefined)
        this.#unwatch.push(this.#range.watch(prefixOf(kind.group, kind.volumes), this.#range.revision, onChange))
    }
    this.#changed()
  }

  /** Returns a promise while existing objects are still being counted. A write must await it before it is checked. */
  counted({ resource }: Pick<AdmissionRequest, 'resource'>): Promise<void> | undefined {
    const own = this.#tallies.get(resource.prefix)
    const counting = own && [own, ...this.#listSharing(own)].flatMap(({ counted }) => counted ?? [])
    return counting === undefined || counting.length === 0 ? undefined : Promise.all(counting).then(() => undefined)
  }

  /** Returns the other counters that share a name with this one. Pods count in `secrets` and `configmaps` too. */
  #listSharing(tally: UsageCounter): UsageCounter[] {
    return [...this.#tallies.values()].filter(
      (other) => other !== tally && other.most.keys().some((name) => tally.most.has(name)),
    )
  }

  /** Returns the quota error message if the write must be rejected. */
  rejectionOf({ resource, subresource, object, old }: AdmissionRequest): string | undefined {
    const tally = this.#tallies.get(resource.prefix)
    if (tally?.evaluator.charges(subresource, object, old) !== true) return undefined
    const { evaluator } = tally
    // Retained volumes are costly to count, and most updates of claims leave the usage as it is.
    if (old !== undefined && findRetainable(resource.prefix) !== undefined)
      if (equalJson(formatAmounts(evaluator.usage(object, ANY_TIME)), formatAmounts(evaluator.usage(old, ANY_TIME))))
        return undefined
    const sharing = [tally, ...this.#listSharing(tally)]
    const judge = (sum: 'most' | 'exact'): string | undefined => {
      const used = addUsage(sharing.map((one) => one[sum]))
      const status = { hard: this.#quota.quota, used: formatAmounts(this.#withRetained(resource.prefix, used, object)) }
      const quota: KubeObject = { metadata: { name: CLUSTER_QUOTA_NAME }, status }
      const result = charge([quota], tally.evaluator, object, old, ANY_TIME)
      return 'rejected' in result ? result.rejected : undefined
    }
    return judge('most') && judge('exact')
  }

  #withRetained(prefix: string, used: Quantities, incoming?: KubeObject): Quantities {
    const kind = findRetainable(prefix)
    return kind === undefined ? used : addRetainedUsage(this.#range, kind, used, incoming)
  }

  /** Records a write that was admitted and starts in this tick. */
  enter({ resource, object, old, call }: AdmissionRequest): void {
    if (call.dryRun === true) return
    const { namespace = '', name = '' } = object.metadata
    this.#tallies.get(resource.prefix)?.enter(`${resource.prefix}${namespace}/${name}`, object, old)
  }

  /** The usage of each limited resource. */
  get used(): Amounts {
    return formatAmounts(addUsage([...this.#tallies].map(([prefix, { exact }]) => this.#withRetained(prefix, exact))))
  }

  /** Resolves with `used` once the existing objects have been counted. */
  async readUsage(): Promise<Amounts> {
    for (const { counted } of this.#tallies.values()) await counted
    return this.used
  }

  close(): void {
    for (const tally of this.#tallies.values()) tally.stop()
    this.#tallies.clear()
    for (const unwatch of this.#unwatch.splice(0)) unwatch()
  }
}

function addUsage(parts: readonly Quantities[]): Quantities {
  if (parts.length === 1) return parts[0]!
  const total = new Map<string, Quantity>()
  for (const part of parts)
    for (const [name, amount] of part)
      total.set(name, total.has(name) ? addQuantities(total.get(name)!, amount) : amount)
  return total
}
