/** A release without workers and a supervisor take turns on the same data and host objects. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { extractCommit } from '../support/earlier-commit.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, running } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { findNameInWorker, listWorkers } from '../support/workers.ts'
import { readKubeconfig } from '../workers/installations.ts'

const WITHOUT_WORKERS = 'c46d4b524721ceaf8de1ed162ae623c0efe322fd'
const where = { namespace: 'default' }

for (const store of ['sqlite', 'postgres'])
  test(
    `workers and an earlier release adopt each other's clusters on ${store} without a restart of a pod`,
    { skip: store === 'postgres' && skipWithoutPostgres() },
    async () => {
      await using cleanup = new AsyncDisposableStack()
      const current = cleanup.use(new Tenantry())
      const tree = extractCommit(WITHOUT_WORKERS, join(current.home, 'earlier'))
      const earlier = cleanup.use(new Tenantry(join(tree, 'bin/tenantry.js')))
      const host = cleanup.use(await ManagedHost.start())
      const database = store === 'postgres' && (await cleanup.use(await PostgresServer.start()).createDatabase())
      writeFileSync(host.path('kubeconfig'), host.kubeconfig)
      const tenants = new Map<string, { client: HttpsClient; pods: string[] }>()
      const listPods = async (client) => (await running(client, 2)).map(({ metadata }) => metadata.uid)
      let turn = 0

      async function start(program: Tenantry) {
        const words = `manager --kubeconfig ${host.path('kubeconfig')} --data-dir ${host.path('data')} --store ${store}`
        const flags = program === current ? ' --processes 2' : ''
        const { child } = await program.start(words + flags, database ? { TENANTRY_DATABASE_URL: database } : {})
        return cleanup.adopt(child, async () => void (await end(child, 'SIGKILL')))
      }

      async function create(name: string, spec = {}) {
        await host.create(name, { spec })
        await host.phase(name, 'Running')
        const client = new HttpsClient(parseKubeconfig(await readKubeconfig(host, name)))
        await deploy(cleanup.adopt(client, () => client.close()))
        await client.patch(
          resources.configmaps,
          'settings',
          { type: 'merge', body: { data: { turn: `${turn}` } } },
          where,
        )
        tenants.set(name, { client, pods: await listPods(client) })
      }

      /** Each cluster has the last write under its first kubeconfig, and syncs the next one. */
      async function checkAdoption(synced: readonly string[]) {
        const previous = String(turn++)
        for (const [name, { client, pods }] of tenants) {
          const found = await eventually(`${name} responds`, () => client.get(resources.configmaps, 'settings', where))
          assert.equal(found.data.turn, previous)
          await client.patch(
            resources.configmaps,
            'settings',
            { type: 'merge', body: { data: { turn: `${turn}` } } },
            where,
          )
          assert.deepEqual(await listPods(client), pods)
        }
        await eventually('the host has the writes', async () => {
          const { items } = await host.client.list(resources.configmaps)
          return items.filter(({ data }) => data?.turn === String(turn)).length === tenants.size
        })
        assert.deepEqual(await host.listSyncedObjects(), synced)
      }

      let manager = await start(earlier)
      await create(findNameInWorker(0, 'packed'))
      await create(findNameInWorker(1, 'dedicated'), { engine: 'dedicated' })
      let synced = await host.listSyncedObjects()
      assert.equal(await end(manager, 'SIGTERM'), 0)

      manager = await start(current)
      await checkAdoption(synced)
      await create('suspect')
      const suspicion = { time: new Date().toISOString(), delayed: false, worker: '0' }
      const patch = { type: 'merge', body: { status: { quarantine: { suspicion } } } } as const
      await host.client.patch(resources.virtualclusters, 'suspect', patch, { ...at, subresource: 'status' })
      await eventually('the suspect has moved', () => listWorkers(manager.pid!).has('isolated'))
      synced = await host.listSyncedObjects()
      await checkAdoption(synced)
      await end(manager, 'SIGKILL')

      manager = await start(earlier)
      await checkAdoption(synced)
      assert.equal(await end(manager, 'SIGTERM'), 0)

      await start(current)
      await checkAdoption(synced)
    },
  )
