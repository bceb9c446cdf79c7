/** The state of the page: the rows from the server and the user's selection. */
import { computed, signal } from '@preact/signals'
import type { ClusterRow, Delta, EventRow, HostRow, PodRow, Rows } from '../src/ui/contract.ts'
import { storeToken } from './token.ts'

type All = { readonly [table in keyof Rows]: ReadonlyMap<string, Rows[table]> }

/** The phases that the user has requested. */
export const STOPPED_PHASES: ReadonlySet<string> = new Set(['Sleeping', 'Pausing', 'Paused'])

// The route is read from the address, which must no longer hold the token.
storeToken()

const tables = signal<All>(applyDelta(undefined, {}))

/** The state of the event stream: `connecting` until the first rows arrive. */
export const link = signal<'connecting' | 'live' | 'lost'>('connecting')
/** The namespace and name of a virtual cluster, and then of a pod. It is in the URL, so that links and the back button work. */
const route = signal(readRoute())
/** The selected virtual cluster, `namespace/name`, or empty. */
export const chosen = computed(() => route.value.slice(0, 2).join('/'))
export const chosenPod = computed(() => {
  const [, , namespace, name] = route.value
  return namespace === undefined || name === undefined ? undefined : { namespace, name }
})
export const linkTo = (...parts: readonly string[]): string => `#${encodeURIComponent(parts.join('/'))}`
export const search = signal('')
/** Whether rows have arrived since the selection changed. */
const fresh = signal(false)
/** The current time, for ages. */
export const now = signal(Date.now())

export const host = computed<HostRow | undefined>(() => tables.value.host.get('host'))
/** Clusters that need attention come first. */
export const clusters = computed(() => sortRows(tables.value.clusters, (row) => findClusterProblem(row) !== undefined))
/** Undefined while the pods are loading. */
export const pods = computed(() =>
  fresh.value ? sortRows(tables.value.pods, (pod) => pod.problem !== undefined) : undefined,
)
export const detail = computed(() => (fresh.value ? tables.value.detail.get('tenant') : undefined))
export const samples = computed(() =>
  fresh.value ? [...tables.value.samples.values()].toSorted((a, b) => a.time - b.time) : [],
)
export const events = computed<readonly EventRow[]>(() =>
  [...tables.value.events.values()].toSorted((a, b) => b.time - a.time),
)

function sortRows<Row extends ClusterRow | PodRow>(
  rows: ReadonlyMap<string, Row>,
  isWrong: (row: Row) => boolean,
): readonly Row[] {
  const text = ({ name, namespace }: Row): string => `${name} ${namespace}`
  return [...rows.values()].toSorted(
    (a, b) => Number(isWrong(b)) - Number(isWrong(a)) || text(a).localeCompare(text(b), undefined, { numeric: true }),
  )
}

/** Returns why a virtual cluster needs attention. Being paused is intentional and does not count. */
export function findClusterProblem(row: ClusterRow): string | undefined {
  const { phase, problem, podProblems, quota = [] } = row
  if (problem !== undefined) return STOPPED_PHASES.has(phase) ? undefined : problem
  const unsynced = countUnsynced(row)
  const full = quota.filter((one) => one.full).map(({ resource, used, limit }) => `${resource} ${used!} of ${limit}`)
  const { count = 0, first } = podProblems ?? {}
  const problems = [
    unsynced > 0 && describeUnsynced(unsynced),
    count > 1 ? `${first!} (and ${count - 1} more)` : first,
    count === 0 && full.length > 0 && `Quota is full: ${full.join(', ')}`,
  ]
  return problems.filter(Boolean).join('; ') || undefined
}

/** The count of a stopped cluster dates from before the stop. */
export const countUnsynced = ({ phase, unsynced = 0 }: ClusterRow): number => (STOPPED_PHASES.has(phase) ? 0 : unsynced)

export const describeUnsynced = (count: number): string => `${count} ${count === 1 ? 'object' : 'objects'} not synced`

/** The phase, unless that would hide that the cluster is not Ready. */
export const describeState = ({ phase, isReady }: ClusterRow): string =>
  phase === 'Running' && !isReady ? 'Not ready' : phase

/** Describes a pod whose host pod is not known. */
export const describeAbsence = (): string => (host.value?.hidden.includes('pods') === true ? 'unknown' : 'not synced')

let source: EventSource | undefined

/** Opens the event stream for the current view and closes the previous one. */
export function openEventStream(): void {
  source?.close()
  const query = chosen.value === '' ? '' : `?cluster=${encodeURIComponent(chosen.value)}`
  let first = true
  fresh.value = false
  source = new EventSource(`/changes${query}`)
  source.onopen = () => {
    // The first message of each connection contains all rows.
    first = true
  }
  source.onmessage = ({ data }: MessageEvent<string>) => {
    const delta = JSON.parse(data) as Delta
    tables.value = first ? applyDelta(undefined, delta) : applyDelta(tables.value, delta)
    first = false
    fresh.value = true
    link.value = 'live'
  }
  source.onerror = () => {
    link.value = 'lost'
  }
}

function applyDelta(before: All | undefined, delta: Delta): All {
  const table = <row>(
    rows: ReadonlyMap<string, row> | undefined,
    changes: Readonly<Record<string, row | null>> = {},
  ) => {
    const out = new Map(rows)
    for (const [key, row] of Object.entries(changes)) {
      if (row === null) out.delete(key)
      else out.set(key, row)
    }
    return out
  }
  return {
    clusters: table(before?.clusters, delta.clusters),
    pods: table(before?.pods, delta.pods),
    events: table(before?.events, delta.events),
    samples: table(before?.samples, delta.samples),
    detail: table(before?.detail, delta.detail),
    host: table(before?.host, delta.host),
  }
}

function readRoute(): readonly string[] {
  return decodeURIComponent(location.hash.slice(1)).split('/')
}

/** The scroll position of the overview when the user left it. */
let overviewScrollY = 0
history.scrollRestoration = 'manual'
addEventListener('hashchange', () => {
  if (chosen.value === '') overviewScrollY = scrollY
  const before = chosen.value
  route.value = readRoute()
  if (chosen.value !== before) openEventStream()
  const top = chosen.value === '' ? overviewScrollY : 0
  // Scroll after the view has rendered.
  requestAnimationFrame(() => scrollTo({ top }))
})
setInterval(() => {
  now.value = Date.now()
}, 1000)
