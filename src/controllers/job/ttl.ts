/** Deletes finished Jobs after their `ttlSecondsAfterFinished`. */
import { isReason } from '../../machinery/status.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { keyOf, parseTime, splitKey } from '../meta.ts'
import { workloads } from '../resources.ts'
import { finishedCondition, type Job } from './objects.ts'

/** Milliseconds until the Job may be deleted; undefined if it is kept. */
export function timeUntilExpiry(job: Job, now: number): number | undefined {
  const { ttlSecondsAfterFinished } = job.spec
  if (ttlSecondsAfterFinished === undefined || job.metadata.deletionTimestamp !== undefined) return undefined
  const finish = finishedCondition(job)
  if (finish === undefined) return undefined
  return Math.max(0, parseTime(finish.lastTransitionTime) + ttlSecondsAfterFinished * 1000 - now)
}

/** A cluster without such Jobs has no queue entry. */
export function ttlAfterFinishedController(context: ControllerContext): Controller {
  const { client } = context
  const jobs = client.informer<Job>(workloads.jobs)
  const schedule = (job: Job): void => {
    const wait = timeUntilExpiry(job, context.now())
    if (wait !== undefined) context.enqueue(keyOf(job), wait)
  }
  return {
    name: 'ttl-after-finished',
    findSubject: (key) => ({ resource: workloads.jobs, key }),
    start() {
      jobs.onEvent(({ type, object }) => {
        if (type !== 'delete') schedule(object)
      })
    },
    async reconcile(key) {
      const { namespace, name } = splitKey(key)
      try {
        // The cache may not show yet that the TTL was extended.
        const job = await client.get<Job>(workloads.jobs, name, { namespace })
        const wait = timeUntilExpiry(job, context.now())
        if (wait === undefined) return
        if (wait > 0) {
          context.enqueue(key, wait)
          return
        }
        await client.delete(workloads.jobs, name, {
          namespace,
          propagationPolicy: 'Foreground',
          preconditions: { uid: job.metadata.uid!, resourceVersion: job.metadata.resourceVersion! },
        })
      } catch (error) {
        if (!isReason(error, 'NotFound')) throw error
      }
    },
  }
}
