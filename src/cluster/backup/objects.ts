/** Objects of a backup as they go back into a cluster: what the host has of them decides how they are. */
import type { KubeObject } from '../../machinery/object.ts'
import { INTERNAL, type Item } from './format.ts'
import { withoutAddresses } from './services.ts'
import { findVolumeKind, isRetainedVolume, keepExpansion, restoreVolume } from './storage.ts'

export interface Manner {
  /** Another cluster than the one that was saved: with keys of its own. */
  readonly copy: boolean
  /** Claims whose volumes the host does not have get new ones. */
  readonly newVolumes: boolean
  /** Pods that the cluster has now run on the host. */
  readonly running: boolean
  /** Whether the host assigns the addresses of Services. @default false */
  readonly hostedServices?: boolean
}

/**
 * The very same object where nothing is to be changed.
 *
 * @param now what is there in its place
 * @returns null: it stays away
 */
export function broughtBack(
  { key, object }: Item,
  now: () => KubeObject | undefined,
  manner: Manner,
): KubeObject | null {
  if (object === null) return null
  if (key.startsWith(INTERNAL)) return manner.copy ? null : object
  if (key.startsWith('core/pods/')) return pod(object, manner.running ? now() : undefined)
  if (key.startsWith('core/persistentvolumeclaims/'))
    return keepExpansion(manner.newVolumes ? unbound(object) : object, now())
  if (key.startsWith('core/services/') && manner.copy && manner.hostedServices === true) return withoutAddresses(object)
  const volumeKind = findVolumeKind(key)
  if (volumeKind !== undefined) return restoreVolume(volumeKind, object, now(), manner.copy)
  if (key.startsWith('core/secrets/') && manner.copy) return withoutToken(object)
  return object
}

/** Whether an object that is newer than the backup stays. Only the tenant gives up retained data, by deleting its volume. */
export function survivesRestore(key: string, current: () => KubeObject): boolean {
  const kind = findVolumeKind(key)
  return kind !== undefined && isRetainedVolume(kind, current())
}

/**
 * A pod that runs goes on where it is. Any other waits for its node again: the host may have it, and says so, or it is started
 * anew. One that has ended does not begin again.
 */
function pod(saved: KubeObject, now: KubeObject | undefined): KubeObject {
  const { nodeName: _, ...spec } = saved['spec']
  if (now !== undefined && now.metadata.uid === saved.metadata.uid) {
    const { nodeName } = now['spec']
    return { ...saved, spec: { ...saved['spec'], nodeName }, status: now['status'] }
  }
  const { phase, qosClass } = saved['status'] ?? {}
  if (phase === 'Succeeded' || phase === 'Failed') return { ...saved, spec }
  return { ...saved, spec, status: { phase: 'Pending', ...(qosClass !== undefined && { qosClass }) } }
}

/** What binders say of a claim. */
const BINDING = /^(pv\.kubernetes\.io\/|volume\.(beta\.)?kubernetes\.io\/(selected-node|storage-provisioner)$)/

/** The host binds a claim that it has to its volume again, and makes a volume for any other. */
function unbound(saved: KubeObject): KubeObject {
  const { volumeName: _, ...spec } = saved['spec']
  const { annotations = {}, ...metadata } = saved.metadata
  const kept = Object.fromEntries(Object.entries(annotations).filter(([name]) => !BINDING.test(name)))
  return { ...saved, metadata: { ...metadata, annotations: kept }, spec, status: { phase: 'Pending' } }
}

/** Tokens are signed with the keys of the cluster that was saved; controllers make others. */
function withoutToken(saved: KubeObject): KubeObject {
  if (saved['type'] !== 'kubernetes.io/service-account-token') return saved
  const { token: _, 'ca.crt': _ca, ...data } = saved['data'] ?? {}
  return { ...saved, data }
}
