/** Resolves references to claims and snapshots. Their usual host name may belong to retained data (host-storage.ts). */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod, PodSpec } from '../../../machinery/types/kinds.ts'
import type { TenantView, StorageKind } from '../../types.ts'
import { getRequestedVolumeName } from './objects.ts'
import { createNameLookup } from '../../../machinery/lookups.ts'

/** Returns the host name of a claim or snapshot, or undefined if a reference has to wait for it. */
export function resolveHostName(
  view: TenantView,
  kind: StorageKind,
  namespace: string,
  name: string,
): string | undefined {
  const object = kind === 'VolumeSnapshot' ? view.snapshot(namespace, name) : view.claim(namespace, name)
  return view.storage.resolveName(kind, namespace, name, object?.metadata.uid)
}

/**
 * Returns the host name of the source of a claim or snapshot, or undefined if the reference has to wait for it. The
 * reference is immutable on the host, so the name is not predicted while the source may still take over retained data.
 */
export function resolveSourceName(
  view: TenantView,
  kind: StorageKind,
  namespace: string,
  name: string,
): string | undefined {
  if (!view.storage.has(kind, namespace, name)) {
    const source = kind === 'VolumeSnapshot' ? view.snapshot(namespace, name) : view.claim(namespace, name)
    const namedData = source && getRequestedVolumeName(source)
    if (namedData !== undefined || view.storage.listRetained(kind).length > 0) return undefined
  }
  return resolveHostName(view, kind, namespace, name)
}

/**
 * Keeps an unscheduled pod off the host while it would mount other data than its claims have. The volumes of a pod are
 * immutable, so a host pod that refers to an outdated name is removed and created again.
 *
 * @param spec with the tenant's claim names
 */
export function findAwaitedClaim(
  spec: PodSpec,
  namespace: string,
  view: TenantView,
  host: KubeObject | undefined,
): { readonly absent: string | undefined } | undefined {
  const hostSpec = (host as Pod | undefined)?.spec
  if (hostSpec?.nodeName !== undefined) return undefined
  const findMounted = createNameLookup(hostSpec?.volumes)
  for (const volume of spec.volumes ?? []) {
    const claimName = volume.persistentVolumeClaim?.claimName
    if (claimName === undefined) continue
    const hostName = resolveHostName(view, 'PersistentVolumeClaim', namespace, claimName)
    if (hostName === undefined) {
      const exists = view.claim(namespace, claimName) !== undefined
      return {
        absent: exists ? undefined : `spec.volumes: persistentvolumeclaim "${claimName}" not found: create the claim`,
      }
    }
    const mounted = findMounted(volume.name)
    if ((mounted?.persistentVolumeClaim?.claimName ?? hostName) !== hostName) return { absent: undefined }
  }
  return undefined
}
