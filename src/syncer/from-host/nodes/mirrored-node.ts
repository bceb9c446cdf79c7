/**
 * Mirrored nodes are the host's nodes as a tenant sees them. Annotations record which labels and taints came from the
 * host, so that those added by the tenant can be told apart, preserved and enforced.
 *
 * The tenant's labels and taints become node affinity on host pods, and an unscheduled host pod is recreated when they
 * change. The virtual cluster evicts pods for the tenant's `NoExecute` taints, and the host for its own. A tenant that
 * has a DaemonSet sees every node that accepts its pods.
 */
import {
  formatHostTaints,
  HOST_TAINTS_ANNOTATION,
  withoutHostTaints,
} from '../../../controllers/eviction/host-taints.ts'
import { tolerates } from '../../../controllers/scheduler/node-affinity.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { StringMap } from '../../../machinery/object.ts'
import { annotations, DOMAIN } from '../../identity.ts'
import { getReservedTaints, matches, type HostRules } from '../../policy/host-rules.ts'
import type { IsolationPolicy } from '../../policy/isolation.ts'
import { OWN_RESOURCES } from '../../../controllers/scheduler/tenant-resources.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import {
  listDeclaredResources,
  listExtendedResources,
  HOST_RESOURCES_ANNOTATION,
} from '../../translate/node-resources.ts'
import type { NodeObject } from '../../policy/partial-object.ts'
import type { NodeStatus, Taint } from '../../../machinery/types/generated/kinds.ts'

/** Comma-separated keys of the labels that came from the host. */
const HOST_LABELS_ANNOTATION = `${DOMAIN}/host-labels`
const CORDON_TAINT = 'node.kubernetes.io/unschedulable'
/**
 * Marks a node that is cordoned on the host. DaemonSet pods tolerate the standard taint, so with it they would return
 * to a node that the host administrator is draining.
 */
const HOST_CORDON_TAINT = `host.${DOMAIN}/unschedulable`
/** Admission adds this taint to every new Node, and it stays until a kubelet reports ready. */
const NOT_READY_TAINT = 'node.kubernetes.io/not-ready'

/** The settings that determine which nodes a tenant sees, and how. */
export interface NodeRules {
  readonly rules: HostRules
  readonly isolation: IsolationPolicy
}

export function buildMirroredNode(host: NodeObject, { rules, isolation }: NodeRules): NodeObject {
  const labels: StringMap = {}
  for (const [key, value] of Object.entries(host.metadata.labels ?? {}))
    if (matches(rules.nodeLabels, key) && !key.startsWith(`${DOMAIN}/`)) labels[key] = value
  const taints = getHostTaints(host)
    .filter((taint) => !tolerates(isolation.tolerations, taint))
    .map((taint): Taint => (taint.key === CORDON_TAINT ? { key: HOST_CORDON_TAINT, effect: 'NoSchedule' } : taint))
  const extended = listExtendedResources(host)
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name: host.metadata.name!,
      labels,
      annotations: {
        [annotations.view]: 'node',
        [HOST_LABELS_ANNOTATION]: Object.keys(labels).sort().join(),
        ...(taints.length > 0 && { [HOST_TAINTS_ANNOTATION]: formatHostTaints(taints) }),
        ...(extended.length > 0 && { [HOST_RESOURCES_ANNOTATION]: extended.sort().join() }),
      },
    },
    spec: taints.length > 0 ? { taints } : {},
    status: buildNodeStatus(host),
  }
}

/** Returns a host node's taints. A cordon is included even if no controller has added its taint yet. */
function getHostTaints(host: NodeObject): Taint[] {
  const { taints = [], unschedulable } = host.spec ?? {}
  const cordoned = unschedulable === true && !taints.some(({ key }) => key === CORDON_TAINT)
  return cordoned ? [...taints, { key: CORDON_TAINT, effect: 'NoSchedule' }] : taints
}

/**
 * Whether the tenant's new pods can ever be scheduled to a node: it matches the isolation settings and is not reserved.
 */
export function isOpenToTenant(host: NodeObject, { rules, isolation }: NodeRules): boolean {
  const labels = host.metadata.labels ?? {}
  for (const [key, value] of Object.entries(isolation.nodeSelector ?? {})) if (labels[key] !== value) return false
  return getHostTaints(host).every(
    (taint) =>
      taint.effect === 'PreferNoSchedule' ||
      // These taints describe a node's current condition, not its purpose.
      taint.key.startsWith('node.kubernetes.io/') ||
      !matches(getReservedTaints(rules), taint.key) ||
      tolerates(isolation.tolerations, taint),
  )
}

/** Returns the labels that the tenant added to a mirrored node. */
export function getTenantLabels({ metadata }: NodeObject): StringMap {
  const out: StringMap = {}
  const listed = metadata.annotations?.[HOST_LABELS_ANNOTATION]
  // Release 0.1.0 did not record the host's labels. The next sync adds the annotation.
  if (listed === undefined) return out
  const fromHost = new Set(listed.split(','))
  for (const [key, value] of Object.entries(metadata.labels ?? {})) if (!fromHost.has(key)) out[key] = value
  return out
}

/** Returns the taints that the tenant added to a mirrored node. */
export function getTenantTaints(mirrored: NodeObject): readonly Taint[] {
  const taints: readonly Taint[] = mirrored.spec?.taints ?? []
  return withoutHostTaints({ metadata: mirrored.metadata }, taints).filter(({ key }) => key !== NOT_READY_TAINT)
}

/** Whether the tenant has customised a mirrored node. Such a node is kept for as long as the host node exists. */
export function isCustomized(mirrored: NodeObject): boolean {
  return (
    mirrored.spec?.unschedulable === true ||
    getTenantTaints(mirrored).length > 0 ||
    Object.keys(getTenantLabels(mirrored)).length > 0 ||
    listDeclaredResources(mirrored).length > 0
  )
}

/** Returns the merge patch for a mirrored node's metadata and spec, or undefined if they are up to date. */
export function buildNodePatch(desired: NodeObject, mirrored: NodeObject): Record<string, unknown> | undefined {
  const labels: Record<string, string | null> = {}
  for (const [key, value] of Object.entries(desired.metadata.labels ?? {}))
    if (mirrored.metadata.labels?.[key] !== value) labels[key] = value
  const own = getTenantLabels(mirrored)
  for (const key of Object.keys(mirrored.metadata.labels ?? {}))
    if (!Object.hasOwn(own, key) && !Object.hasOwn(desired.metadata.labels!, key)) labels[key] = null
  const annotationChanges: Record<string, string | null> = {}
  for (const key of [HOST_LABELS_ANNOTATION, HOST_TAINTS_ANNOTATION, HOST_RESOURCES_ANNOTATION, OWN_RESOURCES]) {
    const [now, wanted] = [mirrored.metadata.annotations?.[key], desired.metadata.annotations![key]]
    if (now !== wanted) annotationChanges[key] = wanted ?? null
  }
  const fromHost: readonly Taint[] = desired.spec?.taints ?? []
  const taints = [
    ...fromHost,
    ...getTenantTaints(mirrored).filter((own) => !fromHost.some((taint) => isSameTaint(taint, own))),
  ]
  const metadata = {
    ...(Object.keys(labels).length > 0 && { labels }),
    ...(Object.keys(annotationChanges).length > 0 && { annotations: annotationChanges }),
  }
  const spec = !equalJson(taints, mirrored.spec?.taints ?? []) && { taints: taints.length > 0 ? taints : null }
  if (Object.keys(metadata).length === 0 && !spec) return undefined
  return { metadata, ...(spec && { spec }) }
}

const isSameTaint = (a: Taint, b: Taint): boolean => a.key === b.key && a.effect === b.effect

/** Returns the status that a tenant sees. It omits images, volumes and the kubelet's endpoint. */
function buildNodeStatus(host: NodeObject): Partial<NodeStatus> {
  const { capacity, allocatable, conditions, addresses, nodeInfo } = host.status ?? {}
  const out: Partial<NodeStatus> = {}
  if (capacity !== undefined) out.capacity = capacity
  if (allocatable !== undefined) out.allocatable = allocatable
  if (conditions !== undefined) out.conditions = conditions
  if (addresses !== undefined) out.addresses = addresses
  if (nodeInfo !== undefined) out.nodeInfo = nodeInfo
  return out
}

/** Returns the merge patch for a mirrored node's status, or undefined if only heartbeat times differ. */
export function buildNodeStatusPatch(desired: NodeObject, mirrored: NodeObject): unknown {
  const [wanted, now] = [desired.status!, pick(desired.status!, mirrored.status)]
  return equalJson(withoutHeartbeats(wanted), withoutHeartbeats(now)) ? undefined : mergeDiff(now, wanted)
}

/** Whether an update to a host node is visible to tenants. */
export function isVisibleNodeChange(old: NodeObject, now: NodeObject): boolean {
  return (
    !equalJson(old.metadata.labels, now.metadata.labels) ||
    !equalJson(old.spec, now.spec) ||
    !equalJson(withoutHeartbeats(buildNodeStatus(old)), withoutHeartbeats(buildNodeStatus(now)))
  )
}

function pick(like: Record<string, unknown>, from: Record<string, unknown> | undefined): Record<string, unknown> {
  const out: Record<string, unknown> = {}
  for (const key of Object.keys(like)) out[key] = from?.[key]
  return out
}

function withoutHeartbeats(status: Partial<NodeStatus>): object {
  const { conditions } = status
  if (conditions === undefined) return status
  return { ...status, conditions: conditions.map((c) => ({ ...c, lastHeartbeatTime: undefined })) }
}
