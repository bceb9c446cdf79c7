/** The flags by which a manager confines all its tenants, and their order. Pure. */
import { SENSITIVE_RANGES, type EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import { contains } from '../../machinery/ip.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import { PROFILE_NAMES, resolveIsolation, type IsolationDefaults, type Profile } from './profiles.ts'
import { findWeakenings, type Weakening } from './weakening.ts'

/** JSON data that the host and the store keep, so a field is never renamed. */
export interface ManagerSettings {
  readonly isolation: IsolationDefaults
  readonly rules: Partial<HostRules>
  readonly egress: EgressOptions
  readonly podCidrs?: readonly string[] | undefined
  readonly storeLimitBytes: number
  readonly escalationPolicy: boolean
  /** Absent if the manager serves all namespaces. */
  readonly namespaces?: readonly string[] | undefined
}

const ANY_CLUSTER = { namespace: 'NAMESPACE', name: 'NAME' }

/** Lists the settings in which `to` allows tenants something that `from` does not. */
export function findWeakerSettings(from: ManagerSettings, to: ManagerSettings): Weakening[] {
  const [before, after] = [from.egress, to.egress].map((egress) => ({
    allowed: egress.allowed ?? [],
    denied: egress.denied ?? SENSITIVE_RANGES,
    isLocal: egress.outside === false,
  }))
  const listUncovered = (ranges: readonly string[], by: readonly string[]): string[] =>
    ranges.filter((range) => !by.some((outer) => contains(outer, range)))
  const noLongerDenied = listUncovered(before!.denied, after!.denied)
  const noLongerOfPods = listUncovered(from.podCidrs ?? [], to.podCidrs ?? [])
  const check = (isWeaker: boolean, field: string, was: unknown, is: unknown): Weakening[] =>
    isWeaker ? [{ field, from: was, to: is }] : []
  const [sandbox, served] = [from.isolation.sandbox, from.namespaces]
  return [
    ...compareDefaults(from, to),
    ...check(
      sandbox !== undefined && sandbox !== to.isolation.sandbox,
      '--sandbox-class',
      sandbox,
      to.isolation.sandbox,
    ),
    ...check(noLongerDenied.length > 0, '--deny-calls', noLongerDenied, undefined),
    ...check(
      listUncovered(after!.allowed, before!.allowed).length > 0,
      '--allow-calls',
      before!.allowed,
      after!.allowed,
    ),
    ...check(before!.isLocal && !after!.isLocal, '--local-calls', true, false),
    ...check(noLongerOfPods.length > 0, '--pod-cidr', noLongerOfPods, undefined),
    ...check(to.storeLimitBytes > from.storeLimitBytes, '--store-limit', from.storeLimitBytes, to.storeLimitBytes),
    ...check(from.escalationPolicy && !to.escalationPolicy, '--no-escalation-policy', false, true),
    ...check(
      served !== undefined && to.namespaces?.every((name) => served.includes(name)) !== true,
      '--namespace',
      served,
      to.namespaces ?? 'all',
    ),
  ]
}

/** A virtual cluster that names a profile still takes other fields from the defaults, so each profile is compared. */
function compareDefaults(from: ManagerSettings, to: ManagerSettings): Weakening[] {
  // Without --sandbox-class, a sandboxed cluster names its own class.
  const own = from.isolation.sandbox === undefined || to.isolation.sandbox === undefined ? { runtimeClass: 'own' } : {}
  const found = [undefined, ...(PROFILE_NAMES as readonly Profile[])].flatMap((profile) => {
    const resolve = ({ isolation, rules }: ManagerSettings) => ({
      isolation: resolveIsolation({ ...own, ...(profile && { profile }) }, ANY_CLUSTER, isolation),
      rules,
    })
    return findWeakenings(resolve(from), resolve(to))
  })
  // The only default toleration is for the nodes to which the profile `dedicated` confines a tenant.
  return found.filter(
    ({ field }, index) => field !== 'isolation.tolerations' && found.findIndex((one) => one.field === field) === index,
  )
}
