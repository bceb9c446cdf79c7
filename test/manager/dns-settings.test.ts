/** `spec.dns` through a real manager process. Every name server that a spec names is one that the test has started. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Resolver } from 'node:dns/promises'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { createCluster, resources, type KubeObject } from '../../src/index.ts'
import { startUpstream } from '../support/dns-upstream.ts'
import { eventually } from '../support/eventually.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'default' }

test('spec.dns', async (t) => {
  using cli = new Tenantry()
  await using host = await createCluster({ nodes: 1 })
  await using cleanup = new AsyncDisposableStack()
  const kubeconfig = join(cli.home, 'host')
  writeFileSync(kubeconfig, host.kubeconfig)
  const startManager = () =>
    cli.start(
      `manager --kubeconfig ${kubeconfig} --data-dir ${join(cli.home, 'data')} --address 127.0.0.1 --advertise-address 10.244.0.5 --allow-calls 127.0.0.1/32 --dns-port-range 19850-19899`,
    )
  let manager = await startManager()
  cleanup.defer(async () => void (await end(manager.child, 'SIGKILL')))
  const [publicDns, corpDns] = [await startUpstream(t, '192.0.2.1'), await startUpstream(t, '192.0.2.2')]

  const readPort = async (service: string): Promise<number> =>
    (await eventually(service, () => host.client.get(resources.endpointslices, `${service}-ipv4`, at)))['ports'][0].port
  async function resolve(cluster: string, name: string): Promise<string> {
    const resolver = new Resolver({ timeout: 20_000, tries: 1 })
    resolver.setServers([`127.0.0.1:${await readPort(`${cluster}-dns`)}`])
    return resolver.resolve4(name).then(String, (error) => error.code)
  }
  const waitForCondition = (cluster: string, type: string, reason: string) =>
    eventually(`${type} of ${cluster} is ${reason}`, async () => {
      const { metadata, status } = await host.client.get(resources.virtualclusters, cluster, at)
      return status.conditions.find(
        (one) => one.type === type && one.reason === reason && one.observedGeneration === metadata.generation,
      )
    })
  async function change(cluster: string, dns: object, type = 'DnsApplied', reason = 'Applied') {
    await host.client.patch(resources.virtualclusters, cluster, { type: 'merge', body: { spec: { dns } } }, at)
    return waitForCondition(cluster, type, reason)
  }
  async function connect(cluster: string, tlsServerName = 'kubernetes'): Promise<HttpsClient> {
    const { data } = await host.client.get(resources.secrets, `${cluster}-kubeconfig`, at)
    const connection = parseKubeconfig(Buffer.from(data.kubeconfig, 'base64').toString())
    const client = new HttpsClient({
      ...connection,
      server: `https://127.0.0.1:${await readPort(cluster)}`,
      tlsServerName,
    })
    cleanup.defer(() => client.close())
    return client
  }
  const findOnHost = (resource, name: string): Promise<KubeObject> =>
    eventually(`${name} is on the host`, async () =>
      (await host.client.list(resource)).items.find(({ metadata }) => metadata.name!.startsWith(name)),
    )
  async function runPod(tenant: HttpsClient, name: string, spec = {}): Promise<KubeObject> {
    const pod = { metadata: { name }, spec: { containers: [{ name: 'main', image: 'i' }], ...spec } }
    await eventually('the pod is admitted', () => tenant.create(resources.pods, pod, at))
    return findOnHost(resources.pods, name)
  }

  const classDns = { forwarders: [publicDns.server], hosts: [{ ip: '192.0.2.9', hostnames: ['registry.example'] }] }
  await host.client.create(resources.virtualclusterclasses, {
    metadata: { name: 'team' },
    spec: { defaults: { dns: classDns } },
  })
  const specs = {
    red: { dns: { clusterDomain: 'red.test', stubZones: [{ zone: 'corp.example', servers: [corpDns.server] }] } },
    blue: { engine: 'dedicated', placement: 'single' },
  }
  for (const [name, spec] of Object.entries(specs))
    await host.client.create(
      resources.virtualclusters,
      { metadata: { name }, spec: { className: 'team', ...spec } },
      at,
    )
  for (const name of Object.keys(specs)) await waitForCondition(name, 'DnsApplied', 'Applied')
  const [red, blue] = [await connect('red'), await connect('blue')]
  const service = { metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
  const web = (await red.create(resources.services, service, at))['spec'].clusterIP
  const first = await runPod(red, 'first', { subdomain: 'web', setHostnameAsFQDN: true })
  await runPod(blue, 'other')

  await t.test("the cluster domain is in pods' search path and FQDN, and in the certificate", async () => {
    assert.deepEqual(first['spec'].dnsConfig.searches.slice(0, 3), ['default.svc.red.test', 'svc.red.test', 'red.test'])
    assert.equal(first['spec'].hostnameOverride, 'first.web.default.svc.red.test')
    assert.equal(await resolve('red', 'web.default.svc.red.test'), web)
    assert.equal(await resolve('red', 'web.default.svc.cluster.local'), web)
    await (await connect('red', 'kubernetes.default.svc.red.test')).list(resources.namespaces)
  })

  await t.test("an ExternalName under the cluster domain names the tenant's own Service on the host", async () => {
    const spec = { type: 'ExternalName', externalName: 'later.default.svc.red.test' }
    await red.create(resources.services, { metadata: { name: 'alias' }, spec }, at)
    await findOnHost(resources.services, 'alias')
    await red.create(resources.services, { ...service, metadata: { name: 'later' } }, at)
    const { name, namespace } = (await findOnHost(resources.services, 'later')).metadata
    await eventually('the name is translated', async () =>
      (await findOnHost(resources.services, 'alias'))['spec'].externalName.startsWith(`${name}.${namespace}.svc.`),
    )
  })

  await t.test("the class's settings merge with the cluster's own, which reach no other cluster", async () => {
    for (const cluster of ['red', 'blue']) {
      assert.equal(await resolve(cluster, 'www.example'), '192.0.2.1')
      assert.equal(await resolve(cluster, 'registry.example'), '192.0.2.9')
    }
    assert.equal(await resolve('red', 'git.corp.example'), '192.0.2.2')
    assert.equal(await resolve('blue', 'git.corp.example'), '192.0.2.1')
    assert.equal(await resolve('blue', 'web.default.svc.red.test'), '192.0.2.1')
  })

  await t.test("another tenant's DNS server is denied as a forwarder, and the condition names it", async () => {
    const server = `127.0.0.1:${await readPort('red-dns')}`
    const { status, message } = await change('blue', { forwarders: [server] }, 'DnsApplied', 'ServerDenied')
    assert.equal(status, 'False')
    assert.ok(message.startsWith(`spec.dns.forwarders[0]: ${server} is not used`), message)
    assert.equal(await resolve('blue', 'web.default.svc.red.test'), 'ESERVFAIL')
    assert.equal(await resolve('blue', 'registry.example'), '192.0.2.9')
  })

  await t.test('a forwarder is denied as soon as a node of the host gets its address', async () => {
    // The cluster sends no query, so the address is never dialled.
    await change('blue', { forwarders: ['192.0.2.53'] })
    const node = { metadata: { name: 'new' }, status: { addresses: [{ type: 'InternalIP', address: '192.0.2.53' }] } }
    await host.client.create(resources.nodes, node)
    assert.match((await waitForCondition('blue', 'DnsApplied', 'ServerDenied')).message, /address of the host cluster/)
    await host.client.delete(resources.nodes, 'new')
  })

  await t.test('a running dedicated control plane gets a new domain in its certificate', async () => {
    await change('blue', { clusterDomain: 'blue.test', forwarders: null })
    const client = await connect('blue', 'kubernetes.default.svc.blue.test')
    await eventually('the certificate has the name', () => client.list(resources.namespaces))
  })

  await t.test('an invalid setting names its field, and the previous settings stay', async () => {
    const { message } = await change('red', { forwarders: ['dns.example'] }, 'Ready', 'Invalid')
    assert.match(message, /^spec\.dns\.forwarders\[0\] must be an IP address/)
    assert.equal(await resolve('red', 'web.default.svc.red.test'), web)
  })

  await t.test('a new domain reaches new pods, and running pods keep theirs, also after a restart', async () => {
    await change('red', { clusterDomain: 'new.test', forwarders: null, stubZones: null })
    assert.equal((await runPod(red, 'second'))['spec'].dnsConfig.searches[0], 'default.svc.new.test')
    assert.equal(await resolve('red', 'git.corp.example'), '192.0.2.1')
    await end(manager.child, 'SIGKILL')
    manager = await startManager()
    for (const domain of ['new.test', 'red.test'])
      await eventually(domain, async () => (await resolve('red', `web.default.svc.${domain}`)) === web)
    const { metadata, spec } = await findOnHost(resources.pods, 'first')
    assert.deepEqual([metadata.uid, metadata.deletionTimestamp], [first.metadata.uid, undefined])
    assert.deepEqual(spec.dnsConfig, first['spec'].dnsConfig)
  })
})
