/**
 * Syncs VolumeSnapshots to the host, and their status back. A tenant can never name a host snapshot.
 *
 * The VolumeSnapshotContent that the tenant sees is built by ./mirrored-volume.ts. If the host snapshot disappears, it
 * is not recreated, because a new one would contain the volume's current data.
 */
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { Descriptor, TenantView, Translation, TenantUpdate } from '../../types.ts'
import { getVolumeName } from './host-storage.ts'
import { describeLoss } from './loss.ts'
import { isBinding, matchRetained } from './matching.ts'
import {
  getClaim,
  type SnapshotStatus,
  type StorageClass,
  type VolumeSnapshot,
  type VolumeSnapshotClass,
  type VolumeSnapshotContent,
} from './objects.ts'
import { resolveSourceName } from './references.ts'
import { volumeSnapshots } from './snapshot-api.ts'
import { buildMirroredContent, needsUpdate } from './mirrored-volume.ts'
import { translateMessage } from '../../translate/event.ts'
import { describeUnofferedClass } from '../classes.ts'
import { RENAMED_REASON } from '../../policy/kind-explanation.ts'
import { findUnlistedFields, type FieldTable } from '../../policy/fields.ts'

const SNAPSHOT_TABLE: FieldTable = {
  fields: {
    VolumeSnapshotSpec: { copied: 'source', allowedByRules: 'volumeSnapshotClassName' },
    // A content is one that the virtual cluster has retained: see ./matching.ts.
    VolumeSnapshotSource: { copied: 'persistentVolumeClaimName', served: 'volumeSnapshotContentName' },
  },
  type: 'VolumeSnapshotSpec',
  at: 'spec',
  crdTypes: { 'VolumeSnapshotSpec.source': 'VolumeSnapshotSource' },
}

const describeLostSnapshot = (): string => describeLoss('this snapshot', 'delete it and take a new snapshot')
const DEFAULT_CLASS_ANNOTATION = 'snapshot.storage.kubernetes.io/is-default-class'

const isBound = (snapshot: VolumeSnapshot): boolean => snapshot.status?.boundVolumeSnapshotContentName !== undefined

export const snapshots: Descriptor = {
  kind: 'VolumeSnapshot',
  resource: volumeSnapshots,
  fieldTable: SNAPSHOT_TABLE,
  explanation: {
    changeReasons: [
      [/^spec\.source\b/, RENAMED_REASON],
      [/^spec\.volumeSnapshotClassName$/, 'the snapshot gets the default class for the driver of its claim'],
    ],
  },

  toHost(snapshot: VolumeSnapshot, view, host?: VolumeSnapshot): Translation {
    const { placement } = view.tenant
    const namespace = snapshot.metadata.namespace!
    const { source, volumeSnapshotClassName } = snapshot.spec ?? {}
    const { persistentVolumeClaimName: claim } = source ?? {}
    let className = host === undefined ? volumeSnapshotClassName : host.spec?.volumeSnapshotClassName
    const hostClaim = claim && resolveSourceName(view, 'PersistentVolumeClaim', namespace, claim)
    if (host === undefined) {
      const match = matchRetained('VolumeSnapshot', snapshot, view)
      // The snapshot takes over the host snapshot of a retained content.
      if (isBinding(match)) return { absent: undefined }
      if (className !== undefined && view.classOf('VolumeSnapshotClass', className) === 'own')
        return { absent: undefined }
      if (isBound(snapshot)) return { absent: describeLostSnapshot() }
      if (claim === undefined)
        return {
          absent:
            match?.blocked ??
            'spec.source.volumeSnapshotContentName would refer to a snapshot on the host: name a claim, or a retained content of this virtual cluster',
        }
      className ??= findDefaultClass(view, namespace, claim)
      if (hostClaim === undefined || (className === undefined && view.claim(namespace, claim) === undefined))
        return {
          absent: `spec.source.persistentVolumeClaimName is ${JSON.stringify(claim)}, which does not exist or is not on the host yet`,
        }
      if (className === undefined || view.classOf('VolumeSnapshotClass', className) !== 'host')
        return { absent: describeUnofferedClass(view, 'VolumeSnapshotClass', 'volumeSnapshotClassName', className) }
    }
    return {
      object: {
        kind: 'VolumeSnapshot',
        metadata: {
          name: placement.sealedName(namespace, snapshot.metadata.name!),
          namespace: placement.namespace(namespace),
        },
        spec: {
          ...(className !== undefined && { volumeSnapshotClassName: className }),
          source: host === undefined ? { persistentVolumeClaimName: hostClaim } : host.spec?.source,
        },
      },
      warnings: findUnlistedFields(SNAPSHOT_TABLE, snapshot.spec ?? {}).map(
        (path) => `${path} is not supported for syncing to the host, and has no effect: remove the field`,
      ),
    }
  },

  // The source and class are immutable.
  buildPatch: () => undefined,

  toTenant(snapshot: VolumeSnapshot, host: VolumeSnapshot, view): TenantUpdate {
    const out: { status?: object; patch?: object; volume?: KubeObject } = {}
    const className = host.spec?.volumeSnapshotClassName
    if (snapshot.spec?.volumeSnapshotClassName === undefined && className !== undefined)
      out.patch = { spec: { volumeSnapshotClassName: className } }
    if (host.status === undefined) return out
    const { readyToUse, restoreSize, creationTime, error } = host.status
    const contentName = snapshot.spec?.source?.volumeSnapshotContentName ?? getVolumeName('VolumeSnapshot', host)
    const status: SnapshotStatus = {
      ...(readyToUse !== undefined && { readyToUse }),
      ...(restoreSize !== undefined && { restoreSize }),
      ...(creationTime !== undefined && { creationTime }),
      ...(error !== undefined && {
        error: { ...error, message: translateMessage(error.message ?? '', host, snapshot, view.tenant) },
      }),
      ...(isBound(host) && { boundVolumeSnapshotContentName: contentName }),
    }
    if (!equalJson(status, snapshot.status ?? {})) out.status = status
    if (isBound(host)) {
      const claim = getClaim(view, snapshot.metadata.namespace!, snapshot.spec?.source?.persistentVolumeClaimName ?? '')
      // A content that the tenant created with this handle has the policy that the tenant wants.
      const bound: VolumeSnapshotContent | undefined = view.volume(contentName)
      const snapshotClass = view.class('VolumeSnapshotClass', className ?? '')
      const content = buildMirroredContent(snapshot, host, snapshotClass, claim, bound?.spec?.deletionPolicy)
      if (needsUpdate(view.volume(content.metadata.name!), content)) out.volume = content
    }
    return out
  },

  buildLostStatus: (snapshot: VolumeSnapshot, view) =>
    isBound(snapshot) &&
    !isBinding(matchRetained('VolumeSnapshot', snapshot, view)) &&
    snapshot.status?.error?.message !== describeLostSnapshot()
      ? { ...snapshot.status, readyToUse: false, error: { message: describeLostSnapshot() } }
      : undefined,
}

/** Returns the default snapshot class for the claim's driver. Each driver has its own default. */
function findDefaultClass(view: TenantView, namespace: string, claimName: string): string | undefined {
  const className = getClaim(view, namespace, claimName)?.spec.storageClassName ?? view.defaultClass('StorageClass')
  const storageClass: StorageClass | undefined = view.class('StorageClass', className ?? '')
  return view.offered('VolumeSnapshotClass').find((name) => {
    const known: VolumeSnapshotClass | undefined = view.class('VolumeSnapshotClass', name)
    return (
      known?.driver === storageClass?.provisioner && known?.metadata.annotations?.[DEFAULT_CLASS_ANNOTATION] === 'true'
    )
  })
}
