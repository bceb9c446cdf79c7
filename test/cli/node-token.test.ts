/** What `tenantry node-token` prints and stores for kubeadm. test/node/own-nodes.test.ts joins real nodes with it. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { dump, load } from 'js-yaml'
import { formatEndpoint } from '../../src/operations/joining/objects.ts'
import { KUBERNETES_VERSION } from '../../src/cluster/version.ts'
import { createCluster, createVirtualCluster, resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { Tenantry } from '../support/tenantry.ts'

const system = { namespace: 'kube-system' }
const MINOR = Number(KUBERNETES_VERSION.split('.')[1])

test('formatEndpoint always writes the port, which kubeadm requires', () => {
  assert.equal(formatEndpoint('https://a.example:443'), 'a.example:443')
  assert.equal(formatEndpoint('https://a.example'), 'a.example:443')
  assert.equal(formatEndpoint('https://[2001:db8::1]:443/'), '[2001:db8::1]:443')
  assert.equal(formatEndpoint('https://192.0.2.1:30443'), '192.0.2.1:30443')
})

test('node-token updates the version and endpoint in kubeadm-config, and reports unsupported kubelets', async () => {
  await using host = await createCluster({ nodes: 0 })
  await using tenant = await createVirtualCluster({ host, name: 'own', nodes: 'own' })
  using cli = new Tenantry()
  writeFileSync(join(cli.home, 'host'), host.kubeconfig)
  const { namespace } = tenant.object.metadata
  const run = async () => {
    const ran = await cli.run(`node-token own --add-ons none -n ${namespace!} --kubeconfig ${join(cli.home, 'host')}`)
    assert.equal(ran.code, 0, ran.stderr)
    return ran
  }
  const stored = async () =>
    load(
      (await tenant.client.get(resources.configmaps, 'kubeadm-config', system))['data'].ClusterConfiguration,
    ) as object

  const first = await run()
  assert.match(
    first.stderr,
    new RegExp(`needs kubeadm v1\\.${MINOR} and a kubelet of v1\\.${MINOR - 3} to v1\\.${MINOR}$`, 'm'),
  )
  assert.doesNotMatch(first.stderr, /warning/)
  const current = { ...(await stored()), imageRepository: 'registry.example' }
  const outdated = { ...current, kubernetesVersion: 'v1.30.0', controlPlaneEndpoint: 'old.example' }
  const body = { data: { ClusterConfiguration: dump(outdated) } }
  await tenant.client.patch(resources.configmaps, 'kubeadm-config', { type: 'merge', body }, system)
  for (const [name, minor] of Object.entries({ new: MINOR + 1, oldest: MINOR - 3, 'too-old': MINOR - 4 }))
    await tenant.client.create(resources.nodes, {
      metadata: { name },
      status: { nodeInfo: { kubeletVersion: `v1.${minor}.0` } },
    })

  const second = await run()
  assert.deepEqual(await stored(), current)
  assert.match(second.stdout, /^kubeadm join \S+:\d+ --token \S+ --discovery-token-ca-cert-hash \S+\n$/)
  assert.match(second.stderr, /^warning: .* the kubelet of new \(v1\.\d+\), too-old \(v1\.\d+\); install a kubelet/m)

  // The node controller checks the nodes whose kubelet has a Lease.
  for (const name of ['oldest', 'too-old'])
    await tenant.client.create(resources.leases, { metadata: { name }, spec: {} }, { namespace: 'kube-node-lease' })
  const skewed = await eventually('a node has the event', async () => {
    const { items } = await tenant.client.list(resources.events, { fieldSelector: 'reason=KubeletVersionSkew' })
    return items.length > 0 && items.map((event) => event['involvedObject'].name)
  })
  assert.deepEqual(skewed, ['too-old'])
})

test('node-token writes spec.dns into the CoreDNS add-on and the configuration of joining nodes', async () => {
  await using host = await createCluster({ nodes: 0 })
  await using tenant = await createVirtualCluster({ host, name: 'own', nodes: 'own' })
  using cli = new Tenantry()
  writeFileSync(join(cli.home, 'host'), host.kubeconfig)
  const at = { namespace: tenant.object.metadata.namespace! }
  const run = async () => {
    const ran = await cli.run(`node-token own --add-ons dns -n ${at.namespace} --kubeconfig ${join(cli.home, 'host')}`)
    assert.equal(ran.code, 0, ran.stderr)
    return ran.stderr
  }
  const read = async (name: string) => (await tenant.client.get(resources.configmaps, name, system))['data']
  await run()
  const dns = {
    clusterDomain: 'own.test',
    forwarders: ['192.0.2.1'],
    stubZones: [{ zone: 'corp.example', servers: ['[2001:db8::53]:5353'] }],
    hosts: [{ ip: '192.0.2.9', hostnames: ['db.example'] }],
  }
  await host.client.patch(resources.virtualclusters, 'own', { type: 'merge', body: { spec: { dns } } }, at)
  await eventually('the condition says what to do', async () => {
    const { status } = await host.client.get(resources.virtualclusters, 'own', at)
    return status.conditions.some(({ type, message }) => type === 'DnsApplied' && message.includes('node-token'))
  })
  await run()
  const { Corefile } = await read('coredns')
  for (const line of ['kubernetes own.test cluster.local ', '192.0.2.9 db.example']) assert.ok(Corefile.includes(line))
  assert.match(Corefile, /forward corp\.example \[2001:db8::53\]:5353 .*forward \. 192\.0\.2\.1:53 /s)
  assert.match((await read('kubelet-config')).kubelet, /^clusterDomain: own\.test$/m)
  assert.match((await read('kubeadm-config')).ClusterConfiguration, /dnsDomain: own\.test$/m)

  const body = { data: { Corefile: '.:53 {\n}\n' } }
  await tenant.client.patch(resources.configmaps, 'coredns', { type: 'merge', body }, system)
  assert.match(await run(), /spec\.dns was not written, because the ConfigMap kube-system\/coredns was modified/)
})
