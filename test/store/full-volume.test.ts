/** The SQLite store and the manager on a small tmpfs. */
import assert from 'node:assert/strict'
import { statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, resources } from '../../src/index.ts'
import { put } from '../../src/store/contract.suite.ts'
import { sqliteStore } from '../../src/store/sqlite.ts'
import { eventually } from '../support/eventually.ts'
import { checkFailedWake, mountVolume, skip } from '../support/full-volume.ts'
import { freePort } from '../support/processes.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const KEY = 'core/configmaps/d/'

for (const [origin, valueBytes] of [
  ['this release', 2100],
  ['this release', 300_000],
  ['an earlier release', 2100],
  ['an earlier release', 300_000],
] as const)
  test(
    `sqliteStore drops values of ${valueBytes} bytes from a full volume, in a file of ${origin}`,
    { skip },
    async () => {
      using volume = mountVolume()
      const options = { file: join(volume.path, 'store.db'), loopCommits: Infinity, onError: () => undefined }
      if (origin !== 'this release') await (await sqliteStore(options)).close()
      const store = await sqliteStore({ ...options, essentialKeyspace: 'registry' })
      const [registry, kept] = [await store.open('registry'), await store.open('kept')]
      const value = 'v'.repeat(valueBytes)
      for (const round of [1, 2]) {
        const large = await store.open('large')
        const grow = () =>
          large.write(Array.from({ length: 300_000 / valueBytes }, (_, i) => put(KEY + (large.revision + i), value)))
        while (large.revision * valueBytes < 4 << 20) await grow()
        await assert.rejects(
          async () => {
            for (;;) await grow()
          },
          { code: 'full' },
        )
        volume.fill()
        await Promise.all([
          assert.rejects(kept.write([put(`${KEY}lost`, '')]), { code: 'full' }),
          registry.write([put(KEY + round, '')]),
        ])
        await assert.rejects(store.check(), { code: 'full' })
        volume.fill()
        await store.drop('large')
        await eventually('a write succeeds', () => kept.write([put(KEY + round, value)]))
        // Each request lets one batch of the dropped entries be removed.
        for (let i = 0; i < 200; i++) await store.ids()
        if (origin === 'this release') await eventually('the file shrinks', () => statfsSync(volume.path).bavail > 750)
      }
      await store.close()
      const reopened = await sqliteStore(options)
      for (const id of ['kept', 'registry'])
        assert.deepEqual(
          (await reopened.open(id)).list('').entries.map(({ key }) => key),
          [KEY + 1, KEY + 2],
        )
      await reopened.close()
    },
  )

test(
  'a manager with a full volume stays live, restarts, serves reads and deletes a virtual cluster',
  { skip },
  async () => {
    using volume = mountVolume()
    using cli = new Tenantry()
    await using host = await createCluster({ nodes: 1 })
    const kubeconfig = join(cli.home, 'host')
    writeFileSync(kubeconfig, host.kubeconfig)
    const [port, metricsPort] = [await freePort(), await freePort()]
    const start = () =>
      cli.start(
        `manager --kubeconfig ${kubeconfig} --data-dir ${volume.path}/data --probe-port ${port} --metrics-port ${metricsPort}`,
      )
    const probe = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).status
    const at = { namespace: 'default' }
    await using clients = new AsyncDisposableStack()
    const create = async (name: string) => {
      await host.client.create(resources.virtualclusters, { metadata: { name }, spec: {} }, at)
      const { data } = await eventually('the kubeconfig', () =>
        host.client.get(resources.secrets, `${name}-kubeconfig`, at),
      )
      return clients.adopt(new HttpsClient(parseKubeconfig(atob(data.kubeconfig)), { retries: 0 }), (client) =>
        client.close(),
      )
    }
    const write = (client: HttpsClient) =>
      client.create(resources.configmaps, { metadata: { generateName: 'a' }, data: { a: 'a'.repeat(500_000) } }, at)
    let { child } = await start()
    try {
      const [large, kept] = [await create('large'), await create('kept')]
      for (let i = 0; i < 8; i++) await write(large)
      const { metadata } = await write(kept)
      volume.fill()
      await assert.rejects(
        async () => {
          for (;;) await write(large)
        },
        ({ code, message, status }) =>
          code === 503 && message.includes('store is full') && !status.details?.retryAfterSeconds,
      )
      assert.deepEqual([await probe('/livez'), await probe('/readyz')], [200, 503])
      const metrics = await (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text()
      assert.match(metrics, /^tenantry_host_reachable 1$.*^tenantry_store_writable 0$/ms)
      assert.match(metrics, /^tenantry_virtual_cluster_status\{.*phase="Running".*\} 1$/m)

      await end(child, 'SIGKILL')
      volume.fill()
      ;({ child } = await start())
      await eventually('/readyz fails', async () => (await probe('/readyz')) === 503)
      await eventually('a read succeeds', () => kept.get(resources.configmaps, metadata.name, at))
      await host.client.delete(resources.virtualclusters, 'large', at)
      await eventually(
        'the deletion ends',
        async () => (await host.client.list(resources.virtualclusters)).items.length === 1,
      )
      await eventually('a write succeeds', () => write(kept))
      await eventually('/readyz passes', async () => (await probe('/readyz')) === 200)

      // The volume fills after a regular stop.
      await end(child, 'SIGTERM')
      volume.fill()
      ;({ child } = await start())
      await host.client.delete(resources.virtualclusters, 'kept', at)
      await eventually(
        'the second deletion ends',
        async () => (await host.client.list(resources.virtualclusters)).items.length === 0,
      )
    } finally {
      await end(child, 'SIGKILL')
    }
  },
)

test('a packed cluster that cannot wake on a full volume responds with the cause, and is backed up', { skip }, () =>
  checkFailedWake('packed'),
)
