/** Applies the limits of an API write to the objects of a fork or a backup, which pass no admission. */
import { claimProblems, podProblems } from '../../apiserver/admission/limit-ranger.ts'
import { AUTHENTICATION_CONFIGMAP } from '../../apiserver/aggregation/authentication-configmap.ts'
import { BOOTSTRAP_NAMESPACES, bootstrapEntries } from '../../apiserver/bootstrap/entries.ts'
import { QUOTA_VIEW_KEY, type ClusterQuota } from '../../apiserver/cluster-quota/contract.ts'
import { createAdmissionEvaluator } from '../../apiserver/cluster-quota/evaluator.ts'
import { addLateDefaults } from '../../apiserver/cluster-quota/late-defaults.ts'
import { ANY_TIME } from '../../apiserver/cluster-quota/usage-counter.ts'
import { exceedsJsonSize, MAX_DECODED_BYTES } from '../../machinery/codec/decoded-size.ts'
import { MAX_DEPTH, parseJson } from '../../machinery/codec/json.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { quantities, type Quantities } from '../../machinery/pod-resources.ts'
import { addQuantities, formatQuantity, type Quantity } from '../../machinery/quantity.ts'
import { UsageCounter } from '../../store/usage.ts'

/** The server adds fields to an object that is at the limit, such as those of a deletion. */
const MAX_OBJECT_BYTES = MAX_DECODED_BYTES + (64 << 10)
/** Managed fields repeat the nesting of an object a few levels deeper. */
const MAX_OBJECT_DEPTH = MAX_DEPTH + 16
const EMPTY_OBJECT: KubeObject = { metadata: {} }

/** The settings of the virtual cluster that gets the objects. Plain data. */
export interface ContentRules extends ClusterQuota {
  /** Whether pods on the tenant's own nodes are exempt. @default false */
  readonly mixed?: boolean
}

/** The objects exceed a limit. */
export class ContentError extends Error {
  /** The top-level field of the spec that sets the limit, if one does. */
  readonly field: string | undefined

  constructor(message: string, field?: string) {
    super(message)
    this.field = field
  }
}

/** Checks a JSON document before it is parsed. @throws ContentError */
export function checkObjectSize(subject: string, json: Buffer): void {
  const fail = (cause: string): never => {
    throw new ContentError(`${subject} ${cause}; delete the object or make it smaller`)
  }
  if (exceedsJsonSize(json, MAX_OBJECT_BYTES))
    fail(`exceeds the limit of ${MAX_DECODED_BYTES >> 20} MiB on the decoded size of an object`)
  if (isTooDeep(json)) fail(`exceeds the limit of ${MAX_DEPTH} levels of nesting`)
}

export const isOversized = (json: Buffer): boolean => exceedsJsonSize(json, MAX_OBJECT_BYTES) || isTooDeep(json)

function isTooDeep(json: Buffer): boolean {
  if (json.length <= 2 * MAX_OBJECT_DEPTH) return false
  for (let i = 0, depth = 0; i < json.length; i++) {
    const byte = json[i]
    if (byte === 0x22) i = findStringEnd(json, i)
    else if (byte === 0x5d || byte === 0x7d) depth--
    else if ((byte === 0x5b || byte === 0x7b) && ++depth > MAX_OBJECT_DEPTH) return true
  }
  return false
}

function findStringEnd(json: Buffer, start: number): number {
  for (let end = json.indexOf(0x22, start + 1); end >= 0; end = json.indexOf(0x22, end + 1)) {
    let backslashes = 0
    while (json[end - backslashes - 1] === 0x5c) backslashes++
    if (backslashes % 2 === 0) return end
  }
  return json.length
}

/** Every cluster has these objects, even under a quota of 0. */
function listBuiltInKeys(): string[] {
  return [
    ...bootstrapEntries().map(({ key }) => key),
    ...BOOTSTRAP_NAMESPACES.map((namespace) => `core/serviceaccounts/${namespace}/default`),
    ...BOOTSTRAP_NAMESPACES.map((namespace) => `core/configmaps/${namespace}/kube-root-ca.crt`),
    ...['core/services', 'core/endpoints', 'discovery.k8s.io/endpointslices'].map((one) => `${one}/default/kubernetes`),
    `core/configmaps/${AUTHENTICATION_CONFIGMAP.namespace}/${AUTHENTICATION_CONFIGMAP.name}`,
    QUOTA_VIEW_KEY,
  ]
}

/** Checks the entries of one keyspace, in any order. */
export class ContentCheck {
  readonly usage = new UsageCounter()
  readonly #rules: ContentRules
  readonly #hard: Quantities
  readonly #names: ReadonlySet<string>
  readonly #builtInKeys = new Set(listBuiltInKeys())
  readonly #used = new Map<string, Quantity>()

  constructor(rules: ContentRules) {
    this.#rules = rules
    this.#hard = quantities(rules.quota)
    this.#names = new Set(this.#hard.keys())
  }

  /** @param object the decoded `json`, if the caller has it @throws ContentError */
  add(key: string, json: Buffer, object?: KubeObject): void {
    checkObjectSize(key, json)
    this.usage.replace(key, undefined, json.length)
    const { quota, limits, mixed } = this.#rules
    if ((quota ?? limits) === undefined || this.#builtInKeys.has(key)) return
    const [group = '', resource = ''] = key.split('/', 2)
    const evaluator = createAdmissionEvaluator(this.#rules, { group: group === 'core' ? '' : group, resource }, mixed)
    if (evaluator === undefined) return
    object ??= evaluator.alike === true ? EMPTY_OBJECT : (parseJson(json.toString()) as KubeObject)
    // The syncer adds the same defaults when it creates the host pod.
    if (key.startsWith('core/pods/')) object = addLateDefaults(object, this.#rules)
    const usage = evaluator.usage(object, ANY_TIME)
    this.#count(usage)
    // A pod that has ended, or that runs on the tenant's own nodes, does not count in `pods`.
    const missing = usage.has('pods') ? evaluator.missing?.(this.#names, object) : undefined
    if (missing !== undefined)
      throw new ContentError(
        `under spec.isolation.quota, ${key} ${missing}; add defaults to spec.isolation.limits, or change the object or the quota`,
        'isolation',
      )
    const findProblems = usage.has('pods')
      ? podProblems
      : usage.has('persistentvolumeclaims')
        ? claimProblems
        : undefined
    const [problem] = findProblems?.(object, limits ?? []) ?? []
    if (problem !== undefined)
      throw new ContentError(
        `${key} violates spec.isolation.limits: ${problem}; change the object or the limits`,
        'isolation',
      )
  }

  /** Must be called after the last entry. @throws ContentError */
  finish(): void {
    const exceeded = [...this.#used]
      .filter(([name, used]) => used.nanos > this.#hard.get(name)!.nanos)
      .map(([name, used]) => `${name}: ${formatQuantity(used)} of ${formatQuantity(this.#hard.get(name)!)}`)
    if (exceeded.length > 0)
      throw new ContentError(
        `the objects exceed spec.isolation.quota (${exceeded.sort().join(', ')}); raise the quota, or choose another class`,
        'isolation',
      )
  }

  #count(usage: Quantities): void {
    for (const [name, amount] of usage) {
      // A negative amount in an edited backup must not offset others.
      if (!this.#hard.has(name) || amount.nanos <= 0n) continue
      const known = this.#used.get(name)
      this.#used.set(name, known ? addQuantities(known, amount) : amount)
    }
  }
}
