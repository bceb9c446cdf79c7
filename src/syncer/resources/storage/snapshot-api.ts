/** The VolumeSnapshot API. A cluster serves it only if its CRDs are installed. */
import type { Resource } from '../../../client/contract.ts'

export const SNAPSHOT_API_GROUP = 'snapshot.storage.k8s.io'

const defineResource = (resource: string, kind: string, namespaced: boolean): Resource => ({
  group: SNAPSHOT_API_GROUP,
  version: 'v1',
  resource,
  kind,
  namespaced,
})

export const volumeSnapshots = defineResource('volumesnapshots', 'VolumeSnapshot', true)
export const volumeSnapshotClasses = defineResource('volumesnapshotclasses', 'VolumeSnapshotClass', false)
export const volumeSnapshotContents = defineResource('volumesnapshotcontents', 'VolumeSnapshotContent', false)
