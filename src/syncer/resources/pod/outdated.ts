/** Tracks running pods that the current rules would reject. Tightening the rules never stops a pod. */
import { claimProblems, podProblems } from '../../../apiserver/admission/limit-ranger.ts'
import { getNamespacedName } from '../../../machinery/object.ts'
import type { PersistentVolumeClaim, Pod } from '../../../machinery/types/generated/kinds.ts'
import { checkPodSecurity, checkCsiDrivers, checkPodHostRules } from './validation.ts'
import { matches, type HostRules } from '../../policy/host-rules.ts'
import type { IsolationPolicy } from '../../policy/isolation.ts'

export class OutdatedPods {
  readonly #keys = new Set<string>()

  get size(): number {
    return this.#keys.size
  }

  /** Checks a pod and its host pod. Returns a warning only when the pod newly becomes outdated. */
  check(pod: Pod, host: Pod, isolation: IsolationPolicy, rules: HostRules): string | undefined {
    const key = getNamespacedName(pod)
    const why = findOutdatedReason(pod, host, isolation, rules)
    if (why === undefined) this.#keys.delete(key)
    if (why === undefined || this.#keys.has(key)) return undefined
    this.#keys.add(key)
    return `the pod keeps running, but would be rejected today: ${why}`
  }

  forget(pod: Pod): void {
    this.#keys.delete(getNamespacedName(pod))
  }
}

/** Returns a warning about an existing claim that the limits would reject today. */
export function checkClaimLimits(claim: PersistentVolumeClaim, { limits }: IsolationPolicy): string | undefined {
  const exceeded = limits === undefined ? [] : claimProblems(claim, limits)
  if (exceeded.length === 0) return undefined
  return `the claim stays, but would be rejected today: spec.isolation.limits: ${exceeded.join('; ')}`
}

/** Returns how a pod exceeds the limits of the isolation settings. */
export function checkPodLimits(pod: Pod, { limits }: IsolationPolicy): string | undefined {
  const exceeded = limits === undefined ? [] : podProblems(pod, limits)
  return exceeded.length === 0 ? undefined : `spec.isolation.limits: ${exceeded.join('; ')}`
}

function findOutdatedReason(pod: Pod, host: Pod, isolation: IsolationPolicy, rules: HostRules): string | undefined {
  if (host.status?.phase === 'Succeeded' || host.status?.phase === 'Failed') return undefined
  const why =
    checkPodSecurity(pod, isolation.podSecurity) ??
    checkPodHostRules(pod, rules) ??
    checkCsiDrivers(pod, rules) ??
    checkPodLimits(pod, isolation)
  if (why !== undefined) return why
  const { runtimeClassName, nodeSelector = {} } = host.spec
  const namesClass = pod.spec.runtimeClassName !== undefined && runtimeClassName !== undefined
  if (
    namesClass &&
    rules.classSelectors.runtimeClasses === undefined &&
    !matches(rules.runtimeClasses, runtimeClassName)
  )
    return `its runtime class on the host is ${runtimeClassName}, which the host administrator does not allow`
  if (isolation.runtimeClass !== undefined && runtimeClassName === undefined)
    return `its containers do not use the runtime class ${isolation.runtimeClass}`
  const [missing] = Object.entries(isolation.nodeSelector ?? {}).filter(([key, value]) => nodeSelector[key] !== value)
  return missing && `it is not restricted to nodes with the label ${missing.join('=')}`
}
