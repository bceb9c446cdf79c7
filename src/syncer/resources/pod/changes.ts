/**
 * Computes updates to an existing host pod: which fields are mutable, and whether the tenant or the host controls them.
 */
import { hash } from 'node:crypto'
import { equalJson } from '../../../machinery/equality.ts'
import type {
  Container,
  NodeSelectorTerm,
  Pod,
  PodSpec,
  PreferredSchedulingTerm,
  ResourceRequirements,
} from '../../../machinery/types/generated/kinds.ts'
import type { SubresourceChange, IsPartChanged } from '../../types.ts'
import { isLegacyFormat } from '../../translate/last-applied.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import { getUnpatched } from '../../translate/patches.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'
import { listMissing } from '../../../machinery/lookups.ts'

const GATED_COST: Cost = {
  cause: 'adding the changes of spec.affinity.nodeAffinity to the host pod',
  fix: 'use fewer terms and requirements',
}

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution'
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution'
/** Marks a record with a part for each gate. Earlier releases recorded the list as a whole. */
const ITEMIZED_GATES_PART = 'gates'

function getPreferencePart({
  weight,
  preference: { matchExpressions = [], matchFields = [] } = {},
}: Partial<PreferredSchedulingTerm>): string {
  const requirements = [...matchExpressions, ...matchFields].map(({ key, operator, values }) => [key, operator, values])
  return `preferred/${hash('sha256', JSON.stringify([weight, requirements]), 'base64url').slice(0, 8)}`
}

/**
 * Returns the parts of a host pod that track the tenant pod. While the tenant leaves a part unchanged, the host's
 * mutations to it (a registry mirror, an added node selector) are preserved.
 */
export function getPodParts(desired: Pod, pod: Pod): Readonly<Record<string, unknown>> {
  const { spec } = desired
  const parts: Record<string, unknown> = {}
  // Values from before patches and mirrors, so that a change to those rules neither restarts nor resizes a container.
  const own = getUnpatched(pod).spec
  const [ownContainers, patchedContainers] = [
    listContainers(own),
    own === pod.spec ? undefined : listContainers(pod.spec),
  ]
  for (const { name, image, resources } of listContainers(spec)) {
    const original = ownContainers.find((one) => one.name === name)
    const patched = patchedContainers?.find((one) => one.name === name)
    parts[`image/${name}`] = original?.image ?? (patched === undefined ? image : '')
    const requested =
      patched === undefined || patched.resources === original?.resources ? resources : original?.resources
    if (requested !== undefined) parts[`resources/${name}`] = requested
  }
  for (const field of ['activeDeadlineSeconds', 'tolerations', 'schedulingGates', 'resources'] as const) {
    const value = own[field] === pod.spec[field] ? spec[field] : own[field]
    if (value !== undefined) parts[field] = value
  }
  const debuggers = pod.spec.ephemeralContainers ?? []
  if (debuggers.length > 0) parts['ephemeralContainers'] = debuggers.map(({ name }) => name)
  // Use the tenant's values, so that cordoning or tainting a node does not count as a change to these fields.
  for (const field of ['nodeSelector', 'affinity'] as const)
    if (pod.spec[field] !== undefined) parts[field] = pod.spec[field]
  const choice = getNodeConstraints(spec)
  if (choice !== undefined) parts['nodes'] = choice
  // The tenant may remove these items while the pod is gated. A part for each one tells them from those of the host.
  if (spec.schedulingGates !== undefined && spec.schedulingGates.length > 0) {
    parts[ITEMIZED_GATES_PART] = true
    for (const { name } of spec.schedulingGates) parts[`gate/${name}`] = true
    for (const term of spec.affinity?.nodeAffinity?.[PREFERRED] ?? []) parts[getPreferencePart(term)] = true
  }
  return parts
}

/** Returns the node selector and node affinity of a host pod, or undefined if it has neither. */
function getNodeConstraints({ nodeSelector, affinity }: PodSpec): unknown {
  const choice = [nodeSelector, affinity?.nodeAffinity]
  return choice.some((one) => one !== undefined) ? choice : undefined
}

/**
 * Whether an unscheduled host pod has outdated node constraints. A pod that has no node yet can be recreated safely.
 */
export function hasStaleNodeConstraints(desired: PodSpec, host: Pod, touched: IsPartChanged): boolean {
  const { nodeName, schedulingGates = [] } = host.spec
  if (nodeName !== undefined || schedulingGates.length > 0 || isLegacyFormat(host)) return false
  return touched('nodes') ?? getNodeConstraints(desired) !== undefined
}

/** Returns the fields to patch in a host pod's spec. */
export function diffPodSpec(desired: PodSpec, host: PodSpec, touched: IsPartChanged): Record<string, unknown> {
  const spec: Record<string, unknown> = {}
  for (const list of ['containers', 'initContainers'] as const) {
    const changed = diffImages(desired[list], host[list], touched)
    if (changed.length > 0) spec[list] = changed
  }
  const deadline = desired.activeDeadlineSeconds
  if (deadline !== undefined && deadline !== host.activeDeadlineSeconds && touched('activeDeadlineSeconds') !== false)
    spec['activeDeadlineSeconds'] = deadline
  const added = listMissing(desired.tolerations ?? [], host.tolerations ?? [])
  if (added.length > 0 && touched('tolerations') !== false)
    spec['tolerations'] = [...(host.tolerations ?? []), ...added]
  return (host.schedulingGates ?? []).length === 0 ? spec : { ...spec, ...diffGatedPodSpec(desired, host, touched) }
}

/**
 * Removes the scheduling gates that the tenant removed. A queue controller that ungates a pod may also narrow its
 * nodes, in the same request or earlier.
 */
function diffGatedPodSpec(desired: PodSpec, host: PodSpec, touched: IsPartChanged): Record<string, unknown> {
  const spec: Record<string, unknown> = {}
  const kept = new Set((desired.schedulingGates ?? []).map(({ name }) => name))
  const changedAsWhole = touched(ITEMIZED_GATES_PART) === undefined && touched('schedulingGates') === true
  const removed = host.schedulingGates!.filter(
    ({ name }) => !kept.has(name) && (changedAsWhole || touched(`gate/${name}`) === true),
  )
  if (removed.length > 0) spec['schedulingGates'] = removed.map(({ name }) => ({ $patch: 'delete', name }))
  if (touched('nodes') === false) return spec
  const labels = Object.entries(desired.nodeSelector ?? {}).filter(([key, value]) => host.nodeSelector?.[key] !== value)
  if (labels.length > 0 && touched('nodeSelector') !== false) spec['nodeSelector'] = Object.fromEntries(labels)
  const [wanted, actual] = [desired.affinity?.nodeAffinity ?? {}, host.affinity?.nodeAffinity ?? {}]
  const nodeAffinity: Record<string, unknown> = {}
  const terms = narrowTerms(wanted[REQUIRED]?.nodeSelectorTerms, actual[REQUIRED]?.nodeSelectorTerms)
  if (!equalJson(terms, actual[REQUIRED]?.nodeSelectorTerms)) nodeAffinity[REQUIRED] = { nodeSelectorTerms: terms }
  const wantedParts = new Set((wanted[PREFERRED] ?? []).map(getPreferencePart))
  const stays = (term: PreferredSchedulingTerm): boolean =>
    wantedParts.has(getPreferencePart(term)) || touched(getPreferencePart(term)) !== true
  const preferred = appendMissing((actual[PREFERRED] ?? []).filter(stays), wanted[PREFERRED])
  if (!equalJson(preferred, actual[PREFERRED] ?? [])) nodeAffinity[PREFERRED] = preferred
  if (Object.keys(nodeAffinity).length > 0) spec['affinity'] = { nodeAffinity }
  return spec
}

/** Kubernetes lets the required terms of a gated pod gain requirements at their end, and change in no other way. */
function narrowTerms(
  desired: NodeSelectorTerm[] | undefined,
  actual: NodeSelectorTerm[] | undefined,
): NodeSelectorTerm[] | undefined {
  if (desired === undefined || actual === undefined || desired.length > actual.length) return desired ?? actual
  return actual.map((term, index) => {
    const wanted = desired[desired.length === 1 ? 0 : index]
    const narrowed = { ...term }
    for (const list of ['matchExpressions', 'matchFields'] as const)
      if (wanted?.[list] !== undefined) narrowed[list] = appendMissing(term[list] ?? [], wanted[list])
    return narrowed
  })
}

function appendMissing<T extends object>(list: readonly T[], more: readonly T[] = []): T[] {
  chargeWork(more.length * 200, GATED_COST)
  return [...list, ...listMissing(more, list)]
}

/**
 * Returns updates to the `ephemeralcontainers` and `resize` subresources. Only resources that the tenant changed are
 * sent: the host may have set other values on purpose, and a resize can restart a container.
 */
export function diffPodSubresources(desired: PodSpec, host: PodSpec, touched: IsPartChanged): SubresourceChange[] {
  const out: SubresourceChange[] = []
  const existing = new Set((host.ephemeralContainers ?? []).map(({ name }) => name))
  const more = (desired.ephemeralContainers ?? []).filter(({ name }) => !existing.has(name))
  if (more.length > 0) out.push({ name: 'ephemeralcontainers', body: { spec: { ephemeralContainers: more } } })

  const spec: Record<string, unknown> = {}
  const resize = (part: string, wanted?: ResourceRequirements, now?: ResourceRequirements): unknown =>
    touched(part) === true ? withoutRemovals(mergeDiff(now ?? {}, wanted ?? {})) : undefined
  for (const list of ['containers', 'initContainers'] as const) {
    const changed: { name: string; resources: unknown }[] = []
    for (const { name, resources } of desired[list] ?? []) {
      const now = (host[list] ?? []).find((one) => one.name === name)
      const change = now && resize(`resources/${name}`, resources, now.resources)
      if (change !== undefined) changed.push({ name, resources: change })
    }
    if (changed.length > 0) spec[list] = changed
  }
  const whole = resize('resources', desired.resources, host.resources)
  if (whole !== undefined) spec['resources'] = whole
  if (Object.keys(spec).length > 0) out.push({ name: 'resize', body: { spec } })
  return out
}

/** A resize cannot remove a request or limit, so one that only the host pod has comes from the host, as from a LimitRange. */
function withoutRemovals(patch: unknown): unknown {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch ?? undefined
  const entries = Object.entries(patch).map(([key, value]) => [key, withoutRemovals(value)] as const)
  const kept = entries.filter(([, value]) => value !== undefined)
  return kept.length === 0 ? undefined : Object.fromEntries(kept)
}

function listContainers(spec: PodSpec): Container[] {
  return [...(spec.initContainers ?? []), ...(spec.containers ?? [])]
}

function diffImages(
  desired: Container[] | undefined,
  actual: Container[] | undefined,
  touched: IsPartChanged,
): { name: string; image: string }[] {
  const out: { name: string; image: string }[] = []
  for (const { name, image } of desired ?? []) {
    const now = (actual ?? []).find((c) => c.name === name)
    if (now !== undefined && now.image !== image && touched(`image/${name}`) !== false)
      out.push({ name, image: image! })
  }
  return out
}
