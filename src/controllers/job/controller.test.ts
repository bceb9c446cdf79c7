import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../client/resources.ts'
import { FACTS, loopCluster, type LoopCluster } from '../fixture.ts'
import type { Pod } from '../objects.ts'
import { workloads } from '../resources.ts'
import { hostControllers } from '../controller-sets.ts'
import { isTracked, type Job } from './objects.ts'

const host = (): Promise<LoopCluster> => loopCluster(hostControllers({ ...FACTS, nodes: 2 }))

function job(name: string, command: string[], spec: object = {}): object {
  const containers = [{ name: 'main', image: 'busybox', command }]
  return { metadata: { name }, spec: { template: { spec: { restartPolicy: 'Never', containers } }, ...spec } }
}

const find = async (cluster: LoopCluster, name: string): Promise<Job> =>
  (await cluster.find(workloads.jobs, 'default', name)) as Job

const podsOf = async (cluster: LoopCluster, name: string): Promise<Pod[]> =>
  (await cluster.client.list<Pod>(resources.pods, { labelSelector: `batch.kubernetes.io/job-name=${name}` })).items

/** Waits for the last condition, and returns the condition types in order. */
const ended = (cluster: LoopCluster, name: string, type: string): Promise<Job> =>
  cluster.until(`${name} to be ${type}`, async () => {
    const found = await find(cluster, name)
    return found.status?.conditions?.some((one) => one.type === type && one.status === 'True') === true && found
  })

const types = (found: Job): string[] => found.status!.conditions!.map((one) => one.type)

test('a Job completes, its pods are counted, and their finalizers are removed', async () => {
  await using cluster = await host()
  await cluster.create(workloads.jobs, job('ok', ['true'], { completions: 3, parallelism: 2 }))
  const done = await ended(cluster, 'ok', 'Complete')
  assert.deepEqual(types(done), ['SuccessCriteriaMet', 'Complete'])
  assert.equal(done.status!.conditions![1]!.reason, 'CompletionsReached')
  const { succeeded, failed, active, ready, terminating, uncountedTerminatedPods, completionTime } = done.status!
  assert.deepEqual(
    [succeeded, failed, active, ready, terminating, uncountedTerminatedPods],
    [3, undefined, undefined, 0, 0, {}],
  )
  assert.ok(completionTime)
  const pods = await podsOf(cluster, 'ok')
  assert.equal(pods.length, 3)
  assert.equal(pods.some(isTracked), false)
  assert.equal(done.spec.selector!.matchLabels!['batch.kubernetes.io/controller-uid'], done.metadata.uid)
  await cluster.until('the event', async () =>
    (await cluster.client.list(resources.events, { namespace: 'default' })).items.some(
      (one) => one['reason'] === 'Completed',
    ),
  )
  assert.deepEqual(cluster.loggedErrors, [])
})

test('a job fails at its limit', async () => {
  await using cluster = await host()
  await cluster.create(workloads.jobs, job('bad', ['false'], { backoffLimit: 0 }))
  const failed = await ended(cluster, 'bad', 'Failed')
  assert.deepEqual(types(failed), ['FailureTarget', 'Failed'])
  assert.equal(failed.status!.failed, 1)
  assert.equal(failed.status!.conditions![1]!.reason, 'BackoffLimitExceeded')
  assert.equal((await podsOf(cluster, 'bad')).some(isTracked), false)
})

test('a failure policy ends a job at once', async () => {
  await using cluster = await host()
  const rules = [{ action: 'FailJob', onExitCodes: { operator: 'In', values: [42] } }]
  await cluster.create(workloads.jobs, job('policy', ['sh', '-c', 'exit 42'], { podFailurePolicy: { rules } }))
  const failed = await ended(cluster, 'policy', 'Failed')
  const { reason, message } = failed.status!.conditions!.find((one) => one.type === 'Failed')!
  assert.equal(reason, 'PodFailurePolicy')
  assert.match(
    message!,
    /^Container main for pod default\/policy-\w+ failed with exit code 42 matching FailJob rule at index 0$/,
  )
})

test('an indexed job runs each index once', async () => {
  await using cluster = await host()
  await cluster.create(
    workloads.jobs,
    job('each', ['true'], { completions: 5, parallelism: 3, completionMode: 'Indexed' }),
  )
  const done = await ended(cluster, 'each', 'Complete')
  assert.deepEqual([done.status!.completedIndexes, done.status!.succeeded], ['0-4', 5])
  assert.deepEqual((await podsOf(cluster, 'each')).map((one) => one.spec.hostname!).toSorted(), [
    'each-0',
    'each-1',
    'each-2',
    'each-3',
    'each-4',
  ])
})

test('suspending a Job deletes its pods, resuming recreates them, and the deadline fails it', async () => {
  await using cluster = await host()
  await cluster.create(workloads.jobs, job('nap', ['sleep', '1000'], { parallelism: 2, completions: 2 }))
  const patch = (spec: object): Promise<unknown> =>
    cluster.client.patch(workloads.jobs, 'nap', { type: 'merge', body: { spec } }, { namespace: 'default' })
  await cluster.until('two ready', async () => (await find(cluster, 'nap')).status?.ready === 2)
  await patch({ suspend: true })
  await ended(cluster, 'nap', 'Suspended')
  await cluster.until('no pods', async () => (await podsOf(cluster, 'nap')).length === 0)
  assert.equal((await find(cluster, 'nap')).status!.failed, undefined)
  await patch({ suspend: false })
  await cluster.until('two again', async () => (await find(cluster, 'nap')).status?.ready === 2)
  const resumed = await find(cluster, 'nap')
  assert.deepEqual(
    resumed.status!.conditions!.map(({ type, status, reason }) => [type, status, reason]),
    [['Suspended', 'False', 'JobResumed']],
  )
  await patch({ activeDeadlineSeconds: 1 })
  const failed = await ended(cluster, 'nap', 'Failed')
  assert.equal(failed.status!.conditions!.at(-1)!.reason, 'DeadlineExceeded')
  assert.equal(failed.status!.failed, 2)
  await cluster.until('no pods', async () => (await podsOf(cluster, 'nap')).length === 0)
})

test('a success policy terminates the remaining pods', async () => {
  await using cluster = await host()
  const command = ['sh', '-c', 'true']
  const successPolicy = { rules: [{ succeededCount: 1 }] }
  const spec = { completions: 3, parallelism: 1, completionMode: 'Indexed', successPolicy }
  await cluster.create(workloads.jobs, job('enough', command, spec))
  const done = await ended(cluster, 'enough', 'Complete')
  assert.deepEqual(
    done.status!.conditions!.map(({ type, reason }) => `${type} ${reason}`),
    ['SuccessCriteriaMet SuccessPolicy', 'Complete SuccessPolicy'],
  )
})

test('a finished Job is deleted with its pods after its TTL, and an orphaned pod loses its finalizer', async () => {
  await using cluster = await host()
  await cluster.create(workloads.jobs, job('brief', ['true']))
  await ended(cluster, 'brief', 'Complete')
  const body = { spec: { ttlSecondsAfterFinished: 1 } }
  await cluster.client.patch(workloads.jobs, 'brief', { type: 'merge', body }, { namespace: 'default' })
  await cluster.until(
    'the Job to be deleted',
    async () => (await cluster.find(workloads.jobs, 'default', 'brief')) === undefined,
  )
  await cluster.until("the Job's pods", async () => (await podsOf(cluster, 'brief')).length === 0)
  await cluster.create(workloads.jobs, job('left', ['sleep', '1000']))
  await cluster.until('the pod to run', async () => (await find(cluster, 'left')).status?.ready === 1)
  await cluster.client.delete(workloads.jobs, 'left', { namespace: 'default', propagationPolicy: 'Orphan' })
  await cluster.until("the pod's finalizer to be removed", async () =>
    (await podsOf(cluster, 'left')).every((one) => !isTracked(one)),
  )
  assert.equal((await podsOf(cluster, 'left')).length, 1)
  assert.deepEqual(cluster.loggedErrors, [])
})
