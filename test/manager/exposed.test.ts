/** The condition `Exposed`, with a TCP proxy on loopback in the place of an ingress controller or a load balancer. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import { test } from 'node:test'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { addressed, readPort } from '../support/addressed.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'
import { at, ManagedHost } from '../support/managers.ts'

const allowsLoopback = { ...addressed, egress: { allowed: ['127.0.0.0/8'] } }

/** Forwards connections to the loopback port `target`, or closes them while it is undefined. */
async function startProxy() {
  const proxy = {
    port: 0,
    connections: 0,
    target: undefined as number | undefined,
    [Symbol.dispose]: () => void server.close(),
  }
  const server = createServer((client) => {
    proxy.connections++
    if (proxy.target === undefined) return void client.destroy()
    const backend = connect(proxy.target, '127.0.0.1')
    client
      .on('error', () => backend.destroy())
      .pipe(backend)
      .on('error', () => client.destroy())
      .pipe(client)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  proxy.port = (server.address() as AddressInfo).port
  return proxy
}

const waitForExposed = (host: ManagedHost, reason: string, message = /./) =>
  eventually(`Exposed has the reason ${reason}`, async () => {
    const condition = (await host.get('red')).status?.conditions?.find(({ type }) => type === 'Exposed')
    return condition?.reason === reason && message.test(condition.message) && condition
  })

const waitForEvent = (host: ManagedHost, reason: string) =>
  eventually(`the event ${reason}`, async () =>
    (await host.client.list(resources.events, at)).items.find((event) => event['reason'] === reason),
  )

test("Exposed is Reachable only after a handshake shows the virtual cluster's certificate", async () => {
  using proxy = await startProxy()
  await using host = await ManagedHost.start()
  await using _manager = await host.manager('data', allowsLoopback)
  await host.create('red', { spec: { expose: { ingress: { host: 'red.localhost', port: proxy.port } } } })
  await waitForExposed(host, 'Unverified', /cannot complete a TLS handshake with https:\/\/red\.localhost:/)

  proxy.target = Number(new URL(parseKubeconfig(host.kubeconfig).server).port)
  assert.equal((await waitForExposed(host, 'WrongCertificate', /--enable-ssl-passthrough/)).status, 'False')

  proxy.target = await readPort(host, 'red')
  assert.equal((await waitForExposed(host, 'Reachable')).status, 'True')
})

test('the manager does not probe an address that its egress policy denies', async () => {
  using proxy = await startProxy()
  await using host = await ManagedHost.start()
  await using _manager = await host.manager('data', addressed)
  await host.create('red', { spec: { expose: { ingress: { host: 'red.localhost', port: proxy.port } } } })
  await waitForExposed(host, 'Unverified', /may not connect to this address/)
  assert.equal(proxy.connections, 0)
})

test('a load balancer on another port gets endpoints, and is deleted with its cluster', async () => {
  using proxy = await startProxy()
  await using host = await ManagedHost.start()
  await using _manager = await host.manager('data', allowsLoopback)
  await host.create('red', { spec: { expose: { loadBalancer: { port: proxy.port } } } })
  proxy.target = await readPort(host, 'red-lb')
  const body = { status: { loadBalancer: { ingress: [{ hostname: 'lb.localhost' }] } } }
  await host.client.patch(resources.services, 'red-lb', { type: 'merge', body }, { ...at, subresource: 'status' })
  await waitForExposed(host, 'Reachable')
  assert.equal((await host.get('red')).status!.endpoint, `https://lb.localhost:${proxy.port}`)

  await host.client.delete(resources.virtualclusters, 'red', at)
  for (const resource of [resources.services, resources.endpointslices])
    await eventually(
      `no ${resource.kind} is left`,
      async () => (await host.client.list(resource, at)).items.length === 0,
    )
})

for (const engine of ['packed', 'dedicated']) {
  test(
    `own nodes behind an Ingress whose name has no usable address run with warnings, engine ${engine}`,
    { skip: engine === 'dedicated' && SKIP_VARIANT },
    async () => {
      await using host = await ManagedHost.start()
      await using _manager = await host.manager('data', addressed)
      await host.create('red', { spec: { engine, nodes: 'own', expose: { ingress: { host: 'red.localhost' } } } })
      await host.phase('red', 'Running')
      assert.match((await waitForEvent(host, 'EndpointNotResolved'))['message'], /name red\.localhost/)
      const workaround = /KUBERNETES_SERVICE_HOST=red\.localhost/
      assert.match((await waitForEvent(host, 'InClusterClientsUnsupported'))['message'], workaround)
      await waitForExposed(host, 'Unverified', workaround)
    },
  )
}
