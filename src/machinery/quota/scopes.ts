/** ResourceQuota scopes, which select the objects that a quota applies to. Pure. */
import { qosClass } from '../kinds/pod/qos.ts'
import type { KubeObject } from '../object.ts'
import { chargeWork, type Cost } from '../work-budget.ts'
import { MAX_DECODED_BYTES, measureSize } from '../codec/decoded-size.ts'

const SCOPES: Cost = { cause: 'matching the scopes of the quota', fix: 'use fewer scopes and values' }

export interface Scope {
  readonly scopeName: string
  readonly operator: string
  readonly values?: readonly string[]
}

/** Both forms in which a quota has scopes. */
export function scopesOf(quota: KubeObject): Scope[] {
  const { scopes = [], scopeSelector } = quota['spec'] ?? {}
  const plain = (scopes as string[]).map((scopeName): Scope => ({ scopeName, operator: 'Exists' }))
  return [...plain, ...((scopeSelector?.matchExpressions ?? []) as Scope[])]
}

export function podFits(scope: Scope, pod: KubeObject): boolean {
  const spec = pod['spec'] ?? {}
  chargeWork(estimateScopeSteps(scope, spec), SCOPES)
  switch (scope.scopeName) {
    case 'Terminating':
      return (spec.activeDeadlineSeconds ?? -1) >= 0
    case 'NotTerminating':
      return (spec.activeDeadlineSeconds ?? -1) < 0
    case 'BestEffort':
      return qosClass(spec) === 'BestEffort'
    case 'NotBestEffort':
      return qosClass(spec) !== 'BestEffort'
    case 'PriorityClass':
      return named(scope, spec.priorityClassName ? [String(spec.priorityClassName)] : [])
    case 'CrossNamespacePodAffinity':
      return reachesOtherNamespaces(spec.affinity)
    default:
      return false
  }
}

/** A scope may read every container or every affinity term. */
function estimateScopeSteps({ scopeName }: Scope, spec: KubeObject['spec']): number {
  if (scopeName === 'CrossNamespacePodAffinity') return measureSize(spec.affinity, MAX_DECODED_BYTES) / 8
  if (!scopeName.endsWith('BestEffort')) return 5
  const holders = [spec, ...(spec.containers ?? []), ...(spec.initContainers ?? [])] as { resources?: object }[]
  return holders.reduce((steps, { resources }) => steps + measureSize(resources, MAX_DECODED_BYTES) / 2, 0)
}

export function claimFits(scope: Scope, claim: KubeObject): boolean {
  if (scope.scopeName !== 'VolumeAttributesClass') return false
  const { currentVolumeAttributesClassName, modifyVolumeStatus } = claim['status'] ?? {}
  const names = [
    claim['spec']?.volumeAttributesClassName,
    currentVolumeAttributesClassName,
    modifyVolumeStatus?.targetVolumeAttributesClassName,
  ]
  return named(scope, [...new Set(names.filter(Boolean) as string[])])
}

/** The legacy annotation takes precedence over the field. */
export function claimClass(claim: KubeObject): string {
  const annotations = claim.metadata.annotations ?? {}
  const old = 'volume.beta.kubernetes.io/storage-class'
  if (Object.hasOwn(annotations, old)) return annotations[old]!
  return (claim['spec']?.storageClassName as string | undefined) ?? ''
}

function named({ operator, values = [] }: Scope, names: readonly string[]): boolean {
  chargeWork(10 + values.length / 4, SCOPES)
  switch (operator) {
    case 'Exists':
      return names.length > 0
    case 'DoesNotExist':
      return names.length === 0
    case 'In':
      return names.some((name) => values.includes(name))
    case 'NotIn':
      return names.length === 0 || names.some((name) => !values.includes(name))
    default:
      return false
  }
}

interface Term {
  namespaces?: readonly string[]
  namespaceSelector?: object | null
}

function reachesOtherNamespaces(affinity: KubeObject['spec']): boolean {
  const crosses = ({ namespaces = [], namespaceSelector }: Term): boolean =>
    namespaces.length > 0 || (namespaceSelector !== undefined && namespaceSelector !== null)
  return [affinity?.podAffinity, affinity?.podAntiAffinity].some((one) => {
    const required = (one?.requiredDuringSchedulingIgnoredDuringExecution ?? []) as Term[]
    const preferred = (one?.preferredDuringSchedulingIgnoredDuringExecution ?? []) as { podAffinityTerm: Term }[]
    return required.some(crosses) || preferred.some(({ podAffinityTerm }) => crosses(podAffinityTerm))
  })
}
