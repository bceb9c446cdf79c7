import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantView } from '../../fixture.ts'
import { snapshots } from './snapshot.ts'

test('a snapshot without a class gets the default class of its claim, once the claim exists', () => {
  const snapshot = {
    kind: 'VolumeSnapshot',
    metadata: { name: 'monday', namespace: 'shop', uid: 's' },
    spec: { source: { persistentVolumeClaimName: 'data' } },
  }
  const view = tenantView({ classes: { daily: 'host' } })
  assert.deepEqual(snapshots.toHost(snapshot, view), {
    absent: 'spec.source.persistentVolumeClaimName is "data", which does not exist or is not on the host yet',
  })
  const claim = { kind: 'PersistentVolumeClaim', metadata: { name: 'data' }, spec: {} }
  assert.deepEqual(snapshots.toHost(snapshot, { ...view, claim: () => claim }), {
    absent: 'spec.volumeSnapshotClassName is not set, and no class is the default; offered: daily',
  })
})
