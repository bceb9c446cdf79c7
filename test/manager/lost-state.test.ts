/**
 * When stored state and host objects diverge, missing state never causes a deletion, and matching state is reattached.
 */
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { after, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { resources, type VirtualCluster } from '../../src/index.ts'
import { at, deploy, ManagedHost, running, web, type RunningManager } from '../support/managers.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'

const reasonOf = ({ status }: VirtualCluster) => status!.conditions!.find((c) => c.type === 'Ready')!.reason

for (const placement of ['namespaces', 'single'] as const) {
  suite(`placement ${placement}`, { skip: placement === 'single' && SKIP_VARIANT }, () => {
    let host: ManagedHost
    before(async () => {
      host = await ManagedHost.start()
    })
    after(() => host[Symbol.asyncDispose]())

    /** A virtual cluster with two pods, whose manager has ended. */
    async function left(
      name: string,
      directory: string,
      engine = 'packed',
    ): Promise<{ synced: string[]; kubeconfig: string }> {
      await host.create(name, { spec: { placement, engine } })
      await using manager = await host.manager(directory)
      await deploy(await served(manager, name))
      const secret = await host.client.get(resources.secrets, `${name}-kubeconfig`, at)
      return {
        synced: await host.listSyncedObjects(),
        kubeconfig: Buffer.from(secret['data'].kubeconfig as string, 'base64').toString(),
      }
    }

    /** The tenant's client once this manager serves it. */
    function served({ manager }: RunningManager, name: string): Promise<Client> {
      return eventually(
        `${name} is served`,
        async () => manager.controlPlane((await host.get(name)).metadata.uid!)?.admin,
      )
    }

    /** Waits until the manager and the syncer have finished reconciling a virtual cluster and a full resync. */
    async function settle({ manager }: RunningManager, name: string): Promise<void> {
      await manager.settled(at.namespace, name)
      await manager.syncer.scan()
      for (const uid of manager.syncer.clustersOnHost().keys()) await manager.syncer.settled(uid)
    }

    async function decide(name: string, decision: string): Promise<void> {
      const body = { metadata: { annotations: { 'tenantry.dev/lost-state': decision } } }
      await host.client.patch(resources.virtualclusters, name, { type: 'merge', body }, at)
    }

    async function remove(name: string): Promise<void> {
      await host.client.delete(resources.virtualclusters, name, at)
      await eventually(`${name} is gone`, async () => {
        const { items } = await host.client.list(resources.virtualclusters, at)
        return items.every((object) => object.metadata.name !== name)
      })
      assert.deepEqual(await host.listSyncedObjects(), [])
    }

    test('an empty data directory deletes nothing from the host without confirmation', async () => {
      const { synced } = await left('red', 'a')
      {
        await using manager = await host.manager('empty')
        const waiting = await host.phase('red', 'Waiting')
        assert.equal(reasonOf(waiting), 'StateLost')
        await settle(manager, 'red')
        assert.deepEqual(await host.listSyncedObjects(), synced)
      }
      {
        await using manager = await host.manager('a')
        await running(await served(manager, 'red'), 2)
        await settle(manager, 'red')
        assert.deepEqual(await host.listSyncedObjects(), synced)
      }
      await using manager = await host.manager('empty')
      await host.phase('red', 'Waiting')
      await decide('red', 'nonsense')
      await host.phase('red', 'Failed')
      await decide('red', 'discard')
      const recreated = await served(manager, 'red')
      // The namespace stays as the host administrator created it, because the tenant has one of that name again.
      const objects = async () => (await host.listSyncedObjects()).filter((line) => !line.startsWith('namespaces'))
      await eventually('the old host objects are deleted', async () => (await objects()).length === 0)
      await eventually('the decision annotation is removed', async () => {
        const { annotations } = (await host.get('red')).metadata
        return annotations?.['tenantry.dev/lost-state'] === undefined
      })
      await deploy(recreated)
      await remove('red')
    })

    test('a recreated virtual cluster keeps its state and its pods', async () => {
      const { synced, kubeconfig } = await left('blue', 'b')
      const { annotations, uid } = (await host.get('blue')).metadata
      for (const metadata of [{ annotations }, {}]) {
        await host.client.patch(
          resources.virtualclusters,
          'blue',
          { type: 'merge', body: { metadata: { finalizers: null } } },
          at,
        )
        await host.client.delete(resources.virtualclusters, 'blue', at)
        assert.notEqual((await host.create('blue', { spec: { placement }, metadata })).metadata.uid, uid)
        await using manager = await host.manager('b')
        await running(await served(manager, 'blue'), 2)
        await settle(manager, 'blue')
        assert.deepEqual(await host.listSyncedObjects(), synced)
        const tenant = new HttpsClient({
          ...parseKubeconfig(kubeconfig),
          server: (await host.phase('blue', 'Running')).status!.endpoint!,
        })
        await running(tenant, 2)
        await tenant.close()
      }
      await using manager = await host.manager('b')
      await served(manager, 'blue')
      await remove('blue')
    })

    test('the same while the manager runs', async () => {
      const { synced } = await left('cyan', 'b')
      await using manager = await host.manager('b')
      await served(manager, 'cyan')
      const { uid } = (await host.get('cyan')).metadata
      await host.client.patch(
        resources.virtualclusters,
        'cyan',
        { type: 'merge', body: { metadata: { finalizers: null } } },
        at,
      )
      await host.client.delete(resources.virtualclusters, 'cyan', at)
      await eventually('cyan is released', () => manager.manager.controlPlane(uid!) === undefined)
      await settle(manager, 'cyan')
      assert.deepEqual(await host.listSyncedObjects(), synced)
      await host.create('cyan', { spec: { placement } })
      await running(await served(manager, 'cyan'), 2)
      assert.deepEqual(await host.listSyncedObjects(), synced)
      await remove('cyan')
    })

    test('a stale copy of the state is detected', async () => {
      await left('green', 'c')
      cpSync(host.path('c'), host.path('copy'), { recursive: true })
      {
        await using manager = await host.manager('c')
        const tenant = await served(manager, 'green')
        await tenant.create(resources.deployments, { ...web, metadata: { name: 'later' } }, { namespace: 'default' })
        await running(tenant, 4)
      }
      const synced = await host.listSyncedObjects()
      rmSync(host.path('c'), { recursive: true })
      await using manager = await host.manager('copy')
      const waiting = await host.phase('green', 'Waiting')
      assert.equal(reasonOf(waiting), 'StateOutdated')
      await settle(manager, 'green')
      assert.deepEqual(await host.listSyncedObjects(), synced)
      await decide('green', 'discard')
      await running(await served(manager, 'green'), 2)
      await eventually('objects created after the backup are deleted', async () => {
        const pods = (await host.listSyncedObjects()).filter((line) => line.startsWith('pods'))
        return pods.length === 2 && pods.every((line) => synced.includes(line))
      })
      await remove('green')
    })

    test('a missing or stale state is also detected for a dedicated control plane', async () => {
      await left('grey', 'd', 'dedicated')
      cpSync(host.path('d'), host.path('older'), { recursive: true })
      {
        await using manager = await host.manager('d')
        const tenant = await served(manager, 'grey')
        await tenant.create(resources.deployments, { ...web, metadata: { name: 'later' } }, { namespace: 'default' })
        await running(tenant, 4)
      }
      const synced = await host.listSyncedObjects()
      for (const [directory, reason] of [
        ['nothing', 'StateLost'],
        ['older', 'StateOutdated'],
      ] as const) {
        await using manager = await host.manager(directory)
        await eventually(reason, async () => reasonOf(await host.get('grey')) === reason)
        await settle(manager, 'grey')
        assert.deepEqual(await host.listSyncedObjects(), synced)
      }
      await using manager = await host.manager('d')
      await running(await served(manager, 'grey'), 4)
      assert.deepEqual(await host.listSyncedObjects(), synced)
      await remove('grey')
    })
  })
}
