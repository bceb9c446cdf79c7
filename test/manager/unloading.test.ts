/** Idle clusters leave memory, and their users do not notice. */
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { after, before, suite, test } from 'node:test'
import { bootstrapEntries } from '../../src/apiserver/bootstrap/entries.ts'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { resources } from '../../src/index.ts'
import { IDLE_MS } from '../../src/manager/memory/unloader.ts'
import { eventually } from '../support/eventually.ts'
import { at, deploy, ManagedHost, type RunningManager } from '../support/managers.ts'
import { openResponse, readConnection, send } from '../support/sleep.ts'
import { Tenantry } from '../support/tenantry.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'
const DAY = 86_400_000
const inDefault = { namespace: 'default' }

suite('unloading', () => {
  const cli = new Tenantry()
  // The client checks certificates against the real time, so the jumps must not pass it.
  const clock = new JumpingClock(Date.now() - 365 * DAY)
  let host: ManagedHost
  let manager: RunningManager
  const restart = async (more: Parameters<ManagedHost['manager']>[1] = {}) => {
    await manager?.[Symbol.asyncDispose]()
    manager = await host.manager('state', { clock, leaseSeconds: 2_000_000, ...more })
  }
  const getPlane = (name: string) =>
    eventually(`${name} is served`, async () => manager.manager.controlPlane((await host.get(name)).metadata.uid!))
  const create = async (name: string, spec = {}) => {
    await host.create(name, { spec })
    await host.phase(name, 'Running')
    return (await getPlane(name)).admin
  }
  /** The store can scan a keyspace only while it is not in memory. */
  const isLoaded = async (name: string) =>
    (await manager.runtime.store.scan(`virtual/${(await host.get(name)).metadata.uid!}`)) === undefined
  const leave = (name: string) =>
    eventually(`${name} has left memory`, async () => !(await isLoaded(name)) || (clock.jump(IDLE_MS), false))
  const listHost = async (resource: 'pods' | 'services') =>
    (await host.client.list(resources[resource], { labelSelector: 'tenantry.dev/managed-by=tenantry' })).items
  const createCronJob = async (name: string, due: number) => {
    const time = new Date(due)
    const schedule = `${time.getUTCMinutes()} ${time.getUTCHours()} ${time.getUTCDate()} * *`
    const template = {
      spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'busybox', command: ['true'] }] },
    }
    const spec = { schedule, timeZone: 'UTC', jobTemplate: { spec: { template } } }
    await (
      await getPlane(name)
    ).admin.create(
      workloads.cronjobs,
      { apiVersion: 'batch/v1', kind: 'CronJob', metadata: { name: 'report' }, spec },
      inDefault,
    )
  }
  /** Nothing but the host is read, so only the manager's timer can have loaded the cluster. */
  const expectPodAt = async (name: string, due: number) => {
    const findPod = async () => (await listHost('pods')).find(({ metadata }) => metadata.namespace!.includes(name))
    clock.jump(due - clock.now() - 60_000)
    assert.equal(await findPod(), undefined)
    clock.jump(due - clock.now() - 4000)
    await eventually('the cluster is loaded ahead of time', () => isLoaded(name))
    clock.jump(Math.max(0, due - clock.now()))
    await eventually('the Job has run', async () => (await findPod())?.['status'].phase === 'Succeeded')
  }
  const getMinute = (delayMs: number) => Math.floor((clock.now() + delayMs) / 60_000) * 60_000
  before(async () => {
    host = await ManagedHost.start()
    writeFileSync(host.path('host'), host.kubeconfig)
    await restart()
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  test('a cluster stays for its pods and connections, and returns for a request with what the host has gained', async () => {
    await deploy(await create('pods'))
    await create('watched')
    const watching = await openResponse(await readConnection(host, 'watched'), `${MAPS}?watch=true`)
    const tenant = await create('idle', { isolation: { quota: { pods: '5' } } })
    const admin = await readConnection(host, 'idle')
    const created = JSON.parse((await send(admin, MAPS, { metadata: { name: 'kept' } })).body)
    await leave('idle')
    for (let i = 0; i < 3; i++) clock.jump(IDLE_MS)
    assert.deepEqual([await isLoaded('pods'), await isLoaded('watched'), await isLoaded('idle')], [true, true, false])
    assert.equal((await host.get('idle')).status!.phase, 'Running')

    const responses = await Promise.all([send(admin, `${MAPS}/kept`), send(admin, `${MAPS}/kept`)])
    for (const { body } of responses) assert.deepEqual(JSON.parse(body), created)
    await leave('idle')
    const storageClass = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'late' },
      provisioner: 'example.com/late',
    }
    await host.client.create(resources.storageclasses, storageClass)
    await eventually('the class is mirrored', () => tenant.get(resources.storageclasses, 'late'))
    await deploy(tenant)
    watching.destroy()
    await leave('watched')
    for (const name of ['pods', 'idle']) await host.client.delete(resources.virtualclusters, name, at)
  })

  test('nothing in the process keeps the data of an unloaded cluster', async () => {
    const tenant = await create('freed')
    await deploy(tenant)
    await tenant.delete(resources.deployments, 'web', inDefault)
    const id = `virtual/${(await host.get('freed')).metadata.uid!}`
    const range = await manager.runtime.store
      .open(id, { base: bootstrapEntries({ serviceCidr: manager.manager.syncer.serviceRange }) })
      .then((opened) => new WeakRef(opened))
    await leave('freed')
    await eventually('the keyspace is collected', () => (manager.runtime.idleGc.collect(), range.deref() === undefined))
  })

  test('an unloaded cluster is backed up, repaired on the host, reconfigured and deleted', async () => {
    const tenant = await create('care')
    const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'shop' }, spec: { ports: [{ port: 80 }] } }
    await tenant.create(resources.services, service, inDefault)
    const findService = async () => (await listHost('services')).find(({ metadata }) => metadata.name === 'shop')
    await leave('care')
    const file = host.path('care.backup')
    const { code, stderr } = await cli.run(`backup care -o ${file} --kubeconfig ${host.path('host')}`)
    assert.equal(code, 0, stderr)

    await leave('care')
    const { name, namespace, uid } = (await findService())!.metadata
    await host.client.delete(resources.services, name!, { namespace: namespace! })
    await eventually('the Service is back', async () => ((await findService())?.metadata.uid ?? uid) !== uid)

    await leave('care')
    const spec = { rules: { namespaceLabels: { team: 'shop' } }, expose: { names: ['care.example'] } }
    await host.client.patch(
      resources.virtualclusters,
      'care',
      { type: 'merge', body: { spec: { rules: spec.rules } } },
      at,
    )
    await eventually(
      'the rule applies',
      async () => (await host.client.get(resources.namespaces, namespace!)).metadata.labels!['team'],
    )
    await leave('care')
    await host.client.patch(resources.virtualclusters, 'care', { type: 'merge', body: { spec } }, at)
    const admin = await readConnection(host, 'care')
    await eventually('the certificate has the name', async () => {
      const response = await openResponse(admin, '/livez')
      const names = (response.socket as import('node:tls').TLSSocket).getPeerCertificate().subjectaltname
      response.destroy()
      return names?.includes('care.example')
    })

    await leave('care')
    const id = `virtual/${(await host.get('care')).metadata.uid!}`
    await host.client.delete(resources.virtualclusters, 'care', at)
    await eventually('the state is gone', async () => !(await manager.runtime.store.ids()).includes(id))
    assert.equal(await findService(), undefined)
  })

  test('a started control plane reports that it needs a TLS context until a client connects', async () => {
    await create('secure')
    const { connections } = await getPlane('secure')
    assert.equal(connections.needsTlsContext, true)
    await send(await readConnection(host, 'secure'), MAPS)
    assert.equal(connections.needsTlsContext, false)
    await host.client.delete(resources.virtualclusters, 'secure', at)
  })

  test('a changed quota does not start an unused cluster, and an unloaded one reports its excess', async () => {
    const isolation = (services: number) => ({ isolation: { quota: { services } } })
    const tenant = await create('lowered', isolation(5))
    for (const name of ['a', 'b'])
      await tenant.create(resources.services, { metadata: { name }, spec: { ports: [{ port: 80 }] } }, inDefault)
    // The manager starts one unused cluster early.
    for (const name of ['early', 'unused']) await create(name, isolation(5))
    const lower = async (name: string) => {
      await host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: isolation(1) } }, at)
      await eventually(
        'the quota applies',
        async () => String((await host.get(name)).status.isolation.quota.services) === '1',
      )
    }
    await lower('unused')
    assert.equal((await getPlane('unused')).isDormant, true)
    await leave('lowered')
    await lower('lowered')
    await eventually('the excess is reported', async () =>
      (await host.client.list(resources.events, at)).items.some(({ reason }) => reason === 'QuotaExceeded'),
    )
    for (const name of ['lowered', 'early', 'unused']) await host.client.delete(resources.virtualclusters, name, at)
    await eventually('the Services are gone', async () => (await listHost('services')).length === 0)
  })

  test('the DNS server of an unloaded cluster answers', async () => {
    // The advertised address is never dialled.
    await restart({ advertised: ['10.244.0.5'] })
    const tenant = await create('named')
    const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'shop' }, spec: { ports: [{ port: 80 }] } }
    const { spec } = await tenant.create(resources.services, service, inDefault)
    await deploy(tenant)
    await tenant.delete(resources.deployments, 'web', inDefault)
    const slice = await host.client.get(resources.endpointslices, 'named-dns-ipv4', at)
    await leave('named')
    const resolver = new Resolver()
    resolver.setServers([`127.0.0.1:${slice['ports'][0].port}`])
    const addresses = await eventually('the name resolves', () => resolver.resolve4('shop.default.svc.cluster.local'))
    assert.deepEqual(addresses, [spec.clusterIP])
    await host.client.delete(resources.virtualclusters, 'named', at)
    await eventually('it is gone', () =>
      host.get('named').then(
        () => false,
        () => true,
      ),
    )
    await restart()
  })

  test('a CronJob loads its cluster on time, and its finished pod does not keep it', async () => {
    await create('cron')
    const due = getMinute(2 * DAY)
    await createCronJob('cron', due)
    await leave('cron')
    await expectPodAt('cron', due)
    await leave('cron')
  })

  test('a manager starts with more data than it can load, and a CronJob still fires on time', async () => {
    // The budget is 20 MiB, and 32.5 MiB can be loaded.
    const memoryLimitBytes = 200 << 20
    const names = Array.from({ length: 70 }, (_, i) => `many-${i}`)
    const data = { text: 'x'.repeat(540 << 10) }
    await Promise.all(
      names.map(async (name) => {
        await host.create(name)
        await (
          await getPlane(name)
        ).admin.create(
          resources.configmaps,
          { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'data' }, data },
          inDefault,
        )
      }),
    )
    const due = getMinute(DAY)
    await createCronJob('many-69', due)
    await restart({ memoryLimitBytes })
    for (const name of names) await getPlane(name)
    const { store } = manager.runtime
    const sizes = await Promise.all((await store.ids()).map((id) => store.measure(id)))
    assert.ok(sizes.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0) > 36 * 2 ** 20)
    await expectPodAt('many-69', due)
    const { body } = await send(await readConnection(host, 'many-68'), `${MAPS}/data`)
    assert.deepEqual(JSON.parse(body).data, data)
  })

  test('after a restart, a cluster with a waiting client starts ahead of the others', async () => {
    const last = await host.get('many-9')
    const admin = await readConnection(host, 'many-9')
    const blocked: (() => void)[] = []
    let isBlocking = true
    await restart({
      beforeStart({ store }) {
        const measure = store.measure.bind(store)
        store.measure = async (id) => {
          if (isBlocking && !id.endsWith(last.metadata.uid!)) await new Promise<void>((resume) => blocked.push(resume))
          return measure(id)
        }
      },
    })
    try {
      await eventually('all workers are busy', () => blocked.length === 64)
      assert.equal(manager.manager.controlPlane(last.metadata.uid!), undefined)
      const socket = connect(Number(new URL(admin.server).port), '127.0.0.1')
      await once(socket, 'connect')
      // The manager accepts the connection in the next turn of the event loop at the latest.
      for (const _turn of [1, 2]) await new Promise(setImmediate)
      // One of two free workers may take a cluster from the start-up queue.
      for (const resume of blocked.splice(0, 2)) resume()
      assert.equal((await send(admin, `${MAPS}/data`)).code, 200)
      socket.destroy()
    } finally {
      isBlocking = false
      for (const resume of blocked) resume()
    }
  })

  test('the certificates of an unloaded cluster are renewed', async () => {
    // A new host, so that the jump does not renew all earlier clusters.
    await manager[Symbol.asyncDispose]()
    await host[Symbol.asyncDispose]()
    host = await ManagedHost.start()
    manager = await host.manager('state', { clock })
    await (await create('old')).list(resources.namespaces)
    const before = await readConnection(host, 'old')
    await leave('old')
    clock.jump(8.5 * 365 * DAY)
    await eventually('the kubeconfig is new', async () => (await readConnection(host, 'old')).ca !== before.ca)
  })
})
