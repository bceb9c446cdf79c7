/** Adapts the objects of a backup for a restore, depending on what exists on the host cluster. */
import { isMirroredFromHost } from '../../apiserver/cluster-quota/contract.ts'
import { runsOnOwnNodes } from '../../apiserver/mixed-nodes.ts'
import { buildRestoredCondition, isRestored, namesItsNode } from '../../controllers/restored-pods.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { resetReadiness, WORKLOAD_PREFIXES } from '../storage/workload-readiness.ts'
import { INTERNAL_KEY_PREFIX, type BackupItem } from './format.ts'
import { withoutAddresses } from './services.ts'
import { findVolumeKind, isRetainedVolume, keepExpansion, restoreVolume } from './storage.ts'
import { isStrayObject } from './stray-entries.ts'

export interface RestoreMode {
  /** Whether the target is a different cluster than the saved one, and so has its own keys. */
  readonly copy: boolean
  /** Whether claims get new volumes if the host does not have their saved ones. */
  readonly newVolumes: boolean
  /** Whether volumes and snapshots that lose their owner follow their policy, instead of being retained. @default false */
  readonly deleteNewerVolumes?: boolean
  /** Whether the cluster's current pods are running on the host. */
  readonly running: boolean
  /** Whether the host assigns the addresses of Services. @default false */
  readonly hostedServices?: boolean
  /** Whether the cluster has its own service range, so that a copy keeps the cluster IPs. @default false */
  readonly ownsServiceCidr?: boolean
}

/**
 * Returns the object to store, which is the saved object itself if it needs no change, or null if it is not restored.
 *
 * @param now returns the object that is currently stored under the key
 */
export function adaptForRestore(
  { key, object }: BackupItem,
  now: () => KubeObject | undefined,
  mode: RestoreMode,
): KubeObject | null {
  if (object === null || isStrayObject(key, object)) return null
  if (key.startsWith(INTERNAL_KEY_PREFIX)) return mode.copy ? null : object
  if (key.startsWith('core/pods/')) return restorePod(object, mode.running ? now() : undefined, mode)
  if (WORKLOAD_PREFIXES.some((prefix) => key.startsWith(prefix)))
    return mode.running && now() !== undefined ? object : (resetReadiness(object) ?? object)
  if (key.startsWith('core/persistentvolumeclaims/'))
    return keepExpansion(mode.newVolumes ? unbindClaim(object) : object, now())
  if (key.startsWith('core/services/') && mode.copy && mode.hostedServices === true)
    return withoutAddresses(object, mode.ownsServiceCidr)
  const volumeKind = findVolumeKind(key)
  if (volumeKind !== undefined) return restoreVolume(volumeKind, object, now(), mode.copy)
  if (key.startsWith('core/secrets/') && mode.copy) return withoutToken(object)
  return object
}

/** A copy has no volumes of its own yet. */
export const retainsVolumes = ({ copy, deleteNewerVolumes }: RestoreMode): boolean =>
  !copy && deleteNewerVolumes !== true

/** Whether an object that is newer than the backup stays. No backup has the data of a volume or snapshot content. */
export function survivesRestore(key: string, current: () => KubeObject, mode: RestoreMode): boolean {
  const kind = findVolumeKind(key)
  if (kind === undefined) return false
  const volume = current()
  const isUnclaimed = !volume['spec']?.[kind.referenceField]?.uid
  return isRetainedVolume(kind, volume) || (isMirroredFromHost(volume) && (retainsVolumes(mode) || isUnclaimed))
}

/**
 * A running pod stays on its node. Any other pod becomes unscheduled: the syncer binds it again if its host pod exists,
 * and creates a new host pod otherwise. A finished pod keeps its status, so it does not run again. A pod keeps the node
 * that its author named, unless it ran on a node of the virtual cluster itself.
 */
function restorePod(saved: KubeObject, now: KubeObject | undefined, mode: RestoreMode): KubeObject {
  const { nodeName: _, ...spec } = saved['spec']
  if (now !== undefined && now.metadata.uid === saved.metadata.uid) {
    const { nodeName } = now['spec']
    return { ...saved, spec: { ...saved['spec'], nodeName }, status: now['status'] }
  }
  const { phase, qosClass } = saved['status'] ?? {}
  if (phase === 'Succeeded' || phase === 'Failed') return { ...saved, spec }
  // Only the syncer removes the condition, so a pod that it does not sync gets none.
  const isSynced = mode.hostedServices === true && !runsOnOwnNodes(saved)
  const conditions = isSynced &&
    (wasScheduled(saved) || isRestored(saved)) && { conditions: [buildRestoredCondition(saved)] }
  const status = { phase: 'Pending', ...(qosClass !== undefined && { qosClass }), ...conditions }
  const keepsNode = !wasScheduled(saved) || (isSynced && namesItsNode(saved))
  return { ...saved, spec: keepsNode ? saved['spec'] : spec, status }
}

function wasScheduled(pod: KubeObject): boolean {
  const { startTime, hostIP, conditions = [] } = pod['status'] ?? {}
  const isScheduled = ({ type, status }: { type: string; status: string }) =>
    type === 'PodScheduled' && status === 'True'
  return startTime !== undefined || hostIP !== undefined || conditions.some(isScheduled)
}

/** The annotations that volume binders set on a claim. */
const BINDING_ANNOTATION =
  /^(pv\.kubernetes\.io\/|volume\.(beta\.)?kubernetes\.io\/(selected-node|storage-provisioner)$)/

/** Unbinds a claim. The host binds it again if it still has the volume, and provisions a new volume otherwise. */
export function unbindClaim(saved: KubeObject): KubeObject {
  const { volumeName: _, ...spec } = saved['spec']
  const { annotations = {}, ...metadata } = saved.metadata
  const kept = Object.fromEntries(Object.entries(annotations).filter(([name]) => !BINDING_ANNOTATION.test(name)))
  return { ...saved, metadata: { ...metadata, annotations: kept }, spec, status: { phase: 'Pending' } }
}

/** Removes a token that the saved cluster's key has signed. The token controller issues a new one. */
export function withoutToken(saved: KubeObject): KubeObject {
  if (saved['type'] !== 'kubernetes.io/service-account-token') return saved
  const { token: _, 'ca.crt': _ca, ...data } = saved['data'] ?? {}
  return { ...saved, data }
}
