/** What managers have stored about the deletion of host data. Never adapt these values to a change. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { PendingRestores } from '../../src/manager/backup/pending-restores.ts'
import { UseMarks } from '../../src/syncer/lifecycle/storage/use-marks.ts'

const ID = '5b0c1f0e-7a52-4c55-9d0b-3f6f2f1c8a11'

test('the name of a stored upload decides whether its restore deletes newer volumes', () => {
  for (const [kind, newVolumes, deleteNewerVolumes] of [
    ['same', false, undefined],
    ['new-volumes', true, undefined],
    ['same-delete-newer', false, true],
    ['new-volumes-delete-newer', true, true],
  ] as const) {
    using dir = mkdtempDisposableSync(join(tmpdir(), 'tenantry-uploads-'))
    writeFileSync(join(dir.path, `${ID}.${kind}`), '')
    const pending = new PendingRestores(dir.path).get(ID)
    assert.deepEqual(
      [pending.copy, pending.newVolumes, pending.deleteNewerVolumes],
      [false, newVolumes, deleteNewerVolumes],
    )
  }
})

test('the stored annotations of a host claim decide whether its deletion may follow that of its owner', async () => {
  const session = { tenant: { client: { list: async () => ({ metadata: { resourceVersion: '1000000900' } }) } } }
  for (const [annotations, expected] of [
    [{ 'tenantry.dev/host-uid': ID, 'tenantry.dev/revision': '1000000412' }, true],
    [{ 'tenantry.dev/host-uid': ID, 'tenantry.dev/revision': '412' }, false],
    [{ 'tenantry.dev/host-uid': 'original', 'tenantry.dev/revision': '1000000412' }, false],
    [{ 'tenantry.dev/revision': '1000000412' }, false],
    [{ 'tenantry.dev/expendable': ID, 'tenantry.dev/revision': '412' }, true],
    [{ 'tenantry.dev/expendable': 'original', 'tenantry.dev/revision': '1000000412' }, false],
  ])
    assert.equal(await new UseMarks().wasInUse(session, { metadata: { uid: ID, annotations } }), expected)
})
