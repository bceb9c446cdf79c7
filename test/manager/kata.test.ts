/**
 * The host objects of pods in Kata sandboxes. Kata cannot run in the test environment, so the tests use the
 * RuntimeClasses of its chart (kata-deploy) and the annotations in its docs/how-to/how-to-set-sandbox-config-kata.md.
 */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import {
  createCluster,
  createVirtualCluster,
  defaultRules,
  resources,
  type HostCluster,
  type KubeObject,
  type TestVirtualCluster,
} from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'

const at = { namespace: 'default' }
/** On nodes that have Kata. */
const NODES = { 'katacontainers.io/kata-runtime': 'true' }
/** The memory and CPU overhead that the chart sets for a sandbox. */
const SHIMS = { qemu: ['320Mi', '250m'], clh: ['130Mi', '250m'], fc: ['130Mi', '250m'], 'qemu-snp': ['2048Mi', '1.0'] }
/** Chosen by the host administrator. */
const MEMORY = 'io.katacontainers.config.hypervisor.default_memory'
/** Annotations that would select programs or files on the node, or weaken the sandbox. */
const DANGEROUS = {
  'io.katacontainers.config_path': '/tmp/mine.toml',
  'io.katacontainers.config.hypervisor.path': '/bin/sh',
  'io.katacontainers.config.hypervisor.virtio_fs_daemon': '/bin/sh',
  'io.katacontainers.config.hypervisor.kernel_params': 'init=/bin/sh',
  'io.katacontainers.config.runtime.disable_guest_seccomp': 'true',
  'io.katacontainers.config.runtime.disable_new_netns': 'true',
}

suite('Kata', () => {
  let host: HostCluster
  let tenant: TestVirtualCluster
  before(async () => {
    host = await createCluster({ nodes: 2, rules: { annotations: [...defaultRules.annotations, MEMORY] } })
    for (const [shim, [memory, cpu]] of Object.entries(SHIMS)) {
      const name = `kata-${shim}`
      const rest = { handler: name, overhead: { podFixed: { memory, cpu } }, scheduling: { nodeSelector: NODES } }
      await host.client.create(resources.runtimeclasses, {
        apiVersion: 'node.k8s.io/v1',
        kind: 'RuntimeClass',
        metadata: { name },
        ...rest,
      })
    }
    const isolation = {
      profile: 'sandboxed',
      runtimeClass: 'kata-qemu',
      runtimeClasses: Object.keys(SHIMS).map((shim) => `kata-${shim}`),
      quota: { 'requests.memory': '1Gi' },
    } as const
    tenant = await createVirtualCluster({ host, name: 'acme', isolation })
    await eventually('pods have an account', () => tenant.client.get(resources.serviceaccounts, 'default', at))
  })
  after(async () => {
    await tenant?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
  })

  const create = (name: string, spec: object = {}, annotations: Record<string, string> = {}) => {
    const containers = [{ name: 'c', image: 'i', resources: { requests: { memory: '64Mi' } } }]
    const metadata = { name, annotations }
    return tenant.client.create(
      resources.pods,
      { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers, ...spec } },
      at,
    )
  }
  const onHost = (name: string): Promise<KubeObject> =>
    eventually(`${name} is on the host`, async () => {
      const { items } = await host.client.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
      return items.find((pod) => pod.metadata.annotations?.['tenantry.dev/name'] === name)
    })

  test('its RuntimeClasses are mirrored with their handlers and overheads', async () => {
    const items = await eventually('the RuntimeClasses are mirrored', async () => {
      const list = await tenant.client.list(resources.runtimeclasses)
      return list.items.length === Object.keys(SHIMS).length && list.items
    })
    for (const { metadata, handler, overhead } of items as (KubeObject & { handler: string; overhead: object })[]) {
      const there = await host.client.get(resources.runtimeclasses, metadata.name!)
      assert.deepEqual([handler, overhead], [metadata.name, there['overhead']])
    }
  })

  test('a pod gets the class of its profile or its own choice, with the overhead, on nodes that have it', async () => {
    await create('plain')
    await create('small', { runtimeClassName: 'kata-clh' })
    for (const [name, shim] of [
      ['plain', 'qemu'],
      ['small', 'clh'],
    ] as const) {
      const { spec } = (await onHost(name)) as KubeObject & { spec: KubeObject['spec'] }
      assert.equal(spec.runtimeClassName, `kata-${shim}`)
      assert.deepEqual(spec.overhead, { memory: SHIMS[shim][0], cpu: SHIMS[shim][1] })
      assert.deepEqual(spec.nodeSelector, NODES)
    }
  })

  test('the overhead counts in the quota of the tenant', async () => {
    await assert.rejects(
      create('large', { runtimeClassName: 'kata-qemu-snp' }),
      /exceeded quota: tenantry, requested: requests.memory=2112Mi, used: requests.memory=578Mi/,
    )
  })

  test('only the Kata annotations that the host administrator lists are synced', async () => {
    const { metadata } = await create('tuned', { runtimeClassName: 'kata-fc' }, { [MEMORY]: '512', ...DANGEROUS })
    assert.equal(metadata.annotations![MEMORY], '512')
    const hostObject = await onHost('tuned')
    const there = Object.entries(hostObject.metadata.annotations!).filter(([key]) =>
      key.startsWith('io.katacontainers.'),
    )
    assert.deepEqual(there, [[MEMORY, '512']])
  })
})

test('with default rules a sandboxed pod cannot configure Kata, and its tenant is warned', async () => {
  await using host = await createCluster({ nodes: 1 })
  await host.client.create(resources.runtimeclasses, {
    apiVersion: 'node.k8s.io/v1',
    kind: 'RuntimeClass',
    metadata: { name: 'kata' },
    handler: 'kata',
  })
  await using tenant = await createVirtualCluster({
    host,
    name: 'boxed',
    isolation: { profile: 'sandboxed', runtimeClass: 'kata' },
  })
  const metadata = { name: 'tuned', annotations: { [MEMORY]: '65536', ...DANGEROUS } }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers: [{ name: 'c', image: 'i' }] } }
  await eventually('the pod is accepted', () => tenant.client.create(resources.pods, pod, at))
  const hostPod = await eventually('the pod is on the host', async () => {
    const { items } = await host.client.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
    return items[0]
  })
  assert.deepEqual(
    Object.keys(hostPod.metadata.annotations!).filter((key) => key.startsWith('io.katacontainers.')),
    [],
  )
  await eventually('an event names the annotation', async () => {
    const { items } = await tenant.client.list(resources.events, at)
    return items.some((event) => event['reason'] === 'NotCarried' && event['message'].includes(MEMORY))
  })
})
