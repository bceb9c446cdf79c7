/**
 * The DNS pods of an installation, as real processes with the installation's arguments and RBAC permissions. The embedded
 * host simulates their pods, and the test takes the place of kube-proxy: it sends queries to the endpoints of the slices.
 */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, suite, test } from 'node:test'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { createCluster, type HostCluster } from '../../src/index.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import type { Endpoint } from '../../src/machinery/types/kinds.ts'
import { asAccount } from '../support/account.ts'
import { startUpstream } from '../support/dns-upstream.ts'
import { eventually } from '../support/eventually.ts'
import { INSTALLATION_ANNOTATION } from '../../src/manager/api/virtual-cluster.ts'
import { toLoopback } from '../support/loopback-pods.ts'
import { freePort } from '../support/processes.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { checkPromisedTime } from '../support/promised-times.ts'

const at = { namespace: 'tenantry' }
const NETWORK = String(randomInt(1, 255))
const PORTS = { first: 19_900, last: 19_949 }
const CLUSTERS = ['red', 'blue']
const WEB = 'web.default.svc.cluster.local'
const RED_WEB = 'web.default.svc.red.test'

interface PodProcess {
  readonly name: string
  readonly ip: string
  readonly child: ChildProcess
}

suite('the DNS pods of an installation', () => {
  const cli = new Tenantry()
  const file = (name: string) => join(cli.home, name)
  const env = { POD_NETWORK: NETWORK, NODE_OPTIONS: `--import=${import.meta.resolve('../support/loopback-pods.ts')}` }
  const children: ChildProcess[] = []
  const tenants = new Map<string, HttpsClient>()
  const webAddresses = new Map<string, string>()
  let host: HostCluster
  let manager: PodProcess
  let dns: PodProcess[] = []

  /** Returns a running pod of the component that is not among `known`. */
  const findPod = (component: string, known: readonly PodProcess[] = []) =>
    eventually(`a ${component} pod runs`, async () => {
      const { items } = await host.client.list(resources.pods, {
        ...at,
        labelSelector: `tenantry.dev/component=${component}`,
      })
      return items.find(
        ({ metadata, status }) =>
          status.podIP && !metadata.deletionTimestamp && !known.some(({ name }) => name === metadata.name),
      )
    })

  async function start(pod: KubeObject, flags: string, podEnv = {}): Promise<PodProcess> {
    const ip = pod['status'].podIP
    const words = `${pod['spec'].containers[0].args.join(' ')} --address ${toLoopback(NETWORK, ip)} ${flags}`
    const { child } = await cli.start(words, { ...env, ...podEnv })
    children.push(child)
    return { name: pod.metadata.name!, ip, child }
  }

  const scaleManager = (replicas: number) =>
    host.client.patch(workloads.statefulsets, 'tenantry', { type: 'merge', body: { spec: { replicas } } }, at)

  async function startManager(): Promise<void> {
    const pod = await findPod('manager')
    manager = await start(
      pod,
      `--kubeconfig ${file('tenantry')} --data-dir ${file('data')} --advertise-address ${pod['status'].podIP} --allow-calls 127.0.0.1/32`,
    )
  }

  async function startDns(pod: KubeObject): Promise<PodProcess> {
    const podEnv = {
      KUBERNETES_SERVICE_HOST: 'x',
      POD_IPS: pod['status'].podIP,
      POD_NAME: pod.metadata.name,
      POD_NAMESPACE: at.namespace,
    }
    return start(
      pod,
      `--kubeconfig ${file('tenantry-dns')} --probe-port ${await freePort()} --shutdown-delay 600`,
      podEnv,
    )
  }

  async function readSlice(service: string): Promise<{ port: number; ips: string[] }> {
    const { ports, endpoints } = await host.client.get(resources.endpointslices, `${service}-ipv4`, at)
    return { port: ports[0].port, ips: (endpoints ?? []).map(({ addresses }: Endpoint) => addresses[0]).toSorted() }
  }

  /** Returns the addresses of a name, or the error code. */
  function resolve(ip: string, port: number, name: string): Promise<string> {
    const resolver = new Resolver({ timeout: 20_000, tries: 1 })
    resolver.setServers([`${toLoopback(NETWORK, ip)}:${port}`])
    return resolver.resolve4(name).then(String, (error) => error.code)
  }

  /** Waits until exactly these processes are the endpoints of each DNS Service. Each must then answer at once. */
  async function assertServedBy(servers: readonly PodProcess[]): Promise<void> {
    const wanted = servers.map(({ ip }) => ip).toSorted()
    for (const cluster of CLUSTERS) {
      await eventually(`the endpoints of ${cluster}-dns`, async () => {
        assert.deepEqual((await readSlice(`${cluster}-dns`)).ips, wanted)
        return true
      })
      const { port } = await readSlice(`${cluster}-dns`)
      for (const ip of wanted) assert.equal(await resolve(ip, port, WEB), webAddresses.get(cluster))
    }
  }

  async function openTenant(cluster: string): Promise<HttpsClient> {
    const secret = await eventually('the kubeconfig', () =>
      host.client.get(resources.secrets, `${cluster}-kubeconfig`, at),
    )
    const connection = parseKubeconfig(Buffer.from(secret['data'].kubeconfig, 'base64').toString())
    const { port } = await eventually('the API server has an endpoint', async () => {
      const slice = await readSlice(cluster)
      return slice.ips[0] === manager.ip && slice
    })
    await tenants.get(cluster)?.close()
    const server = `https://${toLoopback(NETWORK, manager.ip)}:${port}`
    const client = new HttpsClient({ ...connection, server, tlsServerName: new URL(connection.server).hostname })
    tenants.set(cluster, client)
    await eventually('the API server answers', () => client.raw('GET', '/readyz'))
    return client
  }

  async function createService(tenant: HttpsClient, name: string): Promise<string> {
    const service = { metadata: { name, namespace: 'default' }, spec: { ports: [{ port: 80 }] } }
    return (await tenant.create(resources.services, service))['spec'].clusterIP
  }

  async function assertEventually(name: string, expected: string): Promise<void> {
    const { port } = await readSlice('red-dns')
    for (const { ip } of dns)
      await eventually(`${name} is ${expected}`, async () => (await resolve(ip, port, name)) === expected)
  }

  before(async () => {
    host = await createCluster({ nodes: 2 })
    writeFileSync(file('host'), host.kubeconfig)
    const { code, stderr } = await cli.run(
      `install --set dnsPortRange=${PORTS.first}-${PORTS.last} --kubeconfig ${file('host')}`,
    )
    assert.equal(code, 0, stderr)
    for (const account of ['tenantry', 'tenantry-dns'])
      writeFileSync(file(account), await asAccount(host.client, host.kubeconfig, at.namespace, account))
    await startManager()
    for (const name of CLUSTERS)
      await host.client.create(resources.virtualclusters, { metadata: { name, ...at }, spec: {} })
    for (const name of CLUSTERS) {
      const tenant = await openTenant(name)
      webAddresses.set(name, await createService(tenant, 'web'))
      const pod = {
        metadata: { name: 'shell', namespace: 'default' },
        spec: { containers: [{ name: 'main', image: 'i' }] },
      }
      await eventually('the pod is admitted', () => tenant.create(resources.pods, pod))
    }
  })
  after(async () => {
    for (const client of tenants.values()) await client.close()
    await Promise.all(children.map((child) => end(child, 'SIGKILL')))
    await host?.[Symbol.asyncDispose]()
    cli[Symbol.dispose]()
  })

  test('the manager serves DNS on a port of --dns-port-range until a DNS pod does', async () => {
    await assertServedBy([manager])
    const { port } = await readSlice('red-dns')
    assert.ok(port >= PORTS.first && port <= PORTS.last, String(port))
    while (dns.length < 2) dns.push(await startDns(await findPod('dns', dns)))
    await assertServedBy(dns)
    assert.equal((await readSlice('red-dns')).port, port)
  })

  test("changes reach both pods, and only their own tenant's zone", async () => {
    const red = tenants.get('red')!
    const name = 'later.default.svc.cluster.local'
    await assertEventually(name, await createService(red, 'later'))
    assert.equal(await resolve(dns[0]!.ip, (await readSlice('blue-dns')).port, name), 'ENOTFOUND')
    await red.delete(resources.services, 'later', { namespace: 'default' })
    await assertEventually(name, 'ENOTFOUND')
  })

  test('each of a series of changes becomes visible on both pods', async (t) => {
    const { port } = await readSlice('red-dns')
    const delays: number[] = []
    for (let i = 0; i < 21; i++) {
      const address = await createService(tenants.get('red')!, `s${i}`)
      const acknowledged = performance.now()
      const isVisible = async ({ ip }: PodProcess) =>
        (await resolve(ip, port, `s${i}.default.svc.cluster.local`)) === address
      await Promise.all(dns.map((pod) => eventually('the name resolves', () => isVisible(pod))))
      delays.push(performance.now() - acknowledged)
    }
    checkPromisedTime(t, 'the propagation of a change to the DNS pods', delays)
  })

  test("spec.dns reaches both pods, and only their own tenant's zone", async (t) => {
    const [upstream, other] = [await startUpstream(t, '192.0.2.1'), await startUpstream(t, '192.0.2.2')]
    const settings = {
      red: {
        clusterDomain: 'red.test',
        forwarders: [upstream.server],
        hosts: [{ ip: '10.0.0.9', hostnames: ['db.test'] }],
      },
      blue: { forwarders: [other.server], hosts: [{ ip: '10.0.0.9', hostnames: ['blue.test'] }] },
    }
    for (const [name, own] of Object.entries(settings)) {
      await host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: { dns: own } } }, at)
      // The reverse name of a private address is not forwarded while the settings are under way.
      for (const { ip } of dns) {
        const resolver = new Resolver({ timeout: 20_000, tries: 1 })
        resolver.setServers([`${toLoopback(NETWORK, ip)}:${(await readSlice(`${name}-dns`)).port}`])
        await eventually('the settings have arrived', () => resolver.resolvePtr('9.0.0.10.in-addr.arpa'))
      }
    }
    await assertEventually(RED_WEB, webAddresses.get('red')!)
    await assertEventually('db.test', '10.0.0.9')
    await assertEventually('www.test', '192.0.2.1')
    for (const name of [RED_WEB, 'db.test', 'www.test'])
      assert.equal(await resolve(dns[0]!.ip, (await readSlice('blue-dns')).port, name), '192.0.2.2')
    await assertServedBy(dns)
  })

  test('the DNS pods can change nothing but the endpoints of their Services', async () => {
    const client = new HttpsClient(
      parseKubeconfig(await asAccount(host.client, host.kubeconfig, at.namespace, 'tenantry-dns')),
    )
    const patch = (name: string, body: object) =>
      client.patch(resources.endpointslices, name, { type: 'merge', body }, at)
    const endpoints = [{ addresses: ['10.9.9.9'] }]
    try {
      await host.client.create(resources.endpointslices, { metadata: { name: 'other', ...at }, addressType: 'IPv4' })
      await assert.rejects(patch('other', { endpoints }), /only the EndpointSlices of virtual/)
      await assert.rejects(patch('red-ipv4', { endpoints }), /may only remove the endpoint/)
      await assert.rejects(patch('red-dns-ipv4', { ports: [{ name: 'dns', port: 1 }] }), /only the endpoints/)
      await assert.rejects(client.get(resources.secrets, 'red-kubeconfig', at), /forbidden/)
      await assert.rejects(client.list(resources.pods, at), /forbidden/)
    } finally {
      await client.close()
    }
  })

  test('the pods answer after the manager is killed, and remove its address when its pod is gone', async () => {
    await end(manager.child, 'SIGKILL')
    await assertServedBy(dns)
    assert.deepEqual((await readSlice('red')).ips, [manager.ip])
    const activator = {
      metadata: {
        name: 'activator',
        labels: { 'endpointslice.kubernetes.io/managed-by': 'activator.tenantry.dev' },
        annotations: { [INSTALLATION_ANNOTATION]: at.namespace },
      },
      addressType: 'IPv4',
      endpoints: [{ addresses: [manager.ip] }],
    }
    await host.client.create(resources.endpointslices, activator, at)
    await scaleManager(0)
    await eventually(
      "the activator's address is removed",
      async () => !(await host.client.get(resources.endpointslices, 'activator', at))['endpoints']?.length,
    )
    for (const cluster of CLUSTERS)
      await eventually('the address is removed', async () => (await readSlice(cluster)).ips.length === 0)
  })

  test('a killed pod is removed before the host notices, and gets the zones back without a manager', async () => {
    const [killed, survivor] = dns as [PodProcess, PodProcess]
    await end(killed.child, 'SIGKILL')
    await assertServedBy([survivor])
    dns = [survivor, await startDns(await findPod('dns', [survivor]))]
    await assertServedBy(dns)
    await assertEventually(RED_WEB, webAddresses.get('red')!)
  })

  test('a frozen pod is removed, and enters again when it resumes', async () => {
    dns[0]!.child.kill('SIGSTOP')
    await assertServedBy([dns[1]!])
    dns[0]!.child.kill('SIGCONT')
    await assertServedBy(dns)
  })

  test('a terminating pod leaves the endpoints but keeps answering, and the last one stays', async () => {
    const [first, last] = dns as [PodProcess, PodProcess]
    first.child.kill('SIGTERM')
    await assertServedBy([last])
    assert.equal(await resolve(first.ip, (await readSlice('red-dns')).port, WEB), webAddresses.get('red'))
    await end(first.child, 'SIGKILL')
    last.child.kill('SIGTERM')
    await assertServedBy([last])
  })

  test('a pod without the zone answers SERVFAIL until the manager is back', async () => {
    await end(dns[1]!.child, 'SIGKILL')
    dns = [await startDns(await findPod('dns', [dns[0]!]))]
    await assertEventually(WEB, 'ESERVFAIL')
    await assertEventually('missing.default.svc.cluster.local', 'ESERVFAIL')
    assert.equal(await resolve(dns[0]!.ip, (await readSlice('red-dns')).port, RED_WEB), 'ESERVFAIL')
    const { metadata } = await host.client.get(resources.endpointslices, 'red-dns-ipv4', at)
    assert.equal(metadata.annotations!['tenantry.dev/zone-has-settings'], 'true')
    dns.push(await startDns(await findPod('dns', dns)))
    await scaleManager(1)
    await startManager()
    const red = await openTenant('red')
    await assertEventually('new.default.svc.cluster.local', await createService(red, 'new'))
  })

  test("a deleted virtual cluster's zone is dropped", async () => {
    const { port } = await readSlice('blue-dns')
    await host.client.delete(resources.virtualclusters, 'blue', at)
    for (const { ip } of dns)
      await eventually('the port is closed', async () => (await resolve(ip, port, WEB)) === 'ECONNREFUSED')
  })
})
