/** `spec.engine` changes on a running virtual cluster. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { connect } from 'node:tls'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { syncPods } from '../support/barrier.ts'
import { eventually } from '../support/eventually.ts'
import { Kubectl } from '../support/kubectl.ts'
import { findKubectl, SKIP_VARIANT, skipWithout } from '../support/kubernetes.ts'
import { at, deploy, ManagedHost } from '../support/managers.ts'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { findChildByTitle } from '../support/process-title.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const program = findKubectl()
const inDefault = { namespace: 'default' }

/** Starts a host, a manager process and the virtual cluster `moving`. */
async function startCluster(cleanup: AsyncDisposableStack, storeFlags = '') {
  const cli = cleanup.use(new Tenantry())
  const host = cleanup.use(await ManagedHost.start())
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  const startManager = async () => {
    const flags = `--kubeconfig ${host.path('kubeconfig')} --data-dir ${host.path('data')} ${storeFlags}`
    const { child } = await cli.start(`manager ${flags}`.trimEnd())
    return cleanup.adopt(child, async () => void (await end(child, 'SIGTERM')))
  }
  const firstManager = await startManager()
  await host.create('moving')
  await host.phase('moving', 'Running')
  const { data } = await host.client.get(resources.secrets, 'moving-kubeconfig', at)
  const setEngine = (engine: string) =>
    host.client.patch(resources.virtualclusters, 'moving', { type: 'merge', body: { spec: { engine } } }, at)
  return { host, firstManager, startManager, setEngine, kubeconfig: Buffer.from(data.kubeconfig, 'base64').toString() }
}

for (const store of ['sqlite', 'postgres', 'memory'])
  test(
    `a change of the engine keeps every acknowledged write, the kubeconfig and the pods on ${store}`,
    { skip: (store !== 'sqlite' && SKIP_VARIANT) || (store === 'postgres' && skipWithoutPostgres()) },
    async () => {
      await using cleanup = new AsyncDisposableStack()
      const url = store === 'postgres' && (await cleanup.use(await PostgresServer.start()).createDatabase())
      const storeFlags = `--store ${store}${url ? ` --database-url ${url}` : ''}`
      const { host, firstManager, startManager, setEngine, kubeconfig } = await startCluster(cleanup, storeFlags)
      let manager = firstManager
      const tenant = new HttpsClient(parseKubeconfig(kubeconfig))
      cleanup.defer(() => tenant.close())
      await deploy(tenant)
      const synced = await host.listSyncedObjects()

      const acknowledged: string[] = []
      let attempts = 0
      const write = async () => {
        const name = `note-${attempts++}`
        await tenant.create(resources.configmaps, { metadata: { name } }, inDefault)
        return acknowledged.push(name)
      }
      const checkEngine = async (engine: string) => {
        await eventually(`the ${engine} engine runs`, async () => {
          await write()
          const { metadata, status } = await host.get('moving')
          return status!.observedGeneration === metadata.generation
        })
        await eventually('a write succeeds', write)
        const child = findChildByTitle('tenantry cluster tenantry/moving', manager.pid)
        assert.equal(child !== undefined, engine === 'dedicated')
        const { items } = await tenant.list(resources.configmaps, inDefault)
        assert.deepEqual(
          acknowledged.filter((name) => !items.some(({ metadata }) => metadata.name === name)),
          [],
        )
        await syncPods(tenant, host.client)
        assert.deepEqual(await host.listSyncedObjects(), synced)
      }

      await setEngine('dedicated')
      if (store === 'sqlite') {
        await eventually('the process is starting', () =>
          findChildByTitle('tenantry cluster tenantry/moving', manager.pid),
        )
        await end(manager, 'SIGKILL')
        manager = await startManager()
      }
      await checkEngine('dedicated')
      await setEngine('packed')
      await checkEngine('packed')
      await eventually('an event closes the move', async () => {
        const { items } = await host.client.list(resources.events, at)
        return items.some(({ reason, message }) => reason === 'EngineChanged' && message.endsWith('packed'))
      })
    },
  )

test(
  'a change of the engine fails no Service write of kubectl',
  { skip: skipWithout(program, 'kubectl') },
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const { host, setEngine, kubeconfig } = await startCluster(cleanup)
    const kubectl = cleanup.use(new Kubectl(program!, kubeconfig))
    const countOnHost = async (prefix: string) =>
      (await host.client.list(resources.services)).items.filter(({ metadata }) => metadata.name.startsWith(prefix))
        .length

    for (const engine of ['dedicated', 'packed']) {
      const writes = ['a', 'b'].map((writer) => {
        const items = Array.from({ length: 50 }, (_, i) => ({
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: `${engine}-${writer}${i}` },
          spec: { ports: [{ port: 80 }] },
        }))
        const stdin = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
        return kubectl.try('create --validate=false -f -', { stdin })
      })
      await eventually('the first Service is on the host', async () => (await countOnHost(engine)) > 0)
      await setEngine(engine)
      for (const { code, stderr } of await Promise.all(writes)) assert.equal(code, 0, stderr)
      await eventually('each Service is on the host once', async () => (await countOnHost(engine)) === 100)
    }
  },
)

test('a change of the engine resets no connection that is being established', async () => {
  await using cleanup = new AsyncDisposableStack()
  const { host, setEngine, kubeconfig } = await startCluster(cleanup)
  const { hostname, port } = new URL(parseKubeconfig(kubeconfig).server)
  const failures: string[] = []
  let target: string | undefined = 'packed'
  const keepConnecting = async () => {
    while (target !== undefined) {
      const socket = connect({ host: hostname, port: Number(port), rejectUnauthorized: false })
      const handshake = once(socket, 'secureConnect', { signal: AbortSignal.timeout(60_000) })
      await handshake.catch(({ code }) => failures.push(`${code} on the way to ${target}`))
      socket.destroy()
    }
  }
  const clients = Promise.all(Array.from({ length: 16 }, keepConnecting))
  try {
    for (target of Array.from({ length: 16 }, (_, i) => (i % 2 === 0 ? 'dedicated' : 'packed'))) {
      await setEngine(target)
      await eventually(`the ${target} engine runs`, async () => {
        const { metadata, status } = await host.get('moving')
        return status!.observedGeneration === metadata.generation
      })
    }
  } finally {
    target = undefined
    await clients
  }
  assert.deepEqual(failures, [])
})
