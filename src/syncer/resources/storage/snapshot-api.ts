/** The VolumeSnapshot API. A cluster serves it only if its CRDs are installed. */
import type { Resource } from '../../../client/contract.ts'

export const SNAPSHOTS = 'snapshot.storage.k8s.io'

const of = (resource: string, kind: string, namespaced: boolean): Resource => ({
  group: SNAPSHOTS,
  version: 'v1',
  resource,
  kind,
  namespaced,
})

export const volumeSnapshots = of('volumesnapshots', 'VolumeSnapshot', true)
export const volumeSnapshotClasses = of('volumesnapshotclasses', 'VolumeSnapshotClass', false)
export const volumeSnapshotContents = of('volumesnapshotcontents', 'VolumeSnapshotContent', false)
