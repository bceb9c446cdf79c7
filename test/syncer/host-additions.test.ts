/** What the host adds to an object stays under later edits by the tenant. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import type { Resource } from '../../src/client/contract.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

suite('additions of the host', () => {
  let chain: Chain
  before(async () => {
    chain = await startChain('namespaces')
    const name = 'queue'
    const patches = [
      'JSONPatch{op: "add", path: "/spec/schedulingGates/-", value: Object.spec.schedulingGates{name: "host.example/queue"}}',
      'JSONPatch{op: "add", path: "/spec/containers/0/resources/limits/memory", value: "1Gi"}',
      'JSONPatch{op: "replace", path: "/spec/containers/0/image", value: "mirror.example/c:1"}',
    ]
    const rule = { apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }
    await chain.host.client.create(resources.mutatingadmissionpolicies, {
      metadata: { name },
      spec: {
        matchConstraints: { resourceRules: [rule], objectSelector: { matchLabels: { queued: 'yes' } } },
        reinvocationPolicy: 'Never',
        mutations: [{ patchType: 'JSONPatch', jsonPatch: { expression: `[${patches.join(', ')}]` } }],
      },
    })
    const binding = { metadata: { name }, spec: { policyName: name } }
    await chain.host.client.create(resources.mutatingadmissionpolicybindings, binding)
  })
  after(() => chain[Symbol.asyncDispose]())

  const edit = (resource: Resource, name: string, body: object) =>
    chain.tenant.client.patch(resource, name, { type: 'merge', body }, at)

  async function editOnHost(resource: Resource, name: string, change: (now: KubeObject) => object): Promise<void> {
    const now = await chain.getHostObject(resource, name)
    await chain.host.client.patch(resource, now.metadata.name!, { type: 'merge', body: change(now) }, chain.hostAt)
  }

  const synced = (resource: Resource, name: string, is: (now: KubeObject) => boolean) =>
    eventually(`the edit of ${name} is on the host`, async () => {
      const now = await chain.getHostObject(resource, name)
      return is(now) && now
    })

  const reported = (name: string, pattern: RegExp) =>
    eventually(pattern.source, async () => (await chain.events(name)).some((line) => pattern.test(line)))

  const queuedPod = (name: string, spec: object = {}) => {
    const containers = [{ name: 'c', image: 'registry.example/c:1', resources: { limits: { cpu: '1' } } }]
    const schedulingGates = [{ name: 'tenant.example/gate' }]
    return podOf(name, { containers, schedulingGates, ...spec }, { labels: { queued: 'yes' } })
  }
  const gatesOf = ({ spec }: KubeObject): string[] => (spec.schedulingGates ?? []).map(({ name }: KubeObject) => name)

  test('a scheduling gate of the host stays when the tenant annotates its pod and removes its own gate', async () => {
    await chain.tenant.client.create(resources.pods, queuedPod('gated'), at)
    await edit(resources.pods, 'gated', { metadata: { annotations: { note: 'one' } } })
    const annotated = await synced(resources.pods, 'gated', (now) => now.metadata.annotations!['note'] === 'one')
    assert.deepEqual(gatesOf(annotated), ['tenant.example/gate', 'host.example/queue'])
    await edit(resources.pods, 'gated', { spec: { schedulingGates: null } })
    await synced(resources.pods, 'gated', (now) => !gatesOf(now).includes('tenant.example/gate'))
    await edit(resources.pods, 'gated', { metadata: { annotations: { note: 'two' } } })
    const opened = await synced(resources.pods, 'gated', (now) => now.metadata.annotations!['note'] === 'two')
    assert.deepEqual(gatesOf(opened), ['host.example/queue'])
    await reported('gated', /^ChangedByHost: the host has replaced the values of spec\.containers\[c\]\.image;/)
  })

  test('node affinity of the host stays when the tenant changes that of a gated pod', async () => {
    const has = (key: string) => ({ key, operator: 'Exists' })
    const affinityOf = (required: string[], preferred: string[]) => ({
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{ matchExpressions: required.map(has) }],
        },
        preferredDuringSchedulingIgnoredDuringExecution: preferred.map((key) => ({
          weight: 1,
          preference: { matchExpressions: [has(key)] },
        })),
      },
    })
    await chain.tenant.client.create(resources.pods, queuedPod('placed', { affinity: affinityOf(['a'], ['a']) }), at)
    await editOnHost(resources.pods, 'placed', () => ({ spec: { affinity: affinityOf(['a', 'host'], ['a', 'host']) } }))
    await edit(resources.pods, 'placed', { spec: { affinity: affinityOf(['a', 'b'], ['b']) } })
    const now = await synced(resources.pods, 'placed', ({ spec }) => JSON.stringify(spec.affinity).includes('"b"'))
    assert.deepEqual(now['spec'].affinity, affinityOf(['a', 'host', 'b'], ['host', 'b']))
  })

  test('a limit of the host stays when the tenant resizes its pod', async () => {
    await chain.tenant.client.create(resources.pods, queuedPod('sized'), at)
    await chain.getHostObject(resources.pods, 'sized')
    const body = { spec: { containers: [{ name: 'c', resources: { limits: { cpu: '2' }, requests: { cpu: '2' } } }] } }
    await chain.tenant.client.patch(
      resources.pods,
      'sized',
      { type: 'strategic', body },
      { ...at, subresource: 'resize' },
    )
    const now = await synced(resources.pods, 'sized', ({ spec }) => spec.containers[0].resources.limits.cpu === '2')
    assert.equal(now['spec'].containers[0].resources.limits.memory, '1Gi')
  })

  test('a label of the host stays when the tenant sets and removes the same key', async () => {
    await chain.run('labelled')
    await editOnHost(resources.pods, 'labelled', () => ({ metadata: { labels: { tier: 'host' } } }))
    await edit(resources.pods, 'labelled', { metadata: { labels: { tier: 'mine', step: '1' } } })
    await synced(resources.pods, 'labelled', (now) => now.metadata.labels!['step'] === '1')
    await reported('labelled', /^NotCarried: the host has set these labels and annotations itself.*: tier;/)
    await edit(resources.pods, 'labelled', { metadata: { labels: { tier: null, step: '2' } } })
    const now = await synced(resources.pods, 'labelled', ({ metadata }) => metadata.labels!['step'] === '2')
    assert.equal(now.metadata.labels!['tier'], 'host')
  })

  for (const release of ['this', 'an earlier'])
    test(`a key of the host stays in a ConfigMap that ${release} release created`, async () => {
      const name = `settings-${release.length}`
      await chain.tenant.client.create(resources.configmaps, { metadata: { name }, data: { a: '1', b: '1' } }, at)
      await chain.run(name, { volumes: [{ name: 'v', configMap: { name } }] })
      const metadata = release === 'this' ? {} : { annotations: { 'tenantry.dev/fields': null } }
      await editOnHost(resources.configmaps, name, () => ({ metadata, data: { ca: 'host' } }))
      await synced(resources.configmaps, name, (now) => 'tenantry.dev/fields' in now.metadata.annotations!)
      await edit(resources.configmaps, name, { data: { a: '2', b: null } })
      const now = await synced(resources.configmaps, name, ({ data }) => data.a === '2')
      assert.deepEqual(now['data'], { a: '2', ca: 'host' })
      await edit(resources.configmaps, name, { data: null })
      const emptied = await synced(resources.configmaps, name, ({ data }) => data?.a === undefined)
      assert.deepEqual(emptied['data'], { ca: 'host' })
    })

  test('ports and source ranges of the host stay in a Service, until its type rules them out', async () => {
    const spec = { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ name: 'http', port: 80 }] }
    await chain.tenant.client.create(resources.services, { metadata: { name: 'web' }, spec }, at)
    await editOnHost(resources.services, 'web', (now) => ({
      spec: { ports: [...now['spec'].ports, { name: 'mesh', port: 15020 }], loadBalancerSourceRanges: ['10.0.0.0/8'] },
    }))
    const added = (await chain.getHostObject(resources.services, 'web'))['spec'].ports[1]
    await edit(resources.services, 'web', { spec: { ports: [{ name: 'https', port: 443 }] } })
    const now = await synced(resources.services, 'web', (one) => JSON.stringify(one['spec']).includes('https'))
    assert.deepEqual(
      now['spec'].ports.filter(({ name }: KubeObject) => name !== 'https'),
      [added],
    )
    assert.deepEqual(now['spec'].loadBalancerSourceRanges, ['10.0.0.0/8'])
    await edit(resources.services, 'web', { spec: { type: 'ClusterIP' } })
    const internal = await synced(resources.services, 'web', (one) => one['spec'].type === 'ClusterIP')
    assert.equal(internal['spec'].ports.length, 2)
  })

  test('a rule of the host stays in a NetworkPolicy', async () => {
    const rules = (...ports: number[]) => ports.map((port) => ({ ports: [{ port, protocol: 'TCP' }] }))
    const spec = { podSelector: {}, ingress: rules(80) }
    await chain.tenant.client.create(resources.networkpolicies, { metadata: { name: 'web' }, spec }, at)
    await editOnHost(resources.networkpolicies, 'web', (now) => ({
      spec: { ingress: [...now['spec'].ingress, ...rules(9090)] },
    }))
    await edit(resources.networkpolicies, 'web', { spec: { ingress: rules(443) } })
    const portsOf = (now: KubeObject): number[] => now['spec'].ingress.map(({ ports }: KubeObject) => ports[0].port)
    const now = await synced(resources.networkpolicies, 'web', (one) => portsOf(one).includes(443))
    assert.deepEqual(portsOf(now), [443, 9090])
  })
})
