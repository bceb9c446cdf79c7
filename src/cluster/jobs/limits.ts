/** Words and counts the jobs that a limit has ended. */
import type { Registry } from '../../apiserver/metrics/registry.ts'
import { JobLimitError } from './contract.ts'

export type JobLimit = 'memory' | 'cgroup' | 'time'

interface LimitedJob {
  readonly activity: string
  readonly memoryBytes: number
  readonly timeoutMs: number
}

let exceededCount = 0

/** Aborts a job with a JobLimitError, unless the job is aborted already. */
export function abortAtLimit(
  job: AbortController,
  limit: JobLimit,
  { activity, memoryBytes, timeoutMs }: LimitedJob,
): void {
  if (job.signal.aborted) return
  exceededCount++
  const causes: Record<JobLimit, string> = {
    memory: `needs more than the ${memoryBytes >> 20} MiB of memory that a job may use`,
    cgroup: "needs more memory than is free under the manager's memory limit",
    time: `takes longer than the ${timeoutMs / 1000} s that a job may run`,
  }
  job.abort(new JobLimitError(`${activity} ${causes[limit]}`))
}

export function registerJobMetrics(registry: Registry): void {
  const help = 'Jobs for initial content, charts and backups that were ended for their memory or their time.'
  registry.counter({ name: 'tenantry_job_limits_exceeded_total', help }, () => exceededCount)
}
