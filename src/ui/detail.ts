/** Summarizes the spec and status of a virtual cluster for the dashboard. */
import { getEffectiveSpec } from '../manager/api/effective-spec.ts'
import { isReady } from '../manager/api/readiness.ts'
import type { SleepSpec } from '../manager/api/sleep.ts'
import { getCurrentExpiry, parseTtl } from '../manager/api/ttl.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { getIdleLimitMs } from '../manager/lifecycle/sleep-timing.ts'
import type { ClusterRow, DetailRow } from './contract.ts'
import type { TenantWatch } from './tenant-watch.ts'

export function summarizeLifecycle(
  object: VirtualCluster,
): Pick<ClusterRow, 'isReady' | 'labels' | 'className' | 'paused' | 'ttl' | 'sleep' | 'source'> {
  const { metadata, spec, status } = object
  const sleep = describeSleep(getEffectiveSpec(object).sleep)
  const expiry = getCurrentExpiry(object)
  const ttl = {
    duration: spec.ttl ?? '',
    ...(expiry !== undefined && { expires: Date.parse(expiry.time) }),
    ...(expiry?.suspended !== undefined && { suspended: expiry.suspended }),
  }
  return {
    isReady: isReady(object),
    labels: Object.entries(metadata.labels ?? {}).map(([key, value]) => `${key}=${value}`),
    ...(sleep !== '' && { sleep }),
    paused: spec.paused === true,
    ...(spec.className && { className: spec.className }),
    ...(parseTtl(spec.ttl) !== undefined && { ttl }),
    ...(status?.fork !== undefined && { source: status.fork.source }),
  }
}

function describeSleep(sleep: SleepSpec = {}): string {
  const { afterIdle, schedule, wakeSchedule, wakeOnTraffic, timeZone = 'UTC' } = sleep
  const sleeps = [
    ...(getIdleLimitMs(sleep) === Infinity ? [] : [`after ${afterIdle!} idle`]),
    ...(schedule ? [`at "${schedule}" (${timeZone})`] : []),
  ].join(', and ')
  const wakes = [
    ...(wakeOnTraffic ? ['on traffic'] : []),
    ...(wakeSchedule ? [`at "${wakeSchedule}" (${timeZone})`] : []),
  ]
  return sleeps === '' || wakes.length === 0 ? sleeps : `${sleeps}; wakes ${wakes.join(', and ')}`
}

export function buildDetail({ status }: VirtualCluster, { error, warningsVersion }: TenantWatch): DetailRow {
  return {
    conditions: status?.conditions ?? [],
    isolation: Object.entries(status?.isolation ?? {})
      .filter(([name]) => name !== 'quota')
      .map(([name, value]) => [name, typeof value === 'string' ? value : JSON.stringify(value)]),
    warningsVersion,
    ...(error !== undefined && { error }),
  }
}
