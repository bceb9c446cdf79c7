/** Settings of a pod that cannot take effect, and isolation settings that are tightened later, are reported. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { selectPod as describeWorkload } from '../../src/operations/explain/workload.ts'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/index.ts'
import { at, podOf } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'
import { at as hostAt, deploy, ManagedHost, running, type RunningManager } from '../support/managers.ts'

suite('warnings about pods', () => {
  let host: ManagedHost
  let manager: RunningManager
  before(async () => {
    host = await ManagedHost.start()
    manager = await host.manager('state')
  })
  after(async () => {
    await manager?.[Symbol.asyncDispose]()
    await host?.[Symbol.asyncDispose]()
  })

  async function createTenant(name: string, spec: object = {}): Promise<Client> {
    const { metadata } = await host.create(name, { spec })
    await host.phase(name, 'Running')
    const tenant = manager.manager.controlPlane(metadata.uid!)!.admin
    await eventually('the account exists', () => tenant.get(resources.serviceaccounts, 'default', at))
    return tenant
  }

  const isolate = (name: string, isolation: object) =>
    host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: { isolation } } }, hostAt)

  const warned = (client: Client, pattern: RegExp) =>
    eventually(pattern.source, async () => {
      const { items } = await client.list(resources.events, { fieldSelector: 'type=Warning' })
      return items.some(({ involvedObject, reason, message }) =>
        pattern.test(`${involvedObject.kind} ${reason}: ${message}`),
      )
    })

  test('a quota lowered below usage is reported to the tenant and on the VirtualCluster', async () => {
    const tenant = await createTenant('lowered', { isolation: { quota: { pods: 5 } } })
    await deploy(tenant)
    await isolate('lowered', { quota: { pods: 1 } })
    await warned(tenant, /^ResourceQuota QuotaExceeded: .*\(pods: 2 of 1\)/)
    await warned(host.client, /^VirtualCluster QuotaExceeded: .*\(pods: 2 of 1\)/)
  })

  test('limits lowered later are reported on the pods that exceed them', async () => {
    const tenant = await createTenant('limited')
    const containers = [{ name: 'c', image: 'c', resources: { limits: { cpu: '2' } } }]
    await tenant.create(resources.pods, podOf('large', { containers }), at)
    await running(tenant, 1)
    await isolate('limited', { limits: [{ type: 'Container', max: { cpu: '1' } }] })
    await warned(tenant, /^Pod Outdated: .*spec\.isolation\.limits: maximum cpu usage per Container is 1/)
  })

  test('explain names the quota that keeps a Deployment from creating a pod', async () => {
    const tenant = await createTenant('full', { isolation: { quota: { pods: 2 } } })
    await deploy(tenant)
    const scale = (replicas: number) =>
      tenant.patch(resources.deployments, 'web', { type: 'merge', body: { spec: { replicas } } }, at)
    const holds = async () => (await describeWorkload(tenant, resources.deployments, { ...at, name: 'web' })).blockers
    await scale(3)
    await eventually('the quota is named', async () =>
      /^ReplicaSet web-\S+ cannot create 1 pod: .*exceeded quota/.test((await holds()).join()),
    )
    await isolate('full', { quota: { pods: 1 } })
    await eventually('the current quota is quoted', async () =>
      /limited: pods=1 \(.* raise spec\.isolation\.quota\)$/.test((await holds()).join()),
    )
    await scale(2)
    await eventually('no blocker is left', async () => (await holds()).length === 0)
  })

  test('a gated pod that gains a conflicting node selector stays gated, with a warning', async () => {
    const tenant = await createTenant('confined', { isolation: { nodeSelector: { pool: 'blue' } } })
    await tenant.create(resources.pods, podOf('web', { schedulingGates: [{ name: 'example.com/gate' }] }), at)
    const body = { spec: { nodeSelector: { pool: 'red' }, schedulingGates: null } }
    await tenant.patch(resources.pods, 'web', { type: 'merge', body }, at)
    await warned(tenant, /^Pod NotSynced: spec\.nodeSelector asks for pool=red, but .* pool=blue/)
  })

  test('the rejection of a debug container names the profile that works', async () => {
    const tenant = await createTenant('debugged')
    await tenant.create(resources.pods, podOf('web'), at)
    const container = { name: 'debugger', image: 'c', securityContext: { capabilities: { add: ['SYS_PTRACE'] } } }
    const patch = { type: 'strategic', body: { spec: { ephemeralContainers: [container] } } } as const
    await assert.rejects(
      tenant.patch(resources.pods, 'web', patch, { ...at, subresource: 'ephemeralcontainers' }),
      /with kubectl debug, add --profile=baseline$/,
    )
  })

  test('a cloud role on a ServiceAccount is reported on its pod', async () => {
    const tenant = await createTenant('cloudy')
    const annotations = { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::000000000000:role/uploader' }
    await tenant.create(resources.serviceaccounts, { metadata: { name: 'uploader', annotations } }, at)
    await tenant.create(resources.pods, podOf('web', { serviceAccountName: 'uploader' }), at)
    await warned(tenant, /^Pod NotCarried: the annotation eks\.amazonaws\.com\/role-arn of ServiceAccount uploader/)
  })

  test('a cordon excludes the node by its hostname label, and an unschedulable pod is warned about Karpenter', async () => {
    const { items } = await host.client.list(resources.nodes)
    const name = items[0]!.metadata.name!
    const labels = { 'kubernetes.io/hostname': 'other-name', 'karpenter.sh/nodepool': 'default' }
    await host.client.patch(resources.nodes, name, { type: 'merge', body: { metadata: { labels } } })
    const tenant = await createTenant('cordoning', { nodeView: 'all' })
    const cordon = { type: 'merge', body: { spec: { unschedulable: true } } } as const
    await eventually('the node is visible', () => tenant.patch(resources.nodes, name, cordon))
    await tenant.create(resources.pods, podOf('stuck', { nodeSelector: { disk: 'none' } }), at)
    await warned(tenant, /^Pod NotCarried: Karpenter adds no node for this pod/)
    const [pod] = (await host.client.list(resources.pods, { fieldSelector: 'metadata.name=stuck' })).items
    assert.deepEqual(pod!['spec'].affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution, {
      nodeSelectorTerms: [
        { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'NotIn', values: ['other-name'] }] },
      ],
    })
  })

  test("a DaemonSet's pod on a node of Karpenter is also owned by that node on the host", async () => {
    const { name, uid } = (await host.client.list(resources.nodes)).items[0]!.metadata
    const body = { metadata: { labels: { 'karpenter.sh/nodepool': 'daemons' } } }
    await host.client.patch(resources.nodes, name!, { type: 'merge', body })
    const tenant = await createTenant('daemons', { nodeView: 'all' })
    const labels = { app: 'daemon' }
    const template = { metadata: { labels }, spec: podOf('', { nodeSelector: body.metadata.labels }).spec }
    await tenant.create(
      resources.daemonsets,
      { metadata: { name: 'daemon' }, spec: { selector: { matchLabels: labels }, template } },
      at,
    )
    const { metadata } = await eventually(
      'the host pod',
      async () => (await host.client.list(resources.pods, { labelSelector: 'app=daemon' })).items[0],
    )
    assert.deepEqual(metadata.ownerReferences!.slice(1), [{ apiVersion: 'v1', kind: 'Node', name, uid }])
  })
})
