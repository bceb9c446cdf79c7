/** The CronJob controller: creates Jobs when they are due, and deletes old ones. */
import type { Informer } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { isReason } from '../../machinery/status.ts'
import { isZone } from '../../machinery/schedule/zone.ts'
import type { ObjectReference } from '../../machinery/types/kinds.ts'
import type { Controller, ControllerContext, Subject } from '../contract.ts'
import { finishedCondition, type Job } from '../job/objects.ts'
import { controllerOf, controllerReference, keyOf, parseTime, sameValue, splitKey } from '../meta.ts'
import { createRecorder, type EventRecorder } from '../recorder.ts'
import { workloads } from '../resources.ts'
import { isTooLate, jobName, scheduleOf, timingOf, zonedTimestamp, type CronJob, type CronJobStatus } from './timing.ts'
import { timestamp } from '../../machinery/codec/times.ts'

const BY_OWNER = 'controller'
const SCHEDULED_AT = 'batch.kubernetes.io/cronjob-scheduled-timestamp'

/** Each CronJob has one delayed queue entry; a cluster without CronJobs has none. */
export function cronJobController(context: ControllerContext): Controller {
  return new CronJobController(context)
}

class CronJobController implements Controller {
  readonly name = 'cronjob'
  readonly #context: ControllerContext
  readonly #crons: Informer<CronJob>
  readonly #jobs: Informer<Job>
  readonly #recorder: EventRecorder

  constructor(context: ControllerContext) {
    this.#context = context
    this.#crons = context.client.informer<CronJob>(workloads.cronjobs)
    this.#jobs = context.client.informer<Job>(workloads.jobs)
    this.#recorder = createRecorder(context, 'cronjob-controller', { apiVersion: 'batch/v1', kind: 'CronJob' })
  }

  findSubject(key: string): Subject | undefined {
    return { resource: workloads.cronjobs, key }
  }

  start(): void {
    this.#jobs.addIndex(BY_OWNER, (job) => {
      const owner = controllerOf(job)
      return owner === undefined ? [] : [owner.uid]
    })
    this.#crons.onEvent(({ type, object }) => {
      if (type !== 'delete') this.#context.enqueue(keyOf(object))
    })
    this.#jobs.onEvent(({ object }) => {
      const owner = controllerOf(object)
      if (owner?.kind !== 'CronJob' || !owner.apiVersion.startsWith('batch/')) return
      this.#context.enqueue(`${object.metadata.namespace!}/${owner.name}`)
    })
  }

  async reconcile(key: string): Promise<void> {
    if (!this.#crons.synced || !this.#jobs.synced) await Promise.all([this.#crons.ready(), this.#jobs.ready()])
    const { namespace, name } = splitKey(key)
    const cron = this.#crons.get(namespace, name)
    if (cron === undefined) return
    const jobs = this.#jobs.byIndex(BY_OWNER, cron.metadata.uid!)
    let status = await this.#observe(cron, jobs)
    let failure: unknown
    try {
      if (cron.metadata.deletionTimestamp === undefined) {
        const next = await this.#schedule({ ...cron, status })
        status = next.status
        if (next.wait !== undefined) this.#context.enqueue(key, next.wait)
      }
    } catch (error) {
      failure = error
    }
    status = await this.#tidy(cron, jobs, status)
    if (!sameValue(status, cron.status ?? {})) {
      try {
        const where = { namespace, subresource: 'status' }
        await this.#context.client.update(workloads.cronjobs, { ...cron, status }, where)
      } catch (error) {
        if (!isReason(error, 'NotFound')) failure ??= error
      }
    }
    if (failure !== undefined) throw failure
  }

  /** Records the Jobs that have finished or were deleted. */
  async #observe(cron: CronJob, jobs: readonly Job[]): Promise<CronJobStatus> {
    const status: CronJobStatus = { ...cron.status }
    const active = status.active ?? []
    const left = new Set(active.map(({ uid }) => uid))
    for (const job of jobs) {
      const { name, uid } = job.metadata
      const known = left.has(uid)
      const finish = finishedCondition(job)
      if (finish === undefined) {
        if (!known) {
          const text = `Saw a job that the controller did not create or forgot: ${name}`
          this.#recorder.event(cron, 'Warning', 'UnexpectedJob', text)
        }
        continue
      }
      if (known) {
        left.delete(uid)
        const text = `Saw completed job: ${name}, condition: ${finish.type}`
        this.#recorder.event(cron, 'Normal', 'SawCompletedJob', text)
      }
      const ended = job.status?.completionTime
      if (finish.type === 'Complete' && parseTime(ended) > parseTime(status.lastSuccessfulTime)) {
        status.lastSuccessfulTime = ended!
      }
    }
    const cached = new Set(jobs.map(({ metadata }) => metadata.uid))
    for (const one of active) {
      if (cached.has(one.uid)) continue
      // The cache may lag behind a job that was just created.
      if ((await this.#find(cron, one.name!)) !== undefined) continue
      this.#recorder.event(cron, 'Normal', 'MissingJob', `Active job went missing: ${one.name}`)
      left.delete(one.uid)
    }
    return withActive(
      status,
      active.filter(({ uid }) => left.has(uid)),
    )
  }

  /** Creates the Job that is due. `wait` is the delay in milliseconds until the next reconcile. */
  async #schedule(cron: CronJob): Promise<{ status: CronJobStatus; wait?: number }> {
    const status = cron.status ?? {}
    const { spec } = cron
    const warn = (reason: string, text: string): void => this.#recorder.event(cron, 'Warning', reason, text)
    if (spec.timeZone !== undefined && !isZone(spec.timeZone)) {
      const zone = JSON.stringify(spec.timeZone)
      warn('UnknownTimeZone', `invalid timeZone: ${zone}: unknown time zone ${spec.timeZone}`)
      return { status }
    }
    if (spec.suspend === true) return { status }
    const parsed = scheduleOf(cron)
    if ('problem' in parsed) {
      warn('UnparseableSchedule', `unparseable schedule: ${JSON.stringify(spec.schedule)} : ${parsed.problem}`)
      return { status }
    }
    const now = this.#context.now()
    const timing = timingOf(cron, parsed.schedule, now)
    if ('problem' in timing) {
      warn('InvalidSchedule', `invalid schedule: ${spec.schedule} : ${timing.problem}`)
      return { status }
    }
    const { time, many, next: wait } = timing
    if (time === undefined) return { status, wait }
    if (many) {
      const advice = 'Set or decrease .spec.startingDeadlineSeconds or check clock skew'
      warn('TooManyMissedTimes', `too many missed start times. ${advice}`)
    }
    const name = jobName(cron, time)
    const active = status.active ?? []
    if (isTooLate(cron, time, now)) {
      warn(
        'MissSchedule',
        `Missed scheduled time to start a job: ${new Date(time).toUTCString().replace('GMT', '+0000')}`,
      )
      return { status, wait }
    }
    if (active.some((one) => one.name === name) || parseTime(status.lastScheduleTime) === time) return { status, wait }
    if (spec.concurrencyPolicy === 'Forbid' && active.length > 0) {
      const text = 'Not starting job because prior execution is running and concurrency policy is Forbid'
      this.#recorder.event(cron, 'Normal', 'JobAlreadyActive', text)
      return { status, wait }
    }
    let rest = active
    if (spec.concurrencyPolicy === 'Replace') {
      for (const one of active) await this.#delete(cron, one.name!)
      rest = []
    }
    const job = await this.#create(cron, name, time)
    if (job === undefined || rest.some((one) => one.uid === job.metadata.uid)) return { status, wait }
    const lastScheduleTime = timestamp(time)
    const started = withActive({ ...status, lastScheduleTime }, [...rest, referenceTo(job)])
    const later = timingOf({ ...cron, status: started }, parsed.schedule, now)
    return { status: started, wait: 'next' in later ? later.next : wait }
  }

  /** Returns the Job, even if it already existed; undefined if a Job of another owner has its name. */
  async #create(cron: CronJob, name: string, due: number): Promise<Job | undefined> {
    const { metadata = {}, spec } = cron.spec.jobTemplate
    const annotations = { ...metadata.annotations, [SCHEDULED_AT]: zonedTimestamp(due, cron.spec.timeZone) }
    const namespace = cron.metadata.namespace!
    const job: Job = {
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: {
        name,
        namespace,
        annotations,
        ...(metadata.labels === undefined ? {} : { labels: metadata.labels }),
        ownerReferences: [controllerReference('batch/v1', 'CronJob', cron)],
      },
      spec,
    }
    try {
      const created = await this.#context.client.create<Job>(workloads.jobs, job, { namespace })
      this.#recorder.event(cron, 'Normal', 'SuccessfulCreate', `Created job ${name}`)
      return created
    } catch (error) {
      if (isReason(error, 'AlreadyExists')) {
        const found = await this.#find(cron, name)
        return found !== undefined && controllerOf(found)?.uid === cron.metadata.uid ? found : undefined
      }
      const text = error instanceof Error ? error.message : String(error)
      this.#recorder.event(cron, 'Warning', 'FailedCreate', `Error creating job: ${text}`)
      throw error
    }
  }

  /** Removes the oldest finished jobs beyond the limits. */
  async #tidy(cron: CronJob, jobs: readonly Job[], status: CronJobStatus): Promise<CronJobStatus> {
    const { successfulJobsHistoryLimit, failedJobsHistoryLimit } = cron.spec
    const deleted = new Set<string | undefined>()
    for (const [type, limit] of [
      ['Complete', successfulJobsHistoryLimit],
      ['Failed', failedJobsHistoryLimit],
    ] as const) {
      if (limit === undefined) continue
      const finished = jobs.filter((job) => finishedCondition(job)?.type === type)
      if (finished.length <= limit) continue
      const age = (job: Job): number => parseTime(job.status?.startTime ?? job.metadata.creationTimestamp)
      const sorted = finished.toSorted((a, b) => age(a) - age(b) || (a.metadata.name! < b.metadata.name! ? -1 : 1))
      for (const job of sorted.slice(0, finished.length - limit)) {
        if (job.metadata.deletionTimestamp !== undefined) continue
        await this.#delete(cron, job.metadata.name!)
        deleted.add(job.metadata.uid)
      }
    }
    return withActive(
      status,
      (status.active ?? []).filter(({ uid }) => !deleted.has(uid)),
    )
  }

  async #delete(cron: CronJob, name: string): Promise<void> {
    try {
      const namespace = cron.metadata.namespace!
      await this.#context.client.delete(workloads.jobs, name, { namespace, propagationPolicy: 'Background' })
    } catch (error) {
      if (isReason(error, 'NotFound')) return
      const text = error instanceof Error ? error.message : String(error)
      this.#recorder.event(cron, 'Warning', 'FailedDelete', `Deleted job: ${text}`)
      throw error
    }
    this.#recorder.event(cron, 'Normal', 'SuccessfulDelete', `Deleted job ${name}`)
  }

  async #find(cron: CronJob, name: string): Promise<Job | undefined> {
    return ignoreNotFound(this.#context.client.get<Job>(workloads.jobs, name, { namespace: cron.metadata.namespace! }))
  }
}

function withActive(status: CronJobStatus, active: ObjectReference[]): CronJobStatus {
  const { active: _, ...rest } = status
  return active.length === 0 ? rest : { ...rest, active }
}

function referenceTo({ metadata }: Job): ObjectReference {
  return {
    kind: 'Job',
    apiVersion: 'batch/v1',
    namespace: metadata.namespace!,
    name: metadata.name!,
    uid: metadata.uid!,
    resourceVersion: metadata.resourceVersion!,
  }
}
