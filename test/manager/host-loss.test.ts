/** A cluster is recreated from its backup on a new host. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { restoreVolumes } from '../support/host-backup-tool.ts'
import { createUser, files, loseHost, lost, removeFiles, startSite } from '../support/host-loss.ts'

const { virtualclusters } = resources

before(loseHost)
after(removeFiles)

test('a recreated cluster finds the claims that were restored before it, and a failed attempt leaves them', async () => {
  await using site = await startSite()
  await restoreVolumes(site.client, lost.volumes)
  const restored = await site.listClaims()
  const changeSpec = (spec) => ({ ...spec, isolation: { quota: { pods: '0' } } })
  await assert.rejects(site.restore(files.shop, { changeSpec }), /quota/)
  await eventually(
    'the empty cluster is gone',
    async () => (await site.client.list(virtualclusters)).items.length === 0,
  )
  assert.deepEqual(await site.listClaims(), restored)

  await site.restore(files.shop)
  assert.equal(await site.findVolume(), lost.volume)
  await site.restart()
  assert.equal(await site.findVolume(), lost.volume)
  assert.deepEqual(await site.listClaims(), restored)
})

test('a cluster comes back less isolated only with the flag, or with a --set that names each field', async (t) => {
  await using site = await startSite({})
  const both = /less isolated .*: isolation.networkPolicy \(enabled -> disabled\), isolation.quota.pods \(5 -> none\)\./
  await assert.rejects(site.restore(files.shop), both)
  await assert.rejects(site.restore(files.shop, { as: 'copy' }), both)
  assert.deepEqual((await site.client.list(virtualclusters)).items, [])
  // This user cannot read the manager's defaults, so only the manager can refuse.
  await assert.rejects(site.restore(files.shop, {}, await createUser(site, t)), both)

  const set = (isolation) => ({ changeSpec: (spec) => ({ ...spec, isolation }) })
  await assert.rejects(
    site.restore(files.shop, set({ quota: { pods: '50' } })),
    /backup: isolation.networkPolicy [^,]*\./,
  )
  await site.restore(files.shop, { as: 'copy', ...set({ quota: { pods: '50' }, networkPolicy: {} }) })
  await site.restore(files.shop, { allowWeakerIsolation: true })
  assert.ok(site.lines.some((line) => line.startsWith('warning: virtual cluster "shop" is less isolated')))
  // A rollback changes no setting.
  await site.restore(files.shop)
})
