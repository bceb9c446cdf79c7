/** Names the volumes and snapshots that lose their claim or VolumeSnapshot in a restore, and says how to use them again. Pure. */
import { formatDocsLink } from '../../build/links.ts'
import { isMirroredFromHost } from '../../apiserver/cluster-quota/contract.ts'
import { RETAINABLE, type Retainable } from '../../apiserver/cluster-quota/retained.ts'
import { prefixOf } from '../../apiserver/registry/key.ts'
import type { KubeObject } from '../../machinery/object.ts'

export interface NewerVolume {
  readonly kind: 'PersistentVolume' | 'VolumeSnapshotContent'
  /** The name of the volume or content in the virtual cluster. */
  readonly name: string
  /** The claim or snapshot that the restore removes. */
  readonly owner: { readonly namespace: string; readonly name: string }
  /** Whether the backup has another claim or snapshot of that name. */
  readonly isReplaced: boolean
  /** Whether the owner is not bound yet. The volume or content then appears only if the host has an object for it. */
  readonly isPending: boolean
  /** Set if the owner is a `Lost` claim, whose data the host lacks. */
  readonly isLost?: true
  readonly outcome: 'retained' | 'deleted'
}

/** Objects by their key in a backup. Only the keys that {@link isStorageKey} accepts are read. */
export type StorageObjects = ReadonlyMap<string, KubeObject>

/** Whether a key is that of a claim, volume, snapshot or snapshot content. */
export const isStorageKey = (key: string): boolean =>
  RETAINABLE.some(({ group, owners, volumes }) => [owners, volumes].some((one) => key.startsWith(prefixOf(group, one))))

/** Lists the data on the host whose claim or snapshot a restore in place removes. */
export function listNewerVolumes(
  current: StorageObjects,
  saved: StorageObjects,
  { deleteNewerVolumes = false }: { readonly deleteNewerVolumes?: boolean | undefined } = {},
): NewerVolume[] {
  return RETAINABLE.flatMap((kind) => {
    const [now, then] = [indexByKind(kind, current), indexByKind(kind, saved)]
    return [...now.owners].flatMap(([path, owner]): NewerVolume[] => {
      const { namespace = '', name: ownerName = '', uid = '' } = owner.metadata
      const successor = then.owners.get(path)
      if (successor?.metadata.uid === uid) return []
      const boundTo = findBoundName(owner, now.volumes)
      const name = boundTo ?? `${kind.namePrefix}${uid}`
      const volume = now.volumes.get(name)
      if (volume === undefined ? boundTo !== undefined : !isMirroredFromHost(volume)) return []
      // The volume returns to the owner that it had at the time of the backup.
      const before = then.volumes.get(name)
      const reference = before?.['spec']?.[kind.referenceField]
      const earlierOwner = then.owners.get(`${reference?.namespace}/${reference?.name}`)
      if (earlierOwner !== undefined && earlierOwner.metadata.uid === reference.uid) return []
      const hasRetainPolicy = [volume, before].some((one) => one?.['spec']?.[kind.policyField] === 'Retain')
      return [
        {
          kind: kind.group === '' ? 'PersistentVolume' : 'VolumeSnapshotContent',
          name,
          owner: { namespace, name: ownerName },
          isReplaced: successor !== undefined,
          isPending: volume === undefined,
          ...(owner['status']?.phase === 'Lost' && { isLost: true as const }),
          outcome: deleteNewerVolumes && !hasRetainPolicy ? 'deleted' : 'retained',
        },
      ]
    })
  })
}

/** Returns the owners by `NAMESPACE/NAME`, and the volumes or contents by name. */
function indexByKind({ group, owners, volumes }: Retainable, objects: StorageObjects) {
  const select = (resource: string): KubeObject[] =>
    [...objects].filter(([key]) => key.startsWith(prefixOf(group, resource))).map(([, object]) => object)
  return {
    owners: new Map(select(owners).map((one) => [`${one.metadata.namespace}/${one.metadata.name}`, one])),
    volumes: new Map(select(volumes).map((one) => [one.metadata.name, one])),
  }
}

/** A content that the tenant has created stands for the mirrored content that its handle names. */
function findBoundName(
  { spec, status }: KubeObject,
  volumes: ReadonlyMap<string | undefined, KubeObject>,
): string | undefined {
  const name: string | undefined =
    spec?.volumeName ?? status?.boundVolumeSnapshotContentName ?? spec?.source?.volumeSnapshotContentName
  const bound = volumes.get(name)
  return bound === undefined || isMirroredFromHost(bound) ? name : (bound['spec']?.source?.snapshotHandle ?? name)
}

/** Returns the lines that say how to use or delete the retained ones among `volumes`, or none if there are none. */
export function formatBindingAdvice(volumes: readonly NewerVolume[]): string[] {
  const retained = volumes.filter(({ outcome, isLost }) => outcome === 'retained' && !isLost)
  const has = (wanted: NewerVolume['kind']): boolean => retained.some(({ kind }) => kind === wanted)
  const lines: string[] = []
  if (has('PersistentVolume'))
    lines.push(
      'To bind a retained volume again, reserve it in the virtual cluster, and then create a claim of that name with spec.volumeName and the class, size and modes of the volume:',
      `  kubectl patch pv VOLUME -p '{"spec":{"claimRef":{"namespace":"NAMESPACE","name":"CLAIM","uid":null}}}'`,
    )
  if (has('VolumeSnapshotContent'))
    lines.push(
      'To bind a retained snapshot again, reserve its content in the virtual cluster, and then create a VolumeSnapshot of that name with spec.source.volumeSnapshotContentName:',
      `  kubectl patch volumesnapshotcontent CONTENT --type merge -p '{"spec":{"volumeSnapshotRef":{"namespace":"NAMESPACE","name":"SNAPSHOT","uid":null}}}'`,
    )
  if (retained.some(({ isReplaced }) => isReplaced))
    lines.push(
      'Where the backup has brought back an earlier claim or snapshot of the same name, choose another name.',
      `If the host's backup tool then reports that the earlier one exists, do not delete that host object, which has the newer data. Restore it under another NAME with the annotation tenantry.dev/host-name=NAME; see ${formatDocsLink('operations/backup-and-restore.md#restore-a-host-claim-whose-name-is-taken')}`,
    )
  if (lines.length > 0)
    lines.push(
      'Retained data counts against the quota until its PersistentVolume or VolumeSnapshotContent is deleted. The policy stays Retain, also after a restore of a later backup.',
    )
  return lines
}
