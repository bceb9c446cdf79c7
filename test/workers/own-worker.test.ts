/** `spec.worker` with real workers, in each state of a virtual cluster. The steps share one manager. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway } from '../support/gateway.ts'
import { at, deploy, ManagedHost, running } from '../support/managers.ts'
import { findNameInWorker, SupervisedManager } from '../support/workers.ts'

const FLAGS = '--processes 2 --rules {"ingressClasses":["web"],"exclusiveHosts":true}'
const where = { namespace: 'default' }
const mateName = findNameInWorker(0, 'mate')
const ownName = findNameInWorker(0, 'own')
let manager: SupervisedManager
let gateway: Gateway
let host: ManagedHost
let mate: Client
let own: Client

const edit = (name: string, spec: object) =>
  host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec } }, at)
const waitForOwnWorkers = (...names: string[]) =>
  manager.waitForWorkers('0', '1', ...names.map((name) => `${at.namespace}/${name}`))
const waitForCondition = (name: string, type: string, reason: string) =>
  eventually(`${type} of ${name} has the reason ${reason}`, async () =>
    (await host.get(name)).status?.conditions?.find((one) => one.type === type && one.reason === reason),
  )
const write = (tenant: Client, name: string) =>
  eventually(`${name} is written`, () => tenant.create(resources.configmaps, { metadata: { name } }, where))

async function run(words: string): Promise<string> {
  const { code, stdout, stderr } = await manager.cli.run(`${words} --namespace ${at.namespace}`)
  assert.equal(code, 0, stderr)
  return stdout + stderr
}

/** Returns the requirement for the state id in each worker's watch of pods. */
function listPodSelections(): string[] {
  const urls = [...gateway.watches].map(({ url }) => new URL(url, 'http://host'))
  const selectors = urls
    .filter(({ pathname }) => pathname === '/api/v1/pods')
    .map(({ searchParams }) => searchParams.get('labelSelector') ?? '')
  return selectors.flatMap((selector) => /cluster-uid (.*?\))/.exec(selector)?.[1] ?? []).toSorted()
}

before(async () => {
  manager = await SupervisedManager.start(FLAGS, undefined, async (kubeconfig) => {
    await (gateway = new Gateway(kubeconfig)).start()
    return gateway.kubeconfig
  })
  host = manager.host
  await host.client.create(resources.ingressclasses, { metadata: { name: 'web' }, spec: { controller: 'a.example/b' } })
  mate = await manager.create(mateName)
})
after(async () => {
  await manager[Symbol.asyncDispose]()
  await gateway[Symbol.asyncDispose]()
})

test('a new cluster starts in its own worker, and waits while that starts', async () => {
  // A starting worker lists the storage classes of the host.
  const started = Promise.withResolvers<void>()
  gateway.hold = (request) => (request.endsWith('/storageclasses') ? started.promise : undefined)
  const created = run(`create ${ownName} --worker dedicated`)
  await waitForOwnWorkers(ownName)
  assert.equal((await host.get(ownName)).status!.endpoint, undefined)
  started.resolve()
  await created
  own = await manager.connect(ownName)
  await deploy(own)
  assert.match(await run(`status ${ownName}`), /^Worker: +dedicated$/m)
})

test('only its own worker watches the host objects of a cluster, and a move restarts no pod', async () => {
  const { uid } = (await host.get(ownName)).metadata
  const separated = [`in (none,${uid})`, `notin (${uid})`].join()
  await eventually('the watches are separated', () => listPodSelections().join() === separated)
  const synced = await host.listSyncedObjects()
  const pods = (await running(own, 2)).map(({ metadata }) => metadata.uid)
  for (const worker of ['shared', 'dedicated']) {
    const { metadata } = await edit(ownName, { worker })
    await waitForOwnWorkers(...(worker === 'shared' ? [] : [ownName]))
    await eventually('the watches follow', () => listPodSelections().join() === (worker === 'shared' ? '' : separated))
    await eventually('the edit is applied', async () => {
      return (await host.get(ownName)).status!.observedGeneration === metadata.generation
    })
    await write(own, `in-${worker}`)
    assert.deepEqual(await host.listSyncedObjects(), synced)
    assert.deepEqual(
      (await running(own, 2)).map(({ metadata }) => metadata.uid),
      pods,
    )
  }
})

test('two workers never both publish a host name', async () => {
  const ingress = { metadata: { name: 'shop' }, spec: { ingressClassName: 'web', rules: [{ host: 'shop.example' }] } }
  const isCreation = (request: string) => /^POST .*ingresses$/.test(request)
  const decided = Promise.withResolvers<void>()
  gateway.hold = (request) => (isCreation(request) ? decided.promise : undefined)
  const rival = await manager.create(findNameInWorker(1, 'rival'))
  await rival.create(resources.ingresses, ingress, where)
  await eventually('the first worker writes', () => gateway.requests.some(isCreation))
  await mate.create(resources.ingresses, ingress, where)
  // The second worker handles the Ingress before this later Service.
  await mate.create(resources.services, { metadata: { name: 'later' }, spec: { ports: [{ port: 80 }] } }, where)
  await eventually('the Service is synced', async () => (await host.listSyncedObjects()).join().includes('later'))
  decided.resolve()
  await eventually('the second tenant gets a warning', async () =>
    JSON.stringify(await mate.list(resources.events, where)).includes('shop.example is already in use'),
  )
  // The path names the host namespace of the tenant.
  assert.equal(new Set(gateway.requests.filter(isCreation)).size, 1)
})

test('a paused cluster has no worker, except for a restore', async () => {
  await run(`backup ${ownName} -o ${host.path('backup')}`)
  await write(own, 'after-backup')
  await edit(ownName, { paused: true })
  await host.phase(ownName, 'Paused')
  await waitForOwnWorkers()
  await Promise.all([run(`restore ${host.path('backup')} ${ownName}`), waitForOwnWorkers(ownName)])
  await waitForOwnWorkers()
  await edit(ownName, { paused: false })
  await waitForOwnWorkers(ownName)
  await host.phase(ownName, 'Running')
  await running(own, 2)
  await assert.rejects(own.get(resources.configmaps, 'after-backup', where), /not found/)
})

test('a sleeping cluster wakes in its own worker, and a deletion ends that worker', async () => {
  const workers = manager.listWorkers()
  await edit(ownName, { sleep: { afterIdle: '1s' } })
  await host.phase(ownName, 'Sleeping')
  await write(own, 'awake')
  assert.deepEqual(manager.listWorkers(), workers)
  const { uid } = (await host.get(ownName)).metadata
  await host.client.delete(resources.virtualclusters, ownName, at)
  await waitForOwnWorkers()
  await assert.rejects(host.get(ownName), /not found/)
  const { items } = await host.client.list(resources.namespaces, { labelSelector: `tenantry.dev/cluster-uid=${uid}` })
  assert.deepEqual(items, [])
})

test('a class supplies the worker of a running cluster, its fork and its restored copy', async () => {
  const spec = { defaults: { worker: 'dedicated' } }
  await host.client.create(resources.virtualclusterclasses, { metadata: { name: 'apart' }, spec })
  await edit(mateName, { className: 'apart' })
  await waitForOwnWorkers(mateName)
  await write(mate, 'copied')
  await run(`backup ${mateName} -o ${host.path('mate')}`)
  await run(`restore ${host.path('mate')} --as copy`)
  await run(`fork ${mateName} fork`)
  await waitForOwnWorkers(mateName, 'copy', 'fork')
  for (const name of ['copy', 'fork']) {
    await (await manager.connect(name)).get(resources.configmaps, 'copied', where)
    await host.client.delete(resources.virtualclusters, name, at)
  }
  await edit(mateName, { className: '' })
  await waitForOwnWorkers()
})

test('a restore is refused if the class no longer gives the cluster its own worker', async () => {
  const body = { spec: { defaults: null } }
  await host.client.patch(resources.virtualclusterclasses, 'apart', { type: 'merge', body })
  const { code, stderr } = await manager.cli.run(`restore ${host.path('mate')} --as weaker -n ${at.namespace}`)
  assert.match(stderr, /less isolated than at its backup: worker \(dedicated -> shared\)/)
  assert.equal(code, 1)
})

test('without memory for a worker, a new cluster waits and a running one keeps running', async () => {
  await manager.restart(`${FLAGS} --memory-limit 700Mi`, 'SIGTERM')
  await write(mate, 'restarted')
  await host.create('waiting', { spec: { worker: 'dedicated' } })
  await edit(mateName, { worker: 'dedicated' })
  const { message } = await waitForCondition('waiting', 'Ready', 'InsufficientMemory')
  assert.match(message, /^spec\.worker is dedicated, but .* raise the manager's memory limit/)
  assert.equal((await host.get('waiting')).status!.endpoint, undefined)
  await waitForCondition(mateName, 'WorkerApplied', 'InsufficientMemory')
  await write(mate, 'shared')
  assert.match(await run(`status ${mateName}`), /^Phase: +Running$[^]*^Worker: +shared$/m)
  const scrape = await manager.scrape()
  assert.match(scrape, /^tenantry_worker_unplaced_virtual_clusters\{worker="tenantry\/waiting"\} 1$/m)
  await edit('waiting', { worker: 'shared' })
  await host.phase('waiting', 'Running')
})
