/** A pause keeps every pod and Job, and stops the pods before their API server. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { workloads } from '../../src/controllers/resources.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { eventually } from '../support/eventually.ts'
import { SKIP_VARIANT } from '../support/kubernetes.ts'
import { at, ManagedHost, type RunningManager } from '../support/managers.ts'

const where = { namespace: 'default' }
const containers = [{ name: 'main', image: 'work:1' }]
const buildPod = (name: string, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers, terminationGracePeriodSeconds: 0, ...spec },
})
const buildJob = (name: string, annotations: object, spec: object = {}) => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name },
  spec: {
    backoffLimit: 0,
    ...spec,
    template: {
      metadata: { annotations },
      spec: { containers, restartPolicy: 'Never', terminationGracePeriodSeconds: 0 },
    },
  },
})

suite('pause', () => {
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

  const getPlane = async (name: string) =>
    manager.manager.controlPlane((await host.phase(name, 'Running')).metadata.uid!)!
  const setPaused = (name: string, paused: boolean) =>
    host.client.patch(resources.virtualclusters, name, { type: 'merge', body: { spec: { paused } } }, at)
  const listHostPods = async (name: string) =>
    (await host.client.list(resources.pods)).items.filter(
      ({ metadata }) => metadata.annotations?.['tenantry.dev/cluster'] === `${at.namespace}/${name}`,
    )
  const waitForPhases = (tenant: Client, expected: string) =>
    eventually(`pods are ${expected}`, async () => {
      const { items } = await tenant.list(resources.pods, where)
      return items.map((pod) => pod['status'].phase).join() === expected && items
    })
  const setFinalizers = ({ metadata }: KubeObject, finalizers: string[] | null) =>
    host.client.patch(
      resources.pods,
      metadata.name!,
      { type: 'merge', body: { metadata: { finalizers } } },
      { namespace: metadata.namespace! },
    )

  for (const engine of ['packed', 'dedicated'] as const) {
    test(
      `keeps bare pods, finished pods and running Jobs (${engine})`,
      { skip: engine === 'dedicated' && SKIP_VARIANT },
      async () => {
        await host.create(engine, { spec: { engine } })
        let tenant = (await getPlane(engine)).admin
        const [, node] = (await host.client.list(resources.nodes)).items
        await tenant.create(resources.pods, buildPod('bare'), where)
        await tenant.create(resources.pods, buildPod('pinned', { nodeName: node!.metadata.name }), where)
        await tenant.create(workloads.jobs, buildJob('done', { 'simulated.tenantry.dev/exit-code': '0' }), where)
        await tenant.create(workloads.jobs, buildJob('import', {}, { activeDeadlineSeconds: 3600 }), where)
        const pods = await waitForPhases(tenant, 'Running,Succeeded,Running,Running')
        const { status: started } = await tenant.get(workloads.jobs, 'import', where)
        // Writes to pods fail from here on, as they do for a tenant whose webhook server is stopped by the pause.
        const webhook = {
          name: 'pods.example.com',
          admissionReviewVersions: ['v1'],
          sideEffects: 'None',
          clientConfig: { service: { namespace: 'default', name: 'absent' } },
          rules: [
            { operations: ['CREATE', 'UPDATE', 'DELETE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] },
          ],
        }
        await tenant.create(resources.validatingwebhookconfigurations, {
          apiVersion: 'admissionregistration.k8s.io/v1',
          kind: 'ValidatingWebhookConfiguration',
          metadata: { name: 'down' },
          webhooks: [webhook],
        })

        await setPaused(engine, true)
        const paused = await host.phase(engine, 'Paused')
        assert.deepEqual(
          (await listHostPods(engine)).map((pod) => pod['status'].phase),
          ['Succeeded'],
        )
        const since = Date.parse(paused.status!.conditions!.find(({ type }) => type === 'Synced')!.lastTransitionTime)
        await eventually('the pause has lasted a second', async () => Date.now() > since + 1000)
        await setPaused(engine, false)
        tenant = (await getPlane(engine)).admin

        const resumed = await waitForPhases(tenant, 'Running,Succeeded,Running,Running')
        assert.deepEqual(
          resumed.map(({ metadata }) => metadata.uid),
          pods.map(({ metadata }) => metadata.uid),
        )
        assert.equal((await listHostPods(engine)).length, 4)
        assert.equal(resumed[3]!['spec'].nodeName, node!.metadata.name)
        const { status } = await tenant.get(workloads.jobs, 'import', where)
        assert.deepEqual([status.failed, status.conditions, status.active], [undefined, undefined, 1])
        assert.ok(status.startTime > started.startTime, 'the pause does not count towards activeDeadlineSeconds')
        await eventually(
          'the finished pod is bound to its host pod again',
          async () =>
            (await tenant.get(resources.pods, pods[1]!.metadata.name!, where))['spec'].nodeName ===
            pods[1]!['spec'].nodeName,
        )
      },
    )
  }

  test('serves the API until the pods are gone, and completes before a resume', async () => {
    await host.create('slow')
    const plane = await getPlane('slow')
    const client = new HttpsClient(parseKubeconfig(plane.kubeconfig))
    try {
      await client.create(resources.pods, buildPod('leader', { terminationGracePeriodSeconds: 86_400 }), where)
      const [pod] = await waitForPhases(client, 'Running')
      const [hostPod] = await listHostPods('slow')
      await setFinalizers(hostPod!, ['example.com/hold'])
      const grace: unknown[] = []
      const informer = host.client.informer(resources.pods, { namespace: hostPod!.metadata.namespace! })
      const stop = informer.onEvent(({ object }) => grace.push(object.metadata.deletionGracePeriodSeconds))
      await setPaused('slow', true)
      await eventually('the status names the pod', async () => {
        const { status } = await host.get('slow')
        return (
          status?.phase === 'Pausing' && status.conditions!.some(({ message }) => message.endsWith('default/leader'))
        )
      })
      stop()
      assert.equal(
        grace.find((seconds) => seconds !== undefined),
        600,
      )
      await client.create(
        resources.configmaps,
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'bye' } },
        where,
      )

      const { metadata } = await setPaused('slow', false)
      const waiting = await eventually('the resume is seen', async () => {
        const now = await host.get('slow')
        return now.status!.observedGeneration === metadata.generation && now
      })
      assert.equal(waiting.status!.phase, 'Pausing')
      await setFinalizers(hostPod!, null)
      const tenant = (await getPlane('slow')).admin
      const [resumed] = await waitForPhases(tenant, 'Running')
      assert.equal(resumed!.metadata.uid, pod!.metadata.uid)
      assert.notEqual((await listHostPods('slow'))[0]!.metadata.uid, hostPod!.metadata.uid)
      await tenant.get(resources.configmaps, 'bye', where)
    } finally {
      await client.close()
    }
  })

  test('deleting a virtual cluster deletes a host namespace only after its pods', async () => {
    await host.create('doomed')
    const tenant = (await getPlane('doomed')).admin
    await tenant.create(resources.pods, buildPod('store', { terminationGracePeriodSeconds: 300 }), where)
    await waitForPhases(tenant, 'Running')
    const [hostPod] = await listHostPods('doomed')
    await setFinalizers(hostPod!, ['example.com/hold'])
    await host.client.delete(resources.virtualclusters, 'doomed', at)
    await eventually(
      'the pod has stopped',
      async () => (await listHostPods('doomed'))[0]!.metadata.deletionGracePeriodSeconds === 0,
    )
    const namespace = await host.client.get(resources.namespaces, hostPod!.metadata.namespace!)
    assert.equal(namespace.metadata.deletionTimestamp, undefined)
    await setFinalizers(hostPod!, null)
    await eventually('the virtual cluster is gone', () =>
      host.get('doomed').then(
        () => false,
        () => true,
      ),
    )
    await assert.rejects(host.client.get(resources.namespaces, namespace.metadata.name!), /not found/)
  })
})
