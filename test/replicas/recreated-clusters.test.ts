/** Replicas agree on the cluster that gets the state id of a backup. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { restoreVolumes } from '../support/host-backup-tool.ts'
import { edit, files, loseHost, lost, removeFiles, STATE } from '../support/host-loss.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end } from '../support/tenantry.ts'
import { storageClassOf, VolumeUser } from '../support/volumes.ts'

before(loseHost)
after(removeFiles)

test(
  'a recreated cluster finds its claims on every replica, and an edited backup on none',
  { skip: skipWithoutPostgres() },
  async () => {
    await using server = await PostgresServer.start()
    const flags = '--lease-duration 60 --isolation {"networkPolicy":{},"quota":{"pods":5}}'
    await using set = await ReplicaSet.create(server, flags)
    const { host } = set
    await host.client.create(resources.storageclasses, storageClassOf('fast'))
    const replicas = await Promise.all([set.start(2), set.start(3)])
    await set.balanced(2)
    async function run(words) {
      const { code, stderr } = await set.cli.run(`${words} --timeout 600 --kubeconfig ${host.path('kubeconfig')}`)
      assert.equal(code, 0, stderr)
    }
    await restoreVolumes(host.client, lost.volumes)
    const findVolume = async (address) =>
      new VolumeUser(await set.connect('shop', address), host.client).mountedVolume('db')
    for (const { address } of replicas) {
      const name = await set.findName(address, 'thief')
      await run(`restore ${edit(files.shop, (head) => (head.virtualCluster.name = name))}`)
      assert.notEqual((await host.get(name)).metadata.annotations[STATE], lost.id)
    }

    await run(`restore ${files.shop}`)
    const holder = set.replicas.get((await host.get('shop')).status.replica)
    assert.equal(await findVolume(holder.address), lost.volume)
    await run('delete shop')
    await run(`restore ${files.shop}`)
    await end(holder.child, 'SIGTERM')
    await set.balanced(1)
    await restoreVolumes(host.client, lost.volumes)
    assert.equal(await findVolume(replicas.find((one) => one !== holder).address), lost.volume)
  },
)
