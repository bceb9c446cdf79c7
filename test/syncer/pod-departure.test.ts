/** A tenant pod reaches a terminal phase when its host pod is gone, however the host removed it. */
import assert from 'node:assert/strict'
import { after, before, suite, test } from 'node:test'
import { workloads } from '../../src/controllers/resources.ts'
import { resources, type KubeObject } from '../../src/index.ts'
import { at, podOf, startChain, type Chain } from '../support/chain.ts'
import { eventually } from '../support/eventually.ts'

const withFinalizer = { finalizers: ['example.com/hold'] }
const importJob = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'import' },
  spec: {
    backoffLimit: 0,
    podFailurePolicy: { rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget' }] }] },
    template: { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'work:1' }] } },
  },
}

suite('PodDepartures', () => {
  let chain: Chain
  before(async () => void (chain = await startChain('namespaces')))
  after(() => chain[Symbol.asyncDispose]())

  const waitForFailure = (name: string) => chain.pod(name, 'has failed', (pod) => pod['status'].phase === 'Failed')
  const findCondition = (pod: KubeObject, type: string) =>
    pod['status'].conditions?.find((one: { type: string }) => one.type === type)
  const waitForJobPod = (namespace: string, previous?: string) =>
    eventually('a pod of the Job runs', async () => {
      const { items } = await chain.tenant.client.list(resources.pods, { namespace, labelSelector: 'job-name=import' })
      return items.find((pod) => pod['status'].phase === 'Running' && pod.metadata.name !== previous)
    })

  test('fails a pod that the host force-deletes, and marks it as disrupted', async () => {
    await chain.run('forced', {}, withFinalizer)
    const hostPod = await chain.getHostObject(resources.pods, 'forced')
    await chain.host.client.delete(resources.pods, hostPod.metadata.name!, { ...chain.hostAt, gracePeriodSeconds: 0 })
    const pod = await waitForFailure('forced')
    assert.equal(findCondition(pod, 'DisruptionTarget').status, 'True')
    assert.equal(findCondition(pod, 'Ready').status, 'False')
    assert.equal(pod['status'].containerStatuses[0].state.terminated.exitCode, 137)
  })

  test('does not report a deletion by the tenant as a disruption', async () => {
    await chain.run('deleted', {}, withFinalizer)
    await chain.tenant.client.delete(resources.pods, 'deleted', at)
    assert.equal(findCondition(await waitForFailure('deleted'), 'DisruptionTarget'), undefined)
  })

  test('keeps a pod whose unscheduled host pod is deleted', async () => {
    const { host, tenant, hostAt } = chain
    const { metadata } = await tenant.client.create(
      resources.pods,
      podOf('waiting', { nodeSelector: { pool: 'none' } }),
      at,
    )
    const { name, uid } = (await chain.getHostObject(resources.pods, 'waiting')).metadata
    const patchHostPod = (body: object, subresource = {}) =>
      host.client.patch(resources.pods, name!, { type: 'merge', body }, { ...hostAt, ...subresource })
    await patchHostPod({ metadata: withFinalizer })
    await host.client.delete(resources.pods, name!, hostAt)
    await patchHostPod({ status: { message: 'terminating' } }, { subresource: 'status' })
    await chain.pod('waiting', 'has seen the deletion', (pod) => pod['status'].message === 'terminating')
    await patchHostPod({ metadata: { finalizers: null } })
    await eventually(
      'a new host pod exists',
      async () => (await chain.getHostObject(resources.pods, 'waiting')).metadata.uid !== uid,
    )
    assert.equal((await tenant.client.get(resources.pods, 'waiting', at)).metadata.uid, metadata.uid)
  })

  test('fails a deleted pod that never reached the host', async () => {
    await chain.tenant.client.create(resources.pods, podOf('unplaced', { schedulerName: 'absent' }, withFinalizer), at)
    await chain.tenant.client.delete(resources.pods, 'unplaced', at)
    await waitForFailure('unplaced')
  })

  test('lets a Job with a pod failure policy replace a pod that the host deletes', async () => {
    await chain.tenant.client.create(workloads.jobs, importJob, at)
    const first = (await waitForJobPod('default')).metadata.name!
    await chain.host.client.delete(
      resources.pods,
      (await chain.getHostObject(resources.pods, first)).metadata.name!,
      chain.hostAt,
    )
    await waitForJobPod('default', first)
    assert.equal((await chain.tenant.client.get(workloads.jobs, 'import', at))['status'].failed, undefined)
  })

  test('lets a namespace with a running Job finish its deletion', async () => {
    const { client } = chain.tenant
    await client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'batch' } })
    await client.create(workloads.jobs, importJob, { namespace: 'batch' })
    await waitForJobPod('batch')
    await client.delete(resources.namespaces, 'batch')
    await eventually('the namespace is gone', async () =>
      (await client.list(resources.namespaces)).items.every(({ metadata }) => metadata.name !== 'batch'),
    )
  })
})
