/**
 * Charges retained volumes and snapshot contents to the quota of a virtual cluster, as the claims and snapshots that
 * the host keeps for them. The usage is computed from the newest state at each write, so deleting a claim never frees
 * its quota in between.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { Quantities } from '../../machinery/pod-resources.ts'
import { addQuantities, signOf, subtractQuantities, type Quantity } from '../../machinery/quantity.ts'
import { evaluatorFor } from '../../machinery/quota/usage.ts'
import type { Range } from '../../store/contract.ts'
import { objectOf } from '../contract.ts'
import { prefixOf } from '../registry/key.ts'
import { isMirroredFromHost } from './contract.ts'
import { ANY_TIME } from './usage-counter.ts'

const SNAPSHOTS = 'snapshot.storage.k8s.io'

/** The kinds whose data can outlive their owner, with their resources and the fields of their spec. */
export const RETAINABLE = [
  {
    group: '',
    owners: 'persistentvolumeclaims',
    volumes: 'persistentvolumes',
    namePrefix: 'pvc-',
    referenceField: 'claimRef',
    policyField: 'persistentVolumeReclaimPolicy',
    classField: 'storageClassName',
    classGroup: 'storage.k8s.io',
    classes: 'storageclasses',
  },
  {
    group: SNAPSHOTS,
    owners: 'volumesnapshots',
    volumes: 'volumesnapshotcontents',
    namePrefix: 'snapcontent-',
    referenceField: 'volumeSnapshotRef',
    policyField: 'deletionPolicy',
    classField: 'volumeSnapshotClassName',
    classGroup: SNAPSHOTS,
    classes: 'volumesnapshotclasses',
  },
] as const

export type Retainable = (typeof RETAINABLE)[number]

/** Keeps a deleted VolumeSnapshotContent until the syncer has applied its deletion policy. */
export const SNAPSHOT_DATA_FINALIZER = 'tenantry.dev/snapshot-data'

/** Whether a mirrored content keeps its snapshot, and its share of the quota, even after it is deleted. */
export const isHeldForBackup = ({ metadata, spec }: KubeObject): boolean =>
  spec?.deletionPolicy === 'Retain' && metadata.finalizers?.includes(SNAPSHOT_DATA_FINALIZER) === true

/** @param prefix of the keys of a resource */
export const findRetainable = (prefix: string): Retainable | undefined =>
  RETAINABLE.find(({ group, owners }) => prefixOf(group, owners) === prefix)

const getNamedVolume = ({ spec }: KubeObject): string | undefined =>
  spec?.volumeName ?? spec?.source?.volumeSnapshotContentName

/**
 * Adds to `used` what retained volumes or contents use beyond the claims or snapshots that name them.
 *
 * @param incoming a claim or snapshot that is being written
 */
export function addRetainedUsage(range: Range, kind: Retainable, used: Quantities, incoming?: KubeObject): Quantities {
  const retained = listRetained(range, kind)
  if (retained.length === 0) return used
  const evaluator = evaluatorFor(kind.group, kind.owners)!
  const owners = range.list(prefixOf(kind.group, kind.owners)).entries.flatMap(({ key }) => {
    const entry = range.latest(key)
    return entry === undefined ? [] : [objectOf(entry)]
  })
  // Only one owner of a volume is credited, and a stored one takes precedence.
  const byVolume = new Map(
    [...(incoming === undefined ? [] : [incoming]), ...owners].map((one) => [getNamedVolume(one), one]),
  )
  const total = new Map<string, Quantity>(used)
  for (const { metadata, spec } of retained) {
    const owner = byVolume.get(metadata.name)
    const credit = owner && evaluator.usage(owner, ANY_TIME)
    const asClaim = {
      metadata: {},
      spec: { storageClassName: spec.storageClassName, resources: { requests: spec.capacity } },
    }
    for (const [name, amount] of evaluator.usage(asClaim, ANY_TIME)) {
      const [sum, credited] = [total.get(name), credit?.get(name)]
      const excess = credited === undefined ? amount : subtractQuantities(amount, credited)
      if (sum !== undefined && signOf(excess) > 0) total.set(name, addQuantities(sum, excess))
    }
  }
  return total
}

/** The mirrored volumes or contents that outlive the claim or snapshot that they were provisioned for. */
function listRetained(range: Range, kind: Retainable): KubeObject[] {
  const ownerPrefix = prefixOf(kind.group, kind.owners)
  return range
    .list(prefixOf(kind.group, kind.volumes))
    .entries.map((entry) => objectOf(entry))
    .filter((volume) => {
      if (!isMirroredFromHost(volume)) return false
      const { namespace, name, uid } = volume['spec']?.[kind.referenceField] ?? {}
      const keepsData = volume.metadata.deletionTimestamp === undefined || isHeldForBackup(volume)
      if (!uid) return keepsData
      const owner = range.latest(`${ownerPrefix}${namespace}/${name}`)
      if (owner !== undefined && objectOf(owner).metadata.uid === uid)
        return volume.metadata.name !== `${kind.namePrefix}${uid}`
      return volume['spec'][kind.policyField] === 'Retain' && keepsData
    })
}
