/** What the pods of one virtual cluster are kept behind, as its operator chose. Tenants may choose stronger, never weaker. */
import type { PodGuard } from '../../apiserver/admission/pod-guard.ts'
import type { Allowance } from '../../apiserver/allowance/contract.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { evaluate, violationText } from '../../machinery/podsecurity/evaluate.ts'
import { standardText, type Level, type Standard } from '../../machinery/podsecurity/policy.ts'
import type { Pod, PodSpec } from '../../machinery/types/generated/kinds.ts'
import { wasOnHost } from '../resources/pod/binding.ts'
import { refusal, undriven, unoffered } from '../resources/pod/validation.ts'
import type { Toleration } from '../resources/pod/tolerations.ts'
import type { NetworkWall } from './network-isolation.ts'
import { matches, type HostRules } from './host-rules.ts'

export interface Walls extends Pick<Allowance, 'quota' | 'limits'> {
  /** The Pod Security Standard that every pod keeps to. `privileged`: pods may have what is the node's. */
  readonly podSecurity: Level
  /** The host's runtime class of pods that name none. @default the host's own default */
  readonly runtimeClass?: string
  /** Runtime classes of the host that pods may name. @default those of the host's rules */
  readonly runtimeClasses?: readonly string[]
  /** Nodes of the host on which pods run. */
  readonly nodeSelector?: StringMap
  /** Taints of the host that keep others away from these nodes. */
  readonly tolerations?: readonly Toleration[]
  /** What is around the network of its pods. @default nothing */
  readonly networkPolicy?: NetworkWall
  /** Who leads connections of its pods to Services: rules of the host, or a program on each node. @default 'host' */
  readonly services?: 'host' | 'node'
  /** Image whose program holds pods until `node` has led them. */
  readonly gate?: string
}

export const defaultWalls: Walls = { podSecurity: 'baseline' }

/** The same rules with what is this virtual cluster's alone. */
export function rulesWithin(rules: HostRules, { runtimeClass, runtimeClasses }: Walls): HostRules {
  const classes = [...(runtimeClasses ?? rules.runtimeClasses), ...(runtimeClass === undefined ? [] : [runtimeClass])]
  return { ...rules, runtimeClasses: classes }
}

/** Puts a pod for the host behind the walls; what it asked for itself stays where it is no weaker. */
export function wallIn(spec: PodSpec, { runtimeClass, nodeSelector, tolerations = [] }: Walls): void {
  if (runtimeClass !== undefined) spec.runtimeClassName ??= runtimeClass
  if (nodeSelector !== undefined) spec.nodeSelector = { ...spec.nodeSelector, ...nodeSelector }
  if (tolerations.length > 0)
    spec.tolerations = [...(spec.tolerations ?? []), ...(tolerations as NonNullable<PodSpec['tolerations']>)]
}

/** Returns why a pod cannot be scheduled as written: its node selector contradicts that of the isolation settings. */
export function findSelectorConflict(pod: KubeObject, { nodeSelector }: Walls): string | undefined {
  const { spec } = pod as Pod
  if (nodeSelector === undefined || spec.nodeSelector === undefined) return undefined
  const key = Object.keys(nodeSelector).find(
    (one) => Object.hasOwn(spec.nodeSelector!, one) && spec.nodeSelector![one] !== nodeSelector[one],
  )
  if (key === undefined) return undefined
  return `spec.nodeSelector asks for ${key}=${spec.nodeSelector[key]}, but this virtual cluster is confined to nodes with ${key}=${nodeSelector[key]!}: remove that key from the selector`
}

/** The default profile of `kubectl debug` adds SYS_PTRACE, and its other profiles are named after the Pod Security Standards. */
function debugHint({ spec }: Pod, violations: string, level: Level): string {
  const isDebugging = (spec.ephemeralContainers?.length ?? 0) > 0 || violations.includes('SYS_PTRACE')
  return isDebugging ? `; with kubectl debug, add --profile=${level}` : ''
}

/** All that decides whether a pod may be on the host. Plain data. */
export interface PodRules extends Pick<Allowance, 'overheads'> {
  readonly walls: Walls
  readonly rules: HostRules
}

/** Has a virtual cluster's API server refuse at once what may never be, and warn of what keeps a pod waiting. */
export function guardOf({ walls, rules, overheads }: PodRules): PodGuard {
  const standard: Standard = { level: walls.podSecurity, minor: Infinity }
  const within = rulesWithin(rules, walls)
  const { quota, limits, runtimeClass } = walls
  const offered = Object.entries(overheads ?? {}).filter(([name]) => matches(within.runtimeClasses, name))
  return {
    allowance: {
      ...(quota !== undefined && { quota }),
      ...(limits !== undefined && { limits }),
      ...(runtimeClass !== undefined && { runtimeClass }),
      ...(overheads !== undefined && { overheads: Object.fromEntries(offered) }),
    },
    refusal(pod) {
      const violations = evaluate(standard, pod)
      // In the words that people and programs know.
      if (violations.length > 0) {
        const text = violationText(violations)
        return `violates PodSecurity ${JSON.stringify(standardText(standard))}: ${text}${debugHint(pod as Pod, text, standard.level)}`
      }
      const broken = refusal(pod, walls.podSecurity)
      if (broken !== undefined || wasOnHost(pod)) return broken
      return unoffered(pod, within) ?? findSelectorConflict(pod, walls)
    },
    warning: (pod) => undriven(pod, within),
  }
}
