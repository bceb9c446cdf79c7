/** Cluster DNS from a pod's point of view: the pod's DNS configuration resolves names, also after a restart. */
import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { buildQuery, formatMessage } from '../../src/dns/message-fixture.ts'
import { createCluster, resources, type KubeObject } from '../../src/index.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { withServer } from '../../src/cluster/pki/kubeconfig.ts'
import { eventually } from '../support/eventually.ts'
import { end, Tenantry } from '../support/tenantry.ts'

const at = { namespace: 'default' }

test('a pod finds the Services of its virtual cluster by name', async () => {
  using cli = new Tenantry()
  await using host = await createCluster({ nodes: 1 })
  const kubeconfig = join(cli.home, 'host.kubeconfig')
  writeFileSync(kubeconfig, host.kubeconfig)
  // That address is never dialled: the test connects to the ports in the EndpointSlices.
  const manager = `manager --kubeconfig ${kubeconfig} --data-dir ${join(cli.home, 'data')} --address 127.0.0.1 --advertise-address 10.244.0.5,fd00:10:244::5`
  const port = async (slice: string) =>
    (await host.client.get(resources.endpointslices, slice, at))['ports'][0].port as number
  const first = await cli.start(manager)
  let second: Awaited<ReturnType<Tenantry['start']>> | undefined
  try {
    await host.client.create(
      resources.virtualclusters,
      { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: { name: 'red' }, spec: {} },
      at,
    )
    await eventually('the pod runs', async () => {
      const now = await host.client.get(resources.virtualclusters, 'red', at)
      return now['status']?.phase === 'Running'
    })
    const before = (await host.client.list(resources.services, at)).items.map((service) => service.metadata.name)
    assert.ok(!before.includes('red-dns'), 'without a pod there is no name server')

    const secret = await host.client.get(resources.secrets, 'red-kubeconfig', at)
    const text = Buffer.from(secret['data'].kubeconfig, 'base64').toString()
    assert.match(text, /server: https:\/\/red\.default\.svc:443/)
    const tenant = new HttpsClient(parseKubeconfig(withServer(text, `https://127.0.0.1:${await port('red-ipv4')}`)))
    const web = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec: { ports: [{ port: 80 }] } }
    const service = await tenant.create(resources.services, web, at)
    await tenant.create(resources.pods, pod(), at)
    const ofTenant = { labelSelector: 'tenantry.dev/managed-by=tenantry' }
    const hostObject = await eventually('the pod is on the host', async () =>
      (await host.client.list(resources.pods, ofTenant)).items.at(0),
    )
    const dnsService = await host.client.get(resources.services, 'red-dns', at)
    assert.deepEqual(hostObject['spec'].dnsConfig.nameservers, [dnsService['spec'].clusterIP])
    assert.deepEqual(hostObject['spec'].dnsConfig.searches[0], 'default.svc.cluster.local')
    const queryWeb = async () => resolveName(await port('red-dns-ipv4'), 'web.default.svc.cluster.local')
    const found = await eventually('names resolve', queryWeb)
    assert.ok(found.includes(service['spec'].clusterIP), found)
    assert.equal(await port('red-dns-ipv6'), await port('red-dns-ipv4'))
    await tenant.close()

    await end(first.child, 'SIGKILL')
    await host.client.delete(resources.services, 'red-dns', at)
    second = await cli.start(manager)
    await eventually('names resolve again', async () => (await queryWeb()) === found)
    const now = await host.client.get(resources.services, 'red-dns', at)
    assert.equal(now['spec'].clusterIP, dnsService['spec'].clusterIP, 'running pods keep using the same DNS address')
  } finally {
    if (first.child.exitCode === null && first.child.signalCode === null) await end(first.child, 'SIGTERM')
    if (second !== undefined) await end(second.child, 'SIGTERM')
  }
})

function pod(): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'one' },
    spec: { containers: [{ name: 'c', image: 'busybox' }] },
  }
}

/** Sends one query, and retries because datagrams may be lost. */
async function resolveName(port: number, name: string): Promise<string> {
  const socket = createSocket('udp4')
  try {
    socket.send(buildQuery(name, 'A'), port, '127.0.0.1')
    const [message] = (await once(socket, 'message', { signal: AbortSignal.timeout(2000) })) as [Buffer]
    return formatMessage(message).join('\n')
  } finally {
    socket.close()
  }
}
