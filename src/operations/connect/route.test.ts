import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer as listen, type AddressInfo } from 'node:net'
import { networkInterfaces } from 'node:os'
import { createServer } from 'node:tls'
import { after, before, suite, test, type TestContext } from 'node:test'
import { resources } from '../../client/resources.ts'
import { createCluster, type HostCluster } from '../../index.ts'
import { createCa, issueCertificate } from '../../machinery/pki/certificate.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { probeEndpoint, findBackingPod, resolveConnection, chooseRoute } from './route.ts'

const now = Date.now()
const authority = createCa({ commonName: 'ca', now })
const ca = authority.certificate

/** Starts a TLS server whose certificate has one name. */
async function serve(
  t: TestContext,
  name: { ips: string[] } | { dns: string[] },
  address = '127.0.0.1',
): Promise<string> {
  const { certificate, key } = issueCertificate(authority, { commonName: 'x', usage: 'server', now, ...name })
  const server = createServer({ cert: certificate, key }, (socket) => socket.on('error', () => undefined))
  await once(server.listen(0, address), 'listening')
  t.after(() => server.close())
  return `https://${address}:${(server.address() as AddressInfo).port}`
}

test('probeEndpoint distinguishes a match, another server name and another server', async (t) => {
  const own = await serve(t, { ips: ['127.0.0.1'] })
  const named = await serve(t, { dns: ['kubernetes'] })
  assert.equal(await probeEndpoint({ server: own, ca }), 'yes')
  assert.equal(await probeEndpoint({ server: named, ca }), 'other name')
  assert.equal(await probeEndpoint({ server: named, ca, tlsServerName: 'kubernetes' }), 'yes')
  assert.equal(await probeEndpoint({ server: own, ca: createCa({ commonName: 'other', now }).certificate }), 'no')
})

test('probeEndpoint allows more time for the handshake than for the connection', async (t) => {
  const { certificate, key } = issueCertificate(authority, {
    commonName: 'x',
    usage: 'server',
    now,
    ips: ['127.0.0.1'],
  })
  const speaking = createServer({ cert: certificate, key }, (socket) => socket.on('error', () => undefined))
  const slow = listen((socket) => void setTimeout(() => speaking.emit('connection', socket), 2500))
  await once(slow.listen(0, '127.0.0.1'), 'listening')
  t.after(() => slow.close())
  assert.equal(await probeEndpoint({ server: `https://127.0.0.1:${(slow.address() as AddressInfo).port}`, ca }), 'yes')
})

test('resolveConnection uses the local endpoint while the exposed one leads elsewhere', async (t) => {
  await using host = await createCluster({ nodes: 0 })
  const own = { server: await serve(t, { dns: ['other'] }), ca }
  const resolve = (localEndpoint: string) =>
    resolveConnection(
      host.client,
      { metadata: { namespace: 'a', name: 'a' }, status: { localEndpoint } } as VirtualCluster,
      own,
    )
  const server = await serve(t, { ips: ['127.0.0.1'] })
  assert.deepEqual(await resolve(server), { route: 'direct', connection: { server, ca } })
  assert.equal((await resolve(own.server)).route, 'unreachable')
})

suite('chooseRoute', () => {
  let host: HostCluster
  const vc = { metadata: { namespace: 'tenantry', name: 'team-a' } } as VirtualCluster
  const outside = {}
  before(async () => {
    host = await createCluster({ nodes: 0 })
    const { client } = host
    await client.create(resources.namespaces, { metadata: { name: 'tenantry' } })
    await client.create(resources.namespaces, { metadata: { name: 'managers' } })
  })
  after(() => host[Symbol.asyncDispose]())

  async function slice(name: string, address: string, port = 40_001): Promise<void> {
    await host.client.create(resources.endpointslices, {
      metadata: { name, namespace: 'tenantry', labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [address], conditions: { ready: true } }],
      ports: [{ name: 'https', protocol: 'TCP', port }],
    })
  }

  async function pod(namespace: string, name: string, labels: Record<string, string>, podIP: string): Promise<void> {
    await host.client.create(resources.serviceaccounts, { metadata: { name: 'default', namespace } }).catch(() => null)
    const spec = { containers: [{ name: 'main', image: 'i' }] }
    await host.client.create(resources.pods, { metadata: { name, namespace, labels }, spec })
    const body = { status: { phase: 'Running', podIP, podIPs: [{ ip: podIP }] } }
    await host.client.patch(resources.pods, name, { type: 'merge', body }, { namespace, subresource: 'status' })
  }

  test('connects directly to an endpoint that responds', async (t) => {
    const server = await serve(t, { ips: ['127.0.0.1'] })
    assert.equal(await chooseRoute(host.client, vc, { server, ca }, outside), 'direct')
  })

  test('routes a Service name through that Service, even if it is not named after the virtual cluster', async () => {
    const server = 'https://team-a-api.tenantry.svc:443'
    const route = await chooseRoute(host.client, vc, { server, ca }, outside)
    assert.deepEqual(route, { namespace: 'tenantry', name: 'team-a-api' })
  })

  test('falls back from an unreachable address to the Service, if it has endpoints', async (t) => {
    // Another server listens at that address.
    const server = await serve(t, { dns: ['other'] })
    const connection = { server, ca: createCa({ commonName: 'own', now }).certificate }
    assert.equal(await chooseRoute(host.client, vc, connection, outside), 'unreachable')
    await slice('team-a', '10.0.0.7')
    assert.deepEqual(await chooseRoute(host.client, vc, connection, outside), { namespace: 'tenantry', name: 'team-a' })
  })

  // Kubernetes rejects loopback addresses as endpoints.
  const outer = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.internal === false && one.family === 'IPv4')?.address
  const skip = outer === undefined && 'this machine has no address but its own'
  test('reaches a manager outside the cluster at the endpoints of its Service', { skip }, async (t) => {
    const server = await serve(t, { dns: ['beside.tenantry.svc'] }, outer)
    const own = { server: 'https://beside.tenantry.svc:443', ca }
    const service = { namespace: 'tenantry', name: 'beside' }
    assert.deepEqual(await resolveConnection(host.client, vc, own), { route: service, connection: own })
    await slice('beside', outer!, Number(new URL(server).port))
    assert.deepEqual(await resolveConnection(host.client, vc, own), {
      route: 'direct',
      connection: { server, ca, tlsServerName: 'beside.tenantry.svc' },
    })
    // Another server responds at that address.
    const other = { ...own, ca: createCa({ commonName: 'own', now }).certificate }
    assert.deepEqual(await resolveConnection(host.client, vc, other), { route: service, connection: other })
  })

  test('finds the manager pod with the endpoint address in any namespace', async () => {
    const service = { namespace: 'tenantry', name: 'front' }
    await slice('front', '10.0.0.9')
    // A tenant pod, which may have had the address earlier.
    await pod('tenantry', 'stranger', {}, '10.0.0.9')
    await assert.rejects(
      findBackingPod(host.client, service),
      /no manager pod is ready behind the Service tenantry\/front/,
    )
    await pod('managers', 'tenantry-0', { 'app.kubernetes.io/name': 'tenantry' }, '10.0.0.9')
    assert.deepEqual(await findBackingPod(host.client, service), {
      namespace: 'managers',
      pod: 'tenantry-0',
      port: 40_001,
    })
  })
})
