/**
 * Volumes as tenants see them: made of the claim and its class. What a volume is on the host, its number in a cloud or its
 * path on a node, is none of their business.
 */
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { parseQuantity } from '../../../machinery/quantity.ts'
import { annotations } from '../../identity.ts'
import { isView } from '../../from-host/classes.ts'
import { getVolumeName } from './host-storage.ts'
import { SNAPSHOTS } from './snapshot-api.ts'

/** Stands for provisioners whose names are none of a CSI driver. */
const DRIVER = 'host.tenantry.dev'

/** The name that a provisioner would give to the volume of a tenant's claim. */
export const viewName = ({ metadata }: KubeObject): string => `pvc-${metadata.uid!}`

/**
 * The volume of a claim.
 *
 * @param host the host's claim, which is bound
 * @param storageClass as the tenant sees it
 */
export function volumeView(claim: KubeObject, host: KubeObject, storageClass: KubeObject | undefined): KubeObject {
  const { accessModes, capacity } = host['status']
  const provisioner = String(storageClass?.['provisioner'] ?? '')
  const name = getVolumeName('PersistentVolumeClaim', host)
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name,
      annotations: {
        [annotations.view]: 'host',
        ...(provisioner !== '' && { 'pv.kubernetes.io/provisioned-by': provisioner }),
      },
    },
    spec: {
      accessModes,
      capacity,
      volumeMode: host['spec'].volumeMode ?? 'Filesystem',
      storageClassName: host['spec'].storageClassName,
      persistentVolumeReclaimPolicy: storageClass?.['reclaimPolicy'] ?? 'Delete',
      claimRef: {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        namespace: claim.metadata.namespace!,
        name: claim.metadata.name!,
        uid: claim.metadata.uid!,
      },
      csi: {
        driver: /^[a-z0-9]([-.a-z0-9]{0,61}[a-z0-9])?$/.test(provisioner) ? provisioner : DRIVER,
        volumeHandle: name,
      },
    },
    status: { phase: 'Bound' },
  }
}

/** The name that the host's controllers would give to the content of a tenant's snapshot. */
export const contentName = ({ metadata }: KubeObject): string => `snapcontent-${metadata.uid!}`

/**
 * The content of a snapshot.
 *
 * @param host the host's snapshot, which is bound
 * @param snapshotClass as the tenant sees it
 * @param claim of which it was taken, if that is still there
 */
export function contentView(
  snapshot: KubeObject,
  host: KubeObject,
  snapshotClass: KubeObject | undefined,
  claim: KubeObject | undefined,
): KubeObject {
  const { readyToUse = false, restoreSize } = host['status'] as { readyToUse?: boolean; restoreSize?: string }
  const name = getVolumeName('VolumeSnapshot', host)
  const { uid, namespace, name: of } = snapshot.metadata
  return {
    apiVersion: `${SNAPSHOTS}/v1`,
    kind: 'VolumeSnapshotContent',
    metadata: { name, annotations: { [annotations.view]: 'host' } },
    spec: {
      deletionPolicy: snapshotClass?.['deletionPolicy'] ?? 'Delete',
      driver: snapshotClass?.['driver'] ?? DRIVER,
      source:
        claim === undefined ? { snapshotHandle: name } : { volumeHandle: claim['spec'].volumeName ?? viewName(claim) },
      ...(snapshotClass !== undefined && { volumeSnapshotClassName: snapshotClass.metadata.name! }),
      volumeSnapshotRef: { apiVersion: `${SNAPSHOTS}/v1`, kind: 'VolumeSnapshot', namespace, name: of, uid },
    },
    status: {
      readyToUse,
      snapshotHandle: name,
      ...(restoreSize !== undefined && { restoreSize: bytesOf(restoreSize) }),
    },
  }
}

const bytesOf = (text: string): number => Number((parseQuantity(text)?.nanos ?? 0n) / 1_000_000_000n)

/** Whose a view is. */
export function ownerOf({ spec }: KubeObject) {
  const { claimRef, volumeSnapshotRef } = (spec ?? {}) as Readonly<
    Record<string, { [field: string]: string } | undefined>
  >
  const { namespace = '', name = '', uid } = claimRef ?? volumeSnapshotRef ?? {}
  const kind = volumeSnapshotRef === undefined ? 'PersistentVolumeClaim' : 'VolumeSnapshot'
  return { kind, namespace, name, uid } as const
}

/** Whether a tenant's volume is not what it should show. One that is the tenant's own stays. */
export function differs(there: KubeObject | undefined, view: KubeObject): boolean {
  if (there === undefined) return true
  if (!isView(there)) return false
  const same = Object.entries(view['status'] as object).every(([field, value]) =>
    equalJson(there['status']?.[field], value),
  )
  return !same || !equalJson(there['spec'].capacity, view['spec'].capacity)
}
