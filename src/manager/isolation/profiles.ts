/**
 * Resolves `spec.isolation`, a profile with overrides, into an isolation policy.
 *
 * The virtual cluster's API server rejects pods that violate the policy, with Pod Security's messages
 * (`admission/pod-guard.ts`). The syncer checks each pod again before creating it on the host, and applies the policy's
 * placement whatever the tenant specified (`syncer/policy/isolation.ts`).
 */
import type { FieldError } from '../../machinery/field.ts'
import { labels as validateLabels } from '../../machinery/kinds/labels.ts'
import { networkPolicyRules } from '../../machinery/kinds/networking/policy.ts'
import { tolerations as validateTolerations } from '../../machinery/kinds/pod/placement.ts'
import type { Level } from '../../machinery/podsecurity/policy.ts'
import type { NetworkIsolation } from '../../syncer/policy/network-isolation.ts'
import type { IsolationPolicy, Toleration } from '../../syncer/policy/isolation.ts'
import { validateQuotaAndLimits } from './quota.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { InvalidFieldError } from '../api/errors.ts'

export type Isolation = NonNullable<VirtualClusterSpec['isolation']>
export type Profile = NonNullable<Isolation['profile']>

/** The host administrator's defaults for fields that `spec.isolation` does not set. */
export interface IsolationDefaults extends Pick<IsolationPolicy, 'quota' | 'limits' | 'networkPolicy'> {
  /** @default 'shared' */
  readonly profile?: Profile
  /** See `defaultPodSecurity`. @default that of the profile */
  readonly podSecurity?: Level
  /** The RuntimeClass of the profile `sandboxed`. @default none; each VirtualCluster must name one */
  readonly sandbox?: string
  /** The image of the node agent, on hosts that run it. @default none; only the host routes Service traffic */
  readonly gate?: string
}

/** The key of the label and of the taint on nodes that are dedicated to one virtual cluster. */
const DEDICATED_NODE_KEY = 'tenantry.dev/virtual-cluster'
const MAX_LABEL_VALUE_LENGTH = 63

const NO_NODE_AGENT_MESSAGE =
  'services is node, but the node agent is not installed: install Tenantry with nodeServices.enabled'

/** The isolation settings are invalid or incomplete. */
export class IsolationError extends InvalidFieldError {}

/** @throws IsolationError */
export function resolveIsolation(
  isolation: Isolation = {},
  owner: Owner,
  defaults: IsolationDefaults = {},
): IsolationPolicy {
  const { profile = defaults.profile ?? 'shared', quota = defaults.quota, limits = defaults.limits, ...own } = isolation
  const podSecurity = defaultPodSecurity(profile, defaults)
  const given = { ...(podSecurity && { podSecurity }), networkPolicy: defaults.networkPolicy, ...own }
  const { networkPolicy, ...policy } = { ...PROFILES[profile](owner, own, defaults), ...omitNullish(given) }
  try {
    const network = networkPolicy && validateNetworkPolicy(networkPolicy)
    validatePlacement(policy)
    if (policy.services === 'node' && defaults.gate === undefined) throw new Error(NO_NODE_AGENT_MESSAGE)
    return {
      ...policy,
      ...(network && { networkPolicy: network }),
      ...(policy.services === 'node' && { gate: defaults.gate! }),
      ...validateQuotaAndLimits({ ...(quota && { quota }), ...(limits && { limits }) }),
    }
  } catch (error) {
    throw new IsolationError('isolation', (field) => `${field}.${(error as Error).message}`)
  }
}

/**
 * The default level replaces that of the default profile. It can only tighten another profile, and leaves `trusted`
 * privileged. escalation/expressions.ts resolves the level in the same way.
 */
function defaultPodSecurity(profile: Profile, defaults: IsolationDefaults): Level | undefined {
  if (profile === (defaults.profile ?? 'shared')) return defaults.podSecurity
  return profile !== 'trusted' && defaults.podSecurity === 'restricted' ? 'restricted' : undefined
}

/** Drops null and undefined fields, so that they do not override the profile. */
function omitNullish<T extends object>(object: T): T {
  return Object.fromEntries(Object.entries(object).filter(([, value]) => value !== undefined && value !== null)) as T
}

/** Returns undefined if network isolation is disabled. @throws Error that names the invalid field */
function validateNetworkPolicy(network: NetworkIsolation): NetworkIsolation | undefined {
  const { publicEgress: { cidr = '0.0.0.0/0', except = [] } = {}, ingress = [], egress = [] } = network
  const range = [{ to: [{ ipBlock: { cidr, except } }] }]
  for (const [path, rules] of [
    ['publicEgress', { egress: range }],
    ['ingress', { ingress }],
    ['egress', { egress }],
  ] as const) {
    const errors = networkPolicyRules.validate!({ metadata: {}, spec: { podSelector: {}, ...rules } })
    for (const { field, message } of errors) {
      const at = field.replace('spec.egress[0].to[0].ipBlock', path).replace(/^spec\./, '')
      throw new Error(`networkPolicy.${at}: ${message}`)
    }
  }
  return network.enabled === false ? undefined : { enabled: true, ...network }
}

/** The host would reject every pod. @throws Error that names the first invalid field */
function validatePlacement({
  nodeSelector = {},
  tolerations = [],
}: Pick<IsolationPolicy, 'nodeSelector' | 'tolerations'>): void {
  const errors: FieldError[] = []
  validateLabels(nodeSelector, 'nodeSelector', errors)
  for (const [i, toleration] of tolerations.entries()) validateTolerationShape(toleration, `tolerations[${i}]`)
  // The feature gates of the host decide whether it accepts a comparison.
  const known = tolerations.map((one) =>
    one.operator === 'Lt' || one.operator === 'Gt' ? { ...one, operator: 'Exists', value: '' } : one,
  )
  validateTolerations(known, 'tolerations', errors)
  const [first] = errors
  if (first !== undefined) throw new Error(`${first.field}: ${first.message}`)
}

/** The CRD has no schema for a toleration. Without its misspelt field, a toleration would match more taints. */
function validateTolerationShape({ tolerationSeconds, ...texts }: Toleration, path: string): void {
  const seconds: unknown = tolerationSeconds ?? 0
  if (!Number.isInteger(seconds) && typeof seconds !== 'bigint')
    throw new Error(`${path}.tolerationSeconds must be an integer without quotes`)
  for (const [field, value] of Object.entries<unknown>(texts)) {
    if (!['key', 'operator', 'value', 'effect'].includes(field))
      throw new Error(`${path}.${field} is unknown; the fields are key, operator, value, effect and tolerationSeconds`)
    if (typeof (value ?? '') !== 'string') throw new Error(`${path}.${field} must be a string; put it in quotes`)
  }
}

const LEVELS: readonly Level[] = ['privileged', 'baseline', 'restricted']

/** Validates the value of `--isolation`. @throws Error for anything but a profile or {profile, podSecurity, quota, limits, networkPolicy} */
export function validateIsolationDefaults(given: unknown): IsolationDefaults {
  const { profile, podSecurity, quota, limits, networkPolicy, ...others } = (
    typeof given === 'object' ? (given ?? {}) : { profile: given }
  ) as Isolation
  const [unknown] = Object.keys(others)
  if (unknown !== undefined)
    throw new Error(`unknown field "${unknown}": the fields are profile, podSecurity, quota, limits, networkPolicy`)
  if (podSecurity !== undefined && !LEVELS.includes(podSecurity))
    throw new Error(`podSecurity is ${JSON.stringify(podSecurity)}; it must be one of ${LEVELS.join(', ')}`)
  if (profile !== undefined && !PROFILE_NAMES.includes(profile))
    throw new Error(`unknown profile "${String(profile)}": it must be one of ${PROFILE_NAMES.join(', ')}`)
  if (networkPolicy !== undefined) validateNetworkPolicy(networkPolicy)
  return {
    ...(profile && { profile }),
    ...(podSecurity && { podSecurity }),
    ...(networkPolicy && { networkPolicy }),
    ...validateQuotaAndLimits({ ...(quota && { quota }), ...(limits && { limits }) }),
  }
}

const PROFILES: Readonly<
  Record<Profile, (owner: Owner, own: Isolation, defaults: IsolationDefaults) => IsolationPolicy>
> = {
  shared: () => ({ podSecurity: 'baseline' }),
  sandboxed(_, own, { sandbox }) {
    const runtimeClass = own.runtimeClass ?? sandbox
    if (runtimeClass === undefined)
      throw new IsolationError(
        'isolation',
        (field) =>
          `${field}: the profile sandboxed needs a runtimeClass, or a manager that was started with --sandbox-class`,
      )
    return { podSecurity: 'baseline', runtimeClass, runtimeClasses: [runtimeClass], networkPolicy: {} }
  },
  dedicated({ namespace, name }, own) {
    const value = `${namespace}.${name}`
    if (own.nodeSelector === undefined && value.length > MAX_LABEL_VALUE_LENGTH)
      throw new IsolationError(
        'isolation',
        (field) =>
          `${field}: ${value} is too long for a node label value; select the dedicated nodes with spec.isolation.nodeSelector`,
      )
    return {
      podSecurity: 'baseline',
      nodeSelector: { [DEDICATED_NODE_KEY]: value },
      tolerations: [{ key: DEDICATED_NODE_KEY, operator: 'Equal', value }],
      networkPolicy: {},
    }
  },
  trusted: () => ({ podSecurity: 'privileged' }),
}

export const PROFILE_NAMES: readonly string[] = Object.keys(PROFILES)
