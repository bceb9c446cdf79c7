/** The addresses of a virtual cluster's API server and DNS server, and the names that resolve to them. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { connect } from 'node:tls'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { addressed, MANAGER_IP, openTenant, readPort, resolveIn } from '../support/addressed.ts'
import { podOf } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'
import { at, ManagedHost } from '../support/managers.ts'

const inDefault = { namespace: 'default' }
const inSystem = { namespace: 'kube-system' }
const KUBE_DNS = 'kube-dns.kube-system.svc.cluster.local'
const synced = { labelSelector: 'tenantry.dev/managed-by=tenantry' }

async function runPod(tenant: Client, name: string, spec?: object, metadata?: object) {
  await eventually('the pod is accepted', () => tenant.create(resources.pods, podOf(name, spec, metadata), inDefault))
  return eventually(`${name} runs`, async () => {
    const pod = await tenant.get(resources.pods, name, inDefault)
    return pod['status'].phase === 'Running' && pod
  })
}

const readClusterIp = async (client: Client, name: string, where: { namespace: string }): Promise<string> =>
  (await client.get(resources.services, name, where))['spec'].clusterIP

async function findHostPod(host: ManagedHost, name: string) {
  const { items } = await host.client.list(resources.pods, synced)
  return items.find(({ metadata }) => metadata.annotations!['tenantry.dev/name'] === name)!
}

/** Returns a client whose `create` calls wait for a promise first, so that the test wins a race. */
function delayCreates(client: Client, until: () => Promise<void> | undefined): Client {
  const create = async (...args: Parameters<Client['create']>) => {
    await until()
    return client.create(...args)
  }
  return new Proxy(client, {
    get(target, key) {
      const value = key === 'create' ? create : Reflect.get(target, key)
      return typeof value === 'function' ? value.bind(target) : value
    },
  })
}

async function listCertifiedIps(port: number): Promise<string[]> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const names = socket.getPeerCertificate().subjectaltname!
  socket.destroy()
  return [...names.matchAll(/IP Address:([^,]+)/g)].map(([, address]) => address!)
}

for (const placement of ['namespaces', 'single']) {
  test(`peers resolve the name that the host's kubelet gives a pod, placement ${placement}`, async () => {
    await using host = await ManagedHost.start()
    await using manager = await host.manager('data', addressed)
    for (const name of ['red', 'blue']) await host.create(name, { spec: { placement } })
    const red = await openTenant(host, manager, 'red')
    const spec = { clusterIP: 'None', selector: { app: 'db' }, ports: [{ port: 5432 }] }
    await red.create(resources.services, { metadata: { name: 'db' }, spec }, inDefault)
    const pod = await runPod(red, 'db-0', { hostname: 'db-0', subdomain: 'db' }, { labels: { app: 'db' } })
    const copy = await findHostPod(host, 'db-0')
    const name = `${copy['spec'].hostname}.${copy['spec'].subdomain}.${copy.metadata.namespace}.svc.cluster.local`
    assert.equal(await eventually(`${name} resolves`, () => resolveIn(host, 'red', name)), pod['status'].podIP)

    await runPod(await openTenant(host, manager, 'blue'), 'other')
    await assert.rejects(resolveIn(host, 'blue', name), { code: 'ENOTFOUND' })
  })
}

for (const engine of ['packed', 'dedicated']) {
  test(
    `the Service kube-dns has the address that pods use, engine ${engine}`,
    { skip: engine === 'dedicated' && SKIP_VARIANT },
    async () => {
      await using host = await ManagedHost.start()
      await using manager = await host.manager('data', addressed)
      await host.create('red', { spec: { engine } })
      const tenant = await openTenant(host, manager, 'red')
      await runPod(tenant, 'client')
      const [server] = (await findHostPod(host, 'client'))['spec'].dnsConfig.nameservers
      assert.equal(await eventually('kube-dns exists', () => readClusterIp(tenant, 'kube-dns', inSystem)), server)
      assert.equal(await resolveIn(host, 'red', KUBE_DNS), server)
      await manager.manager.syncer.scan()
      await runPod(tenant, 'later')
      assert.deepEqual((await host.client.list(resources.services, synced)).items, [])
      assert.deepEqual((await tenant.list(resources.events, inSystem)).items, [])

      await tenant.delete(resources.services, 'kube-dns', inSystem)
      assert.equal(await resolveIn(host, 'red', KUBE_DNS), server)
    },
  )

  test(`the API certificate covers the endpoint after the manager moves, engine ${engine}`, async () => {
    await using host = await ManagedHost.start()
    await host.create('red', { spec: { engine } })
    for (const address of [MANAGER_IP, '10.244.0.9']) {
      await using manager = await host.manager('data', { ...addressed, advertised: [address] })
      const tenant = await openTenant(host, manager, 'red')
      await eventually(`the endpoint is ${address}`, async () => {
        const slice = await tenant.get(resources.endpointslices, 'kubernetes', inDefault)
        return slice['endpoints'][0].addresses[0] === address
      })
      const { endpoint } = manager.manager.controlPlane((await host.get('red')).metadata.uid!)!
      assert.ok((await listCertifiedIps(endpoint.port)).includes(address))
    }
  })

  test(
    `the tenant follows host Services that lost their addresses, engine ${engine}`,
    { skip: engine === 'dedicated' && SKIP_VARIANT },
    async () => {
      await using host = await ManagedHost.start()
      let held: Promise<void> | undefined
      await using manager = await host.manager('data', { ...addressed, host: delayCreates(host.client, () => held) })
      await host.create('red', { spec: { engine } })
      await runPod(await openTenant(host, manager, 'red'), 'old')
      for (const [service, mirror, where] of [
        ['red-dns', 'kube-dns', inSystem],
        ['red', 'kubernetes', inDefault],
      ] as const) {
        const previous = await readClusterIp(host.client, service, at)
        const other = { metadata: { name: `not-${service}` }, spec: { clusterIP: previous, ports: [{ port: 80 }] } }
        const taken = Promise.withResolvers<void>()
        held = taken.promise
        await host.client.delete(resources.services, service, at)
        await host.client.create(resources.services, other, at).finally(taken.resolve)
        const current = await eventually(`${service} is back`, () => readClusterIp(host.client, service, at))
        assert.notEqual(current, previous)
        await eventually(`${mirror} follows`, async () => {
          return (await readClusterIp(await openTenant(host, manager, 'red'), mirror, where)) === current
        })
        const hasEvent = async (client: Client, namespace: string, reason: string) =>
          (await client.list(resources.events, { namespace })).items.some(
            (event) => event['reason'] === reason && [previous, current].every((ip) => event['message'].includes(ip)),
          )
        const tenant = await openTenant(host, manager, 'red')
        await eventually('the VirtualCluster has an event', () => hasEvent(host.client, at.namespace, 'AddressChanged'))
        await eventually('the old pod has an event', () => hasEvent(tenant, 'default', 'Outdated'))
        await runPod(tenant, `after-${service}`)
        const { spec } = await findHostPod(host, `after-${service}`)
        assert.equal(service === 'red' ? spec.containers[0].env[0].value : spec.dnsConfig.nameservers[0], current)
      }
    },
  )
}

test('a tenant can turn kube-dns into a Service of their own', async () => {
  await using host = await ManagedHost.start()
  await using manager = await host.manager('data', addressed)
  await host.create('red')
  const tenant = await openTenant(host, manager, 'red')
  await runPod(tenant, 'client')
  const server = await eventually('kube-dns exists', () => readClusterIp(tenant, 'kube-dns', inSystem))
  // Pods wait for the older Services of their namespace to be on the host, where this one never is.
  await tenant.create(resources.pods, podOf('agent'), inSystem)
  await eventually('a pod in kube-system is on the host', () => findHostPod(host, 'agent'))

  const body = { spec: { selector: { 'k8s-app': 'kube-dns' } } }
  await tenant.patch(resources.services, 'kube-dns', { type: 'merge', body }, inSystem)
  const copy = await eventually(
    'the Service is on the host',
    async () => (await host.client.list(resources.services, synced)).items[0],
  )
  await eventually(
    "the name resolves to the tenant's Service",
    async () => (await resolveIn(host, 'red', KUBE_DNS)) === copy['spec'].clusterIP,
  )
  assert.equal(await readClusterIp(host.client, 'red-dns', at), server)
})

test("a DNS server moves into the configured range and never takes a paused cluster's port", async () => {
  await using host = await ManagedHost.start()
  {
    await using manager = await host.manager('data', addressed)
    for (const name of ['red', 'blue']) {
      await host.create(name)
      await runPod(await openTenant(host, manager, name), 'client')
    }
    await host.client.patch(resources.virtualclusters, 'blue', { type: 'merge', body: { spec: { paused: true } } }, at)
    await host.phase('blue', 'Paused')
  }
  // Earlier versions left random ports in the slices. Blue has the one that red would get next.
  const setPort = (service: string, port: number) =>
    host.client.patch(
      resources.endpointslices,
      `${service}-ipv4`,
      { type: 'json', body: [0, 1].map((i) => ({ op: 'replace', path: `/ports/${i}/port`, value: port })) },
      at,
    )
  const dnsPortRange = { first: 10_400, last: 10_499 }
  const restart = async () => {
    await using _manager = await host.manager('data', { ...addressed, dnsPortRange })
    await eventually('the port is in the range', async () => (await readPort(host, 'red-dns')) <= dnsPortRange.last)
    await eventually('red resolves', () => resolveIn(host, 'red', KUBE_DNS))
    return await readPort(host, 'red-dns')
  }
  const preferred = await restart()
  await setPort('blue-dns', preferred)
  await setPort('red-dns', 45_678)
  const moved = await restart()
  assert.ok(moved >= dnsPortRange.first && moved !== preferred, `${moved}`)
  await setPort('blue-dns', 45_678)
  assert.equal(await restart(), moved)
})
