/** A manager with workers recreates a cluster of a lost host, and loses none of its volumes. The steps share one manager. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { restoreVolumes } from '../support/host-backup-tool.ts'
import { files, loseHost, lost, removeFiles, STATE } from '../support/host-loss.ts'
import { at } from '../support/managers.ts'
import { claimOf, storageClassOf, VolumeUser } from '../support/volumes.ts'
import { SupervisedManager } from '../support/workers.ts'

let manager: SupervisedManager

async function run(words: string): Promise<string> {
  const { code, stderr } = await manager.cli.run(`${words} --namespace ${at.namespace} --timeout 600`)
  assert.equal(code, 0, stderr)
  return stderr
}
const openShop = async () => new VolumeUser(await manager.connect('shop'), manager.host.client)

before(async () => {
  await loseHost()
  manager = await SupervisedManager.start('--processes 2 --isolation {"networkPolicy":{},"quota":{"pods":5}}')
  await manager.host.client.create(resources.storageclasses, storageClassOf('fast'))
})
after(async () => {
  await manager[Symbol.asyncDispose]()
  removeFiles()
})

test('a cluster that is recreated in its own worker finds the claims that were restored before it', async () => {
  await restoreVolumes(manager.host.client, lost.volumes)
  await run(`restore ${files.shop} --set worker=dedicated`)
  await manager.waitForWorkers('0', '1', `${at.namespace}/shop`)
  assert.equal((await manager.host.get('shop')).metadata.annotations[STATE], lost.id)
  assert.equal(await (await openShop()).mountedVolume('db'), lost.volume)
})

test('a restore in a worker retains a newer volume, and names it', async () => {
  const shop = await openShop()
  const { volume, hostVolume } = await shop.bind(claimOf('newer'))
  assert.match(await run(`restore ${files.shop}`), new RegExp(volume))
  await shop.reachesPhase(volume, 'Released')
  assert.equal((await manager.host.client.get(resources.persistentvolumes, hostVolume)).status.phase, 'Bound')
})

test('the worker of the shard gives the same state id to the next cluster, which finds claims that return later', async () => {
  const { client } = manager.host
  await run('delete shop')
  await eventually(
    'the volumes are gone',
    async () => (await client.list(resources.persistentvolumes)).items.length === 0,
  )
  await run(`restore ${files.shop}`)
  await manager.waitForWorkers('0', '1')
  assert.equal((await manager.host.get('shop')).metadata.annotations[STATE], lost.id)
  await restoreVolumes(client, lost.volumes)
  assert.equal(await (await openShop()).mountedVolume('db'), lost.volume)
})
