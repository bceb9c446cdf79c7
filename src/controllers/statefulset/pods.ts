/** Names, builds and enumerates the pods of a StatefulSet. Pure. */
import { REVISION_HASH } from '../history.ts'
import { controllerReference, label } from '../meta.ts'
import type { Pod, PodSpec, PodTemplate } from '../objects.ts'
import { isAvailable } from '../pods.ts'
import type { Claim, StatefulSet } from './objects.ts'
import { chargeWork, type Cost, limitBatch } from '../../machinery/work-budget.ts'

const CLAIMS: Cost = { cause: 'checking the claims of its pods', fix: 'use fewer spec.volumeClaimTemplates' }

export const POD_NAME = 'statefulset.kubernetes.io/pod-name'
const POD_INDEX = 'apps.kubernetes.io/pod-index'

/** Maximum missing pods that one reconcile considers. */
const BURST = 500

/** Volumes pass through untouched. */
interface SpecWithVolumes extends PodSpec {
  volumes?: { name: string; persistentVolumeClaim?: { claimName: string } }[]
}

/** The ordinal in the pod's name; undefined if the name does not belong to the StatefulSet. */
export function ordinalOf(pod: Pod, set: StatefulSet): number | undefined {
  const prefix = `${set.metadata.name!}-`
  const name = pod.metadata.name!
  const number = name.slice(prefix.length)
  return name.startsWith(prefix) && /^[0-9]{1,10}$/.test(number) ? Number(number) : undefined
}

export function replicasOf(set: StatefulSet): number {
  return set.spec.replicas ?? 1
}

export function startOf(set: StatefulSet): number {
  return set.spec.ordinals?.start ?? 0
}

export function isWanted(ordinal: number, set: StatefulSet): boolean {
  return ordinal >= startOf(set) && ordinal < startOf(set) + replicasOf(set)
}

export function isParallel(set: StatefulSet): boolean {
  return set.spec.podManagementPolicy === 'Parallel'
}

/** A placeholder for a pod that does not exist on the server yet has no phase. */
export function isCreated(pod: Pod): boolean {
  return (pod.status?.phase ?? '') !== ''
}

export function isTerminating(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp !== undefined
}

export function isUnavailable(pod: Pod, set: StatefulSet, now: number): boolean {
  return isTerminating(pod) || !isAvailable(pod, set.spec.minReadySeconds ?? 0, now)
}

export function revisionOf(pod: Pod): string {
  return label(pod, REVISION_HASH) ?? ''
}

/** A template by the name of its revision. */
export interface Version {
  readonly name: string
  readonly template: PodTemplate
}

export interface Layout {
  /** By ordinal: the desired pods that exist, and placeholders without a phase for the first that are missing. */
  readonly replicas: Pod[]
  /** Pods outside the desired ordinals, highest first. */
  readonly condemned: Pod[]
}

export function layoutOf(set: StatefulSet, pods: readonly Pod[], current: Version, update: Version): Layout {
  const byOrdinal = new Map<number, Pod>()
  const beyond: [number, Pod][] = []
  for (const pod of pods) {
    const ordinal = ordinalOf(pod, set)
    if (ordinal === undefined) continue
    if (isWanted(ordinal, set)) byOrdinal.set(ordinal, pod)
    else beyond.push([ordinal, pod])
  }
  const end = startOf(set) + replicasOf(set)
  let left = limitBatch(BURST)
  for (let ordinal = startOf(set); ordinal < end && left > 0; ordinal++) {
    if (byOrdinal.has(ordinal)) continue
    byOrdinal.set(ordinal, buildPlaceholder(set, ordinal, isOfCurrent(set, ordinal) ? current : update))
    left--
  }
  const replicas = [...byOrdinal].toSorted(([a], [b]) => a - b).map(([, pod]) => pod)
  return { replicas, condemned: beyond.toSorted(([a], [b]) => b - a).map(([, pod]) => pod) }
}

/** Whether a missing pod is still created from the old template. */
function isOfCurrent(set: StatefulSet, ordinal: number): boolean {
  const { type, rollingUpdate } = set.spec.updateStrategy ?? {}
  if (rollingUpdate !== undefined) return ordinal < startOf(set) + (rollingUpdate.partition ?? 0)
  return type === 'RollingUpdate' && ordinal < startOf(set) + (set.status?.currentReplicas ?? 0)
}

/** Copies nothing of the template, which may be large. */
function buildPlaceholder({ metadata }: StatefulSet, ordinal: number, version: Version): Pod {
  const labels = { [REVISION_HASH]: version.name }
  return {
    metadata: { name: `${metadata.name!}-${ordinal}`, namespace: metadata.namespace!, labels },
    spec: version.template.spec,
  }
}

export function newPod(set: StatefulSet, ordinal: number, version: Version): Pod {
  const { metadata = {}, spec } = version.template
  const name = `${set.metadata.name!}-${ordinal}`
  const identity = { ...identityLabels(name, ordinal), [REVISION_HASH]: version.name }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace: set.metadata.namespace!,
      labels: { ...metadata.labels, ...identity },
      ...(metadata.annotations === undefined ? {} : { annotations: metadata.annotations }),
      ...(metadata.finalizers === undefined ? {} : { finalizers: metadata.finalizers }),
      ownerReferences: [controllerReference('apps/v1', 'StatefulSet', set)],
    },
    spec: withClaims(set, ordinal, {
      ...spec,
      hostname: name,
      ...(set.spec.serviceName === undefined ? {} : { subdomain: set.spec.serviceName }),
    }),
  }
}

/** The labels that identify a pod within the set. */
export function identityLabels(name: string, ordinal: number): Record<string, string> {
  return { [POD_NAME]: name, [POD_INDEX]: String(ordinal) }
}

function withClaims(set: StatefulSet, ordinal: number, spec: SpecWithVolumes): PodSpec {
  const claims = listClaimNames(set, ordinal)
  if (claims.length === 0) return spec
  const own = new Set((set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata.name!))
  const volumes = claims.map((claimName, i) => ({
    name: set.spec.volumeClaimTemplates![i]!.metadata.name!,
    persistentVolumeClaim: { claimName },
  }))
  const claimed: SpecWithVolumes = {
    ...spec,
    volumes: [...volumes, ...(spec.volumes ?? []).filter(({ name }) => !own.has(name))],
  }
  return claimed
}

/** The claims of an ordinal, in the order of the templates. They outlive its pods. */
export function listClaimNames({ metadata, spec }: StatefulSet, ordinal: number): string[] {
  const templates = spec.volumeClaimTemplates ?? []
  chargeWork(4 * templates.length, CLAIMS)
  return templates.map((template) => `${template.metadata.name!}-${metadata.name!}-${ordinal}`)
}

export function buildClaim(set: StatefulSet, templateIndex: number, name: string): Claim {
  const { metadata, spec = {} } = set.spec.volumeClaimTemplates![templateIndex]!
  const labels = { ...metadata.labels, ...set.spec.selector.matchLabels }
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { ...metadata, name, namespace: set.metadata.namespace!, labels },
    spec,
  }
}
