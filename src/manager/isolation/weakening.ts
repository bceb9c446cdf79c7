/** Compares two sets of resolved isolation settings and host rules. Pure. A change without an order counts as weaker. */
import { equalJson } from '../../machinery/equality.ts'
import { matchGlob } from '../../machinery/glob.ts'
import { contains } from '../../machinery/ip.ts'
import { digestJson } from '../../machinery/json-digest.ts'
import { compareQuantities, parseQuantity } from '../../machinery/quantity.ts'
import type { ClassRule } from '../../syncer/policy/class-selectors.ts'
import { defaultRules, matches, type HostRules } from '../../syncer/policy/host-rules.ts'
import { getEffectiveRules, type IsolationPolicy } from '../../syncer/policy/isolation.ts'
import type { NetworkIsolation } from '../../syncer/policy/network-isolation.ts'

/** What confines a tenant on the host. */
export interface Confinement {
  /** Absent for a cluster whose pods run on its own nodes. */
  readonly isolation?: IsolationPolicy | undefined
  /** @default `defaultRules`, rule by rule */
  readonly rules?: Partial<HostRules> | undefined
  /** @default 'shared' */
  readonly worker?: string | undefined
}

export interface Weakening {
  /** A path below `spec`, such as `isolation.quota.pods`. */
  readonly field: string
  readonly from: unknown
  readonly to: unknown
}

/** The earlier settings can come from a file. Further patterns cover only the entries that equal them. */
const MAX_PATTERNS = 1000
const MAX_VALUE_LENGTH = 80
const LEVELS: readonly string[] = ['privileged', 'baseline', 'restricted']

/** Whether each entry is in `list`, or is covered by one of its patterns. */
function includesAll<T>(
  list: readonly T[] = [],
  entries: readonly T[] = [],
  covers: (pattern: T, entry: T) => boolean = () => false,
): boolean {
  const toKey = (entry: T): string => (typeof entry === 'string' ? entry : digestJson([entry]))
  const keys = new Set(list.map(toKey))
  const patterns = list.slice(0, MAX_PATTERNS)
  return entries.every((entry) => keys.has(toKey(entry)) || patterns.some((pattern) => covers(pattern, entry)))
}

const hasOtherEntry = (map: object, others: object): boolean =>
  !includesAll(Object.entries(others), Object.entries(map))

type IsWeaker<T> = (from: T, to: T) => boolean

const allowsMore = <T>(from: readonly T[], to: readonly T[]): boolean => !includesAll(from, to)
const reservesLess = <T>(from: readonly T[], to: readonly T[]): boolean => !includesAll(to, from)
const matchesMore: IsWeaker<readonly string[]> = (from, to) => !includesAll(from, to, matchGlob)
const matchesMoreKeys: IsWeaker<readonly string[]> = (from, to) =>
  !includesAll(from, to, (pattern, key) => matches([pattern], key))
const containsMore: IsWeaker<readonly string[]> = (from, to) => !includesAll(from, to, contains)
const isSetDifferently: IsWeaker<unknown> = (from, to) => to !== undefined && !equalJson(from, to)
const isNeverWeaker = (): boolean => false

/** The type makes a new rule fail to compile until it has an order. */
const RULE_ORDERS: { readonly [Rule in keyof Required<HostRules>]: IsWeaker<HostRules[Rule]> } = {
  // In these two rules, `*` does not match every value.
  annotations: allowsMore,
  externalNames: allowsMore,
  reservedLabels: reservesLess,
  reservedTaints: reservesLess,
  runtimeClasses: allowsMore,
  nodeLabels: matchesMoreKeys,
  schedulers: allowsMore,
  csiDrivers: allowsMore,
  volumes: allowsMore,
  endpoints: containsMore,
  addresses: containsMore,
  hostNames: (from, to) => !from.includes('*') && allowsMore(from, to),
  gateways: matchesMoreKeys,
  ingressClasses: matchesMore,
  gatewayClasses: matchesMore,
  storageClasses: matchesMore,
  volumeAttributesClasses: matchesMore,
  volumeSnapshotClasses: matchesMore,
  deviceClasses: matchesMore,
  priorityClasses: matchesMore,
  kubeconfigNamespaces: matchesMore,
  classSelectors: (from, to) => hasOtherEntry(to, from),
  preemption: (from, to) => to && !from,
  daemonSets: (from, to) => to && !from,
  exclusiveHosts: (from, to) => from && !to,
  patches: (from, to) => !equalJson(from, to),
  namespaceLabels: hasOtherEntry,
  namespaceAnnotations: hasOtherEntry,
  customResources: (from, to) => hasOtherEntry(to, from),
  fromHost: allowsMore,
  hostServices: allowsMore,
  publishedServices: allowsMore,
  serviceAccount: isSetDifferently,
  workloadIdentity: isSetDifferently,
  clusterDomain: isNeverWeaker,
  imageMirrors: isNeverWeaker,
}

/** Lists the settings in which `after` allows a tenant something that `before` does not. */
export function findWeakenings(before: Confinement, after: Confinement): Weakening[] {
  const isolation = before.isolation && after.isolation ? compareIsolation(before.isolation, after.isolation) : []
  const worker = check('worker', before.worker, after.worker ?? 'shared', (a, b) => a === 'dedicated' && b !== a)
  return [...isolation, ...compareRules(before, after), ...worker]
}

/** Returns a text such as `isolation.quota.pods (50 -> none)`. */
export function describeWeakening({ field, from, to }: Weakening): string {
  const format = (value: unknown): string => {
    const text = value === undefined ? 'none' : typeof value === 'string' ? value : JSON.stringify(value)
    return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text
  }
  return `${field} (${format(from)} -> ${format(to)})`
}

const check = <T>(field: string, from: T, to: T, isWeaker: IsWeaker<T>): Weakening[] =>
  isWeaker(from, to) ? [{ field, from, to }] : []

function compareRules(before: Confinement, after: Confinement): Weakening[] {
  const [from, to] = [resolveRules(before), resolveRules(after)]
  // A selector narrows a rule that has offered every class.
  const selectors = Object.entries(to.classSelectors).filter(([rule]) => !from[rule as ClassRule].includes('*'))
  // The class of a sandbox, which every pod gets, is no additional choice.
  const runtimeClasses = to.runtimeClasses.filter((name) => name !== after.isolation?.runtimeClass)
  const granted: HostRules = { ...to, runtimeClasses, classSelectors: Object.fromEntries(selectors) }
  return (Object.keys(RULE_ORDERS) as (keyof HostRules)[]).flatMap((rule) => {
    const isOfIsolation = rule === 'runtimeClasses' && after.isolation?.runtimeClasses !== undefined
    const field = `${isOfIsolation ? 'isolation' : 'rules'}.${rule}`
    return check<unknown>(field, from[rule], granted[rule], RULE_ORDERS[rule] as IsWeaker<unknown>)
  })
}

/** A selector replaces the pattern `*` of its rule. */
function resolveRules({ isolation, rules }: Confinement): HostRules {
  const given = { ...defaultRules, ...rules }
  const all = isolation === undefined ? given : getEffectiveRules(given, isolation)
  const selected = (Object.keys(all.classSelectors) as ClassRule[]).map((rule) => [
    rule,
    all[rule].filter((pattern) => pattern !== '*'),
  ])
  return { ...all, ...Object.fromEntries(selected) }
}

function compareIsolation(from: IsolationPolicy, to: IsolationPolicy): Weakening[] {
  return [
    ...check('podSecurity', from.podSecurity, to.podSecurity, (a, b) => LEVELS.indexOf(b) < LEVELS.indexOf(a)),
    ...check('runtimeClass', from.runtimeClass, to.runtimeClass, (a, b) => a !== undefined && a !== b),
    ...check('nodeSelector', from.nodeSelector, to.nodeSelector, (a = {}, b = {}) => hasOtherEntry(a, b)),
    ...check('tolerations', from.tolerations, to.tolerations, (a, b) => !includesAll(a, b)),
    ...compareNetwork(from.networkPolicy, to.networkPolicy),
    ...Object.entries(from.quota ?? {}).flatMap(([name, amount]) =>
      check(`quota.${name}`, amount, to.quota?.[name], (a, b) => !isAtMost(b, a)),
    ),
    ...check('limits', from.limits, to.limits, hasWiderLimits),
  ].map((one) => ({ ...one, field: `isolation.${one.field}` }))
}

function compareNetwork(from: NetworkIsolation | undefined, to: NetworkIsolation | undefined): Weakening[] {
  if (from === undefined) return []
  if (to === undefined) return [{ field: 'networkPolicy', from: 'enabled', to: 'disabled' }]
  return [
    ...check('networkPolicy.ingress', from.ingress, to.ingress, (a, b) => !includesAll(a, b)),
    ...check('networkPolicy.egress', from.egress, to.egress, (a, b) => !includesAll(a, b)),
    ...check('networkPolicy.publicEgress', from.publicEgress, to.publicEgress, (a = {}, b = {}) => {
      if (b.enabled === false) return false
      const isWider = a.cidr !== undefined && !contains(a.cidr, b.cidr ?? '')
      return a.enabled === false || isWider || reservesLess(a.except ?? ['private'], b.except ?? ['private'])
    }),
  ]
}

/** `default` and `defaultRequest` bound nothing: a pod may name any amounts between `min` and `max`. */
function hasWiderLimits(from: IsolationPolicy['limits'] = [], to: IsolationPolicy['limits'] = []): boolean {
  return from.some((limit) =>
    (['min', 'max', 'maxLimitRequestRatio'] as const).some((bound) =>
      Object.entries(limit[bound] ?? {}).some(([name, amount]) => {
        const others = to.filter(({ type }) => type === limit.type).map((other) => other[bound]?.[name])
        return !others.some((other) => (bound === 'min' ? isAtMost(amount, other) : isAtMost(other, amount)))
      }),
    ),
  )
}

/** False if either amount is missing or invalid. */
function isAtMost(amount: string | undefined, bound: string | undefined): boolean {
  const [a, b] = [amount, bound].map((text) => (text === undefined ? undefined : parseQuantity(text)))
  return a !== undefined && b !== undefined && compareQuantities(a, b) <= 0
}
