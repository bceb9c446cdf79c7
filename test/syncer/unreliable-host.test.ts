/**
 * The syncer loses and duplicates nothing behind load balancers that lose requests and responses, throttle, and drop
 * watches.
 */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { Gateway, type InjectedFault } from '../support/gateway.ts'
import { at, deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'

/** Each so many requests. */
const faults: readonly (readonly [number, InjectedFault])[] = [
  [13, { code: 429, headers: { 'retry-after': '1' }, body: '' }],
  [5, { code: 502 }],
  [7, { code: 504, after: true }],
]
/** Other requests take the good turns by chance, and the back-off of a watch doubles until it outlasts the test. */
const MAX_FAILED_READS_IN_A_ROW = 3

suite('a connection to the host that loses requests and responses', () => {
  let host: ManagedHost
  let gateway: Gateway
  let manager: RunningManager
  let tenant: Client
  const injected = new Set<number>()

  before(async () => {
    host = await ManagedHost.start()
    gateway = new Gateway(host.kubeconfig)
    await gateway.start()
    gateway.cuts = true
    let count = 0
    let sliceLists = 0
    const failedReads = new Map<string, number>()
    gateway.fault = (request) => {
      count++
      // Two requests of the start fail more often than the client retries by itself.
      const isDown = count <= 6 || (request.endsWith('/default/endpointslices') && ++sliceLists <= 6)
      const failures = failedReads.get(request) ?? 0
      const due = failures < MAX_FAILED_READS_IN_A_ROW ? faults.find(([each]) => count % each === 0)?.[1] : undefined
      const fault = isDown ? { code: 502 } : due
      if (request.startsWith('GET ')) failedReads.set(request, fault === undefined ? 0 : failures + 1)
      if (fault !== undefined) injected.add(fault.code)
      return fault
    }
    manager = await host.manager('state', { route: gateway.kubeconfig })
    const { metadata } = await host.create('acme')
    tenant = await eventually('the control plane runs', () => manager.manager.controlPlane(metadata.uid!)?.admin)
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await gateway?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
  })

  const scale = (replicas: number) =>
    tenant.patch(
      resources.deployments,
      'web',
      { type: 'merge', body: { spec: { replicas } } },
      { namespace: 'default' },
    )

  /** Host pods, by the names of the tenant's, of one namespace. */
  async function onHost(): Promise<string[]> {
    const { items } = await host.client.list(resources.pods, { labelSelector: 'tenantry.dev/managed-by=tenantry' })
    return items.map(({ metadata }) => metadata.annotations!['tenantry.dev/name']!).sort()
  }

  test('pods are created, run and deleted exactly once', async () => {
    await deploy(tenant)
    for (const replicas of [30, 5]) {
      await scale(replicas)
      const pods = await running(tenant, replicas)
      const names = pods.map(({ metadata }) => metadata.name!).sort()
      await eventually('the host has the same', async () => assert.deepEqual(await onHost(), names) ?? true)
    }
    assert.deepEqual(injected, new Set([502, 504, 429]))
  })

  test('a tenant’s changes reach the host', async () => {
    const body = { data: { mode: 'slow' } }
    await tenant.patch(resources.configmaps, 'settings', { type: 'merge', body }, { namespace: 'default' })
    await eventually('the host has it', async () => {
      const { items } = await host.client.list(resources.configmaps, {
        labelSelector: 'tenantry.dev/managed-by=tenantry',
      })
      return items.some((map) => map['data']?.mode === 'slow')
    })
  })

  test("a reverted change is synced even if the host's event for the first change is late", async () => {
    const mode = async (): Promise<string | undefined> => {
      const { items } = await host.client.list(resources.configmaps, {
        labelSelector: 'tenantry.dev/managed-by=tenantry',
      })
      return items.find((map) => map['data']?.mode !== undefined)?.['data'].mode as string | undefined
    }
    const set = async (now: string) =>
      tenant.patch(
        resources.configmaps,
        'settings',
        { type: 'merge', body: { data: { mode: now } } },
        { namespace: 'default' },
      )
    gateway.cuts = false
    gateway.late = 1500
    // Watches from now on are late ones.
    gateway.cut()
    await set('fast')
    await eventually('the host has it', async () => (await mode()) === 'fast')
    await set('slow')
    await eventually('the host has what was before', async () => (await mode()) === 'slow')
    gateway.late = 0
    gateway.cut()
  })

  test('a deleted virtual cluster leaves no host objects', async () => {
    await host.client.delete(resources.virtualclusters, 'acme', at)
    await eventually('no synced object remains', async () => (await host.listSyncedObjects()).length === 0)
  })
})
