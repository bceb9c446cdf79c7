/** A cluster is recreated after its deletion, from an edited file, and on a host that lacks its namespace or class. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { restoreVolumes } from '../support/host-backup-tool.ts'
import {
  createUser,
  edit,
  files,
  GOLD,
  loseHost,
  lost,
  readHeader,
  removeFiles,
  startSite,
  STATE,
} from '../support/host-loss.ts'

const { virtualclusterclasses: classes, persistentvolumeclaims: claims, namespaces } = resources

before(loseHost)
after(removeFiles)

test('a recreated cluster finds the claims that are restored after it, also after its deletion', async () => {
  await using site = await startSite()
  await site.restore(files.shop)
  await site.remove('shop')
  const thief = edit(files.shop, (head) => (head.virtualCluster.name = 'thief'))
  assert.notEqual((await site.restore(thief)).metadata.annotations[STATE], lost.id)

  await site.restore(files.shop)
  const shop = await site.serve('shop')
  const getPhase = async () => (await shop.get(claims, 'data', { namespace: 'default' })).status.phase
  await eventually('the claim is Lost', async () => (await getPhase()) === 'Lost')
  await restoreVolumes(site.client, lost.volumes)
  assert.equal(await site.findVolume(), lost.volume)
  await eventually('the claim is Bound', async () => (await getPhase()) === 'Bound')

  // With the data id of the earlier cluster, retention would delete the backups of that cluster.
  await site.save('shop', `${files.shop}.later`)
  assert.match(readHeader(`${files.shop}.later`).dataId, new RegExp(`^${lost.id}-`))
})

test('an edited backup gets the state id of neither restored claims nor another cluster', async () => {
  await using site = await startSite()
  await restoreVolumes(site.client, lost.volumes)
  const restored = await site.listClaims()
  const other = (await site.host.create('other')).metadata.uid
  await site.serve('other')
  for (const id of [lost.id, other, '../manager']) {
    const file = edit(files.shop, (head) => {
      head.state.id = id
      Object.assign(head.virtualCluster, { namespace: 'thieves', annotations: { [STATE]: id } })
      head.namespaceLabels = { 'tenantry.dev/managed-by': 'tenantry', 'tenantry.dev/cluster-uid': other }
    })
    const { metadata } = await site.restore(file)
    assert.equal(metadata.annotations[STATE], metadata.uid)
    assert.ok(site.lines.splice(0).some((line) => line.includes(`did not get the state id ${id}`)))
    await site.remove('shop', { namespace: 'thieves' })
  }
  assert.deepEqual(await site.listClaims(), restored)
  const { metadata } = await site.client.get(namespaces, 'thieves')
  assert.deepEqual(metadata.labels, { 'kubernetes.io/metadata.name': 'thieves' })
})

test('a restore stops for a cluster that was created empty, and cannot use the restored claims', async () => {
  await using site = await startSite()
  await site.host.create('shop')
  await site.serve('shop')
  await restoreVolumes(site.client, lost.volumes)
  await assert.rejects(site.restore(files.shop), /the host has claims of the backup's state/)
  await site.remove('shop')
  await site.restore(files.shop)
  assert.equal(await site.findVolume(), lost.volume)
})

test("a restore creates the namespace with its labels and the class, with the user's own permissions", async (t) => {
  await using site = await startSite()
  await assert.rejects(
    site.restore(files.bank, {}, await createUser(site, t)),
    /lacks the namespace "finance".*forbidden/,
  )
  await site.client.create(namespaces, { metadata: { name: 'finance' } })
  await assert.rejects(site.restore(files.bank), { hint: /"kubectl label namespace finance tier=gold"/ })
  assert.deepEqual((await site.client.list(classes)).items, [])
  await site.client.delete(namespaces, 'finance')
  await eventually('the namespace is gone', () => site.client.get(namespaces, 'finance').then(() => false, Boolean))

  const { status } = await site.restore(files.bank)
  assert.equal(status.isolation.podSecurity, 'restricted')
  const { metadata, spec } = await site.client.get(classes, 'gold')
  assert.deepEqual([spec, metadata.annotations], [GOLD, undefined])
})

test('a cluster does not come back with a weaker class of the same name', async () => {
  await using site = await startSite()
  const gold = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualClusterClass', metadata: { name: 'gold' } }
  await site.client.create(classes, { ...gold, spec: { rules: { volumes: ['nfs'] } } })
  await assert.rejects(site.restore(files.bank), /isolation.podSecurity \(restricted -> baseline\), rules.volumes/)
})
