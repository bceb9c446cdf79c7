/** The admission check with which a virtual cluster's API server rejects pods that the host would never run. */
import { checkLabelLimits } from '../../translate/key-limits.ts'
import type { PodGuard } from '../../../apiserver/admission/pod-guard.ts'
import type { ClusterQuota } from '../../../apiserver/cluster-quota/contract.ts'
import { evaluate, violationText } from '../../../machinery/podsecurity/evaluate.ts'
import { standardText, type Level, type Standard } from '../../../machinery/podsecurity/policy.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { wasOnHost } from './binding.ts'
import {
  checkContainerCount,
  checkPodSecurity,
  checkCsiDrivers,
  checkPodHostRules,
  checkIssuedSources,
} from './validation.ts'
import { matches, type HostRules } from '../../policy/host-rules.ts'
import { getEffectiveRules, findSelectorConflict, type IsolationPolicy } from '../../policy/isolation.ts'

/** The default profile of `kubectl debug` adds SYS_PTRACE, and its other profiles are named after the Pod Security Standards. */
function getDebugHint({ spec }: Pod, violations: string, level: Level): string {
  const isDebugging = (spec.ephemeralContainers?.length ?? 0) > 0 || violations.includes('SYS_PTRACE')
  return isDebugging ? `; with kubectl debug, add --profile=${level}` : ''
}

/**
 * Everything that decides whether a pod may run on the host. It is plain data, so it can be sent to another process.
 */
export interface PodRules extends Pick<ClusterQuota, 'overheads'> {
  readonly isolation: IsolationPolicy
  readonly rules: HostRules
}

export function buildClusterQuota({ isolation, rules, overheads }: PodRules): ClusterQuota {
  const { quota, limits, runtimeClass } = isolation
  const within = getEffectiveRules(rules, isolation)
  // The labels of the classes are unknown here, so with a selector every overhead is charged.
  const names = within.classSelectors.runtimeClasses === undefined ? within.runtimeClasses : ['*']
  const offered = Object.entries(overheads ?? {}).filter(([name]) => matches(names, name))
  return {
    ...(quota !== undefined && { quota }),
    ...(limits !== undefined && { limits }),
    ...(runtimeClass !== undefined && { runtimeClass }),
    ...(overheads !== undefined && { overheads: Object.fromEntries(offered) }),
  }
}

/**
 * Creates the admission check for a virtual cluster's API server. It rejects pods that can never run, and warns about
 * pods that will stay Pending.
 */
export function createPodGuard(podRules: PodRules): PodGuard {
  const { isolation, rules } = podRules
  const standard: Standard = { level: isolation.podSecurity, minor: Infinity }
  const within = getEffectiveRules(rules, isolation)
  return {
    quota: buildClusterQuota(podRules),
    findRejection(object) {
      const pod = object as Pod
      const violations = evaluate(standard, pod)
      // Use the wording of upstream Pod Security admission, which users and tools recognise.
      if (violations.length > 0) {
        const text = violationText(violations)
        return `violates PodSecurity ${JSON.stringify(standardText(standard))}: ${text}${getDebugHint(pod, text, standard.level)}`
      }
      const broken = checkPodSecurity(pod, isolation.podSecurity)
      if (broken !== undefined || wasOnHost(pod)) return broken
      return (
        checkContainerCount(pod) ??
        checkIssuedSources(pod) ??
        checkLabelLimits(pod) ??
        checkPodHostRules(pod, within) ??
        findSelectorConflict(pod, isolation)
      )
    },
    // After a resume or a fork, the host pod could lack the labels by which Services and NetworkPolicies select it.
    findUpdateRejection: (pod, old) => (checkLabelLimits(old) === undefined ? checkLabelLimits(pod) : undefined),
    warning: (pod) => checkCsiDrivers(pod as Pod, within),
  }
}
