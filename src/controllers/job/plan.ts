/** Plans which pods a running Job creates or deletes next. Pure. */
import type { Pod } from '../objects.ts'
import { isTerminal } from '../pods.ts'
import { podsToDelete } from '../replicaset/ranking.ts'
import { remainingBackoff, remainingBackoffForIndex } from './backoff.ts'
import { isIndexed, isSuspended, replacesFailedOnly } from './objects.ts'
import { indexOf, validIndexOf } from './pods.ts'
import type { JobSummary } from './summary.ts'

/** Maximum pods created or deleted per reconcile. */
const BURST = 500

export type Plan =
  | { readonly do: 'nothing' }
  | { readonly do: 'wait'; readonly milliseconds: number }
  | { readonly do: 'delete'; readonly pods: readonly Pod[] }
  /** `indexes` is set only for indexed Jobs, and has `count` entries. */
  | { readonly do: 'create'; readonly count: number; readonly indexes?: readonly number[] }

const NOTHING: Plan = { do: 'nothing' }

/** Deletion takes precedence; one reconcile never does both. */
export function planFor(view: JobSummary, now: number): Plan {
  const { job, active } = view
  if (isSuspended(job)) return active.length === 0 ? NOTHING : { do: 'delete', pods: active }
  const wanted = wantedPods(view)
  const surplus = surplusPods(view, Math.max(0, active.length - wanted), now)
  if (surplus.length > 0) return { do: 'delete', pods: surplus.slice(0, BURST) }
  const ending = replacesFailedOnly(job) ? view.terminating : 0
  const missing = Math.min(wanted - ending - active.length, BURST)
  if (missing <= 0) return NOTHING
  const perIndex = job.spec.backoffLimitPerIndex !== undefined
  const wait = perIndex ? 0 : remainingBackoff(view.failures, now)
  if (wait > 0) return { do: 'wait', milliseconds: wait }
  if (!isIndexed(job)) return { do: 'create', count: missing }
  const pending = pendingIndexes(view, missing)
  const waits = pending.map((index) => (perIndex ? remainingBackoffForIndex(view.delayed.get(index), now) : 0))
  const indexes = pending.filter((_, i) => waits[i] === 0)
  if (indexes.length > 0) return { do: 'create', count: indexes.length, indexes }
  return waits.length === 0 ? NOTHING : { do: 'wait', milliseconds: Math.min(...waits) }
}

function wantedPods({ job, active, succeeded }: JobSummary): number {
  const { completions, parallelism = 1 } = job.spec
  // Without `completions`, no pod is created after the first success.
  if (completions === undefined) return succeeded > 0 ? active.length : parallelism
  return Math.max(0, Math.min(completions - succeeded, parallelism))
}

/** Pods of an indexed Job that have no valid index, and duplicates of an index; then as many more as requested. */
function surplusPods({ job, active }: JobSummary, least: number, now: number): Pod[] {
  if (!isIndexed(job)) return podsToDelete(active, [], least, now)
  const byIndex = Map.groupBy(active, (pod) => validIndexOf(pod, job))
  const surplus = byIndex.get(undefined) ?? []
  byIndex.delete(undefined)
  const left: Pod[] = []
  for (const same of byIndex.values()) {
    const doubles = new Set(podsToDelete(same, [], same.length - 1, now))
    for (const pod of doubles) surplus.push(pod)
    left.push(...same.filter((pod) => !doubles.has(pod)))
  }
  if (surplus.length < least) surplus.push(...podsToDelete(left, [], least - surplus.length, now))
  return surplus
}

/** The lowest indexes that have no active pod and have neither succeeded nor failed. */
function pendingIndexes(view: JobSummary, count: number): number[] {
  const { job, pods, active, succeededIndexes, failedIndexes } = view
  const busy = [...active]
  if (replacesFailedOnly(job)) {
    busy.push(...pods.filter((pod) => pod.metadata.deletionTimestamp !== undefined && !isTerminal(pod)))
  }
  let taken = succeededIndexes!.with(busy.flatMap((pod) => indexOf(pod) ?? []))
  if (failedIndexes !== undefined) taken = taken.union(failedIndexes)
  return taken.missing(count, job.spec.completions ?? 0)
}
