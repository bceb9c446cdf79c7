/**
 * Nested virtual clusters, three levels deep, with a manager in each. Pods of the innermost cluster run on the host,
 * subject to the limits of every enclosing cluster.
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { silentLog } from '../../src/cluster/log.ts'
import { Runtime } from '../../src/cluster/runtime/runtime.ts'
import { openStore } from '../../src/cluster/storage/store.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import { createManager } from '../../src/manager/setup.ts'
import type { Manager } from '../../src/manager/manager.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { asAccount } from '../support/account.ts'
import { eventually } from '../support/eventually.ts'
import { at as installed, ManagedHost } from '../support/managers.ts'
import { Tenantry } from '../support/tenantry.ts'

/** Names of the maximum length. */
const NAMESPACE = `shop-${'n'.repeat(58)}`
const DEPLOYMENT = `web-${'d'.repeat(42)}`
const at = { namespace: NAMESPACE }
const IMAGE = 'registry.example/tenantry:1'
/** The number of pods that fit in the innermost cluster. */
const CAPACITY = 3
/** The outermost cluster's quota, which covers everything nested in it, including two installations of three pods each. */
const QUOTA = CAPACITY + 6

interface Level {
  readonly object: VirtualCluster
  /** The tenant's client. */
  readonly client: Client
  readonly kubeconfig: string
}

/** Creates a virtual cluster with a manager that runs on `host`. */
async function level(host: Client, manager: Manager, name: string, isolation: object): Promise<Level> {
  const kind = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster' }
  const created = await host.create<VirtualCluster>(
    resources.virtualclusters,
    { ...kind, metadata: { name }, spec: { isolation } },
    installed,
  )
  await eventually(`${name} runs`, async () => {
    const { status } = await host.get<VirtualCluster>(resources.virtualclusters, name, installed)
    return status?.phase === 'Running'
  })
  const { admin: client, kubeconfig } = manager.controlPlane(created.metadata.uid!)!
  return { object: created, client, kubeconfig }
}

suite('tenants of tenants', () => {
  const ends = new AsyncDisposableStack()
  const cli = ends.use(new Tenantry())
  let host: ManagedHost
  let outer: Level
  let middle: Level
  let inner: Level

  /** Installs the manager in a virtual cluster, as its tenant would. */
  async function install({ object, client, kubeconfig }: Level): Promise<Manager> {
    const file = join(cli.home, object.metadata.name!)
    writeFileSync(file, kubeconfig, { mode: 0o600 })
    const { code, stderr } = await cli.run(`install --image ${IMAGE} --kubeconfig ${file}`)
    assert.equal(code, 0, stderr)
    const runtime = ends.adopt(
      new Runtime({ log: silentLog, store: await openStore({ store: 'memory', dataDir: '' }) }),
      (one) => one.close(),
    )
    // Containers do not run on simulated nodes, so this process acts as the installed manager, with its permissions.
    const connection = parseKubeconfig(await asAccount(client, kubeconfig, installed.namespace, 'tenantry'))
    const nestedClient = ends.adopt(new HttpsClient(connection), (one) => one.close())
    const setup = {
      store: 'memory',
      dataDir: host.path('inner'),
      host: nestedClient,
      connection,
      runtime,
      log: silentLog,
    } as const
    const manager = ends.adopt(createManager(setup), (one) => one.stop())
    await manager.start()
    return manager
  }

  before(async () => {
    host = ends.use(await ManagedHost.start())
    const gvisor = {
      apiVersion: 'node.k8s.io/v1',
      kind: 'RuntimeClass',
      metadata: { name: 'gvisor' },
      handler: 'runsc',
    }
    await host.client.create(resources.runtimeclasses, gvisor)
    const first = ends.use(await host.manager('outer'))
    const sandboxed = { profile: 'sandboxed', runtimeClass: 'gvisor', quota: { pods: QUOTA } }
    outer = await level(host.client, first.manager, 'outer', sandboxed)
    middle = await level(outer.client, await install(outer), 'middle', {})
    // Its creator tries to grant it all permissions, and cannot.
    inner = await level(middle.client, await install(middle), 'inner', { profile: 'trusted' })
    await inner.client.create(resources.namespaces, {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: NAMESPACE },
    })
    await eventually('pods have an account', () => inner.client.get(resources.serviceaccounts, 'default', at))
  })
  after(() => ends.disposeAsync())

  /** The host pods of the innermost cluster. */
  const synced = async (): Promise<readonly KubeObject[]> =>
    (await host.client.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })).items.filter(
      ({ spec }) => spec.containers[0].image !== IMAGE,
    )
  const pods = async () => (await inner.client.list(resources.pods, at)).items
  const runs = (pod: KubeObject): boolean => pod['status']?.phase === 'Running'
  /** Returns what the innermost tenant sees reported about an object. */
  const waitForMessage = (name: string, message: RegExp) =>
    eventually(`${name} reports ${String(message)}`, async () => {
      const { items } = await inner.client.list(resources.events, at)
      return items.some((event) => event['involvedObject'].name === name && message.test(event['message'] as string))
    })

  test('a Deployment in the innermost ends in pods on the host, and their status comes back', async () => {
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'web' }] } }
    const spec = { replicas: 2, selector: { matchLabels: labels }, template }
    await inner.client.create(
      resources.deployments,
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: DEPLOYMENT }, spec },
      at,
    )
    await eventually('the virtual cluster is available', async () => {
      const { status } = await inner.client.get(resources.deployments, DEPLOYMENT, at)
      return (status as { availableReplicas?: number }).availableReplicas === 2
    })
    const seen = (all: readonly KubeObject[]) =>
      all.map(({ spec, status }) => `${spec.nodeName} ${status.podIP} ${status.phase}`).toSorted()
    const there = await synced()
    assert.deepEqual(seen(await pods()), seen(there))
    assert.equal(new Set(there.map(({ status }) => status.podIP as string)).size, 2)
  })

  test('the isolation of outer clusters applies to inner clusters', async () => {
    for (const { spec } of await synced()) assert.equal(spec.runtimeClassName, 'gvisor')
    const containers = [{ name: 'c', image: 'i', securityContext: { privileged: true } }]
    await inner.client.create(
      resources.pods,
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'root' }, spec: { containers } },
      at,
    )
    await waitForMessage('root', /privileged/)
    assert.equal((await synced()).length, 2)
    await inner.client.delete(resources.pods, 'root', at)
  })

  test('so do their quotas', async () => {
    const scale = (replicas: number) =>
      inner.client.patch(resources.deployments, DEPLOYMENT, { type: 'merge', body: { spec: { replicas } } }, at)
    await scale(CAPACITY + 1)
    const left = await eventually('all pods within the quota run', async () => {
      const all = await pods()
      return all.length === CAPACITY + 1 && all.filter(runs).length === CAPACITY && all.find((pod) => !runs(pod))
    })
    await waitForMessage(left.metadata.name!, /exceeded quota/)
    assert.equal((await synced()).length, CAPACITY)
    await scale(1)
    await eventually('the host has one', async () => (await synced()).length === 1)
  })

  test('deletion leaves nothing, from the innermost to the outermost', async () => {
    await middle.client.delete(resources.virtualclusters, 'inner', installed)
    await eventually('the host has no pod', async () => (await synced()).length === 0)
    await outer.client.delete(resources.virtualclusters, 'middle', installed)
    for (const [name, { client }] of Object.entries({ inner: middle, middle: outer }))
      await eventually(`${name} is gone`, async () => (await client.list(resources.virtualclusters)).items.length === 0)
    await host.client.delete(resources.virtualclusters, 'outer', installed)
    await eventually('no synced object remains', async () => (await host.listSyncedObjects()).length === 0)
  })
})
