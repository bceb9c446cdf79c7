import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FACTS, loopCluster, type LoopCluster } from '../fixture.ts'
import type { Job } from '../job/objects.ts'
import { controllerOf } from '../meta.ts'
import { workloads } from '../resources.ts'
import { hostControllers } from '../controller-sets.ts'
import type { CronJob } from './timing.ts'

function cron(name: string, command: string[], spec: object = {}): object {
  const containers = [{ name: 'main', image: 'busybox', command }]
  const jobTemplate = {
    metadata: { labels: { app: name } },
    spec: { template: { spec: { restartPolicy: 'Never', containers } } },
  }
  return { metadata: { name }, spec: { schedule: '@every 1s', jobTemplate, ...spec } }
}

const jobsOf = async (cluster: LoopCluster, name: string): Promise<Job[]> =>
  (await cluster.client.list<Job>(workloads.jobs, { labelSelector: `app=${name}` })).items

const find = async (cluster: LoopCluster, name: string): Promise<CronJob> =>
  (await cluster.find(workloads.cronjobs, 'default', name)) as CronJob

test('Jobs are created when they are due, and the status follows them', async () => {
  await using cluster = await loopCluster(hostControllers({ ...FACTS, nodes: 1 }))
  await cluster.create(workloads.cronjobs, cron('tick', ['true']))
  const done = await cluster.until('a success', async () => {
    const found = await find(cluster, 'tick')
    return found.status?.lastSuccessfulTime !== undefined && found
  })
  const [job] = await jobsOf(cluster, 'tick')
  assert.equal(controllerOf(job!)?.uid, done.metadata.uid)
  assert.match(job!.metadata.name!, /^tick-[0-9]+$/)
  assert.ok(job!.metadata.annotations!['batch.kubernetes.io/cronjob-scheduled-timestamp'])
  assert.ok(done.status!.lastScheduleTime)
  assert.deepEqual(cluster.loggedErrors, [])
})

test('no Job is created while suspended, and the history is trimmed', async () => {
  await using cluster = await loopCluster(hostControllers({ ...FACTS, nodes: 1 }))
  await cluster.create(workloads.cronjobs, cron('off', ['true'], { suspend: true }))
  const owner = await find(cluster, 'off')
  const reference = { apiVersion: 'batch/v1', kind: 'CronJob', name: 'off', uid: owner.metadata.uid, controller: true }
  const spec = (owner as CronJob).spec.jobTemplate.spec
  for (const name of ['a', 'b', 'c', 'd', 'e']) {
    await cluster.create(workloads.jobs, {
      metadata: { name, labels: { app: 'off' }, ownerReferences: [reference] },
      spec,
    })
  }
  await cluster.until('three left', async () => {
    const jobs = await jobsOf(cluster, 'off')
    return jobs.length === 3 && jobs.every((job) => job.status?.completionTime !== undefined)
  })
  assert.deepEqual((await find(cluster, 'off')).status?.active ?? [], [])
  assert.deepEqual(cluster.loggedErrors, [])
})

test('Forbid creates no second Job, and a deleted Job is not active', async () => {
  await using cluster = await loopCluster(hostControllers({ ...FACTS, nodes: 1 }))
  await cluster.create(workloads.cronjobs, cron('no', ['sleep', '1000'], { concurrencyPolicy: 'Forbid' }))
  const first = await cluster.until('a job', async () => (await jobsOf(cluster, 'no'))[0])
  const active = await cluster.until('the Job is active', async () => (await find(cluster, 'no')).status?.active)
  assert.deepEqual(
    active.map(({ uid, kind, apiVersion }) => [uid, kind, apiVersion]),
    [[first.metadata.uid, 'Job', 'batch/v1']],
  )
  const body = { spec: { suspend: true } }
  await cluster.client.patch(workloads.cronjobs, 'no', { type: 'merge', body }, { namespace: 'default' })
  await cluster.client.delete(workloads.jobs, first.metadata.name!, { namespace: 'default' })
  await cluster.until('no Job is active', async () => {
    const jobs = await jobsOf(cluster, 'no')
    return jobs.length === 0 && ((await find(cluster, 'no')).status?.active ?? []).length === 0
  })
})
