/** Metrics that are computed from the current state at scrape time. */
import type { Condition } from '../../machinery/conditions.ts'
import type { Auditor } from '../audit/auditor.ts'
import { LEVELS } from '../audit/policy.ts'
import { objectOf, type Catalog } from '../contract.ts'
import type { Range } from '../../store/contract.ts'
import { gaugeText } from './build.ts'
import { Registry } from './registry.ts'
import type { FamilyText } from './text.ts'

export interface StateOptions {
  readonly range: Pick<Range, 'count' | 'list'>
  readonly catalog: Catalog
  readonly audit: Auditor | undefined
  /** The seats of the process, which the priority levels share. */
  readonly seats: number
}

/** Families by name: objects by resource, limits by priority level, and requests by audit level. */
export function stateMetrics({ range, catalog, audit, seats }: StateOptions): readonly FamilyText[] {
  const counts = new Map<string, readonly [labels: readonly string[], count: number]>()
  for (const { info, prefix } of catalog.all()) {
    if (!counts.has(prefix) && info.verbs.includes('list'))
      counts.set(prefix, [[info.group, info.resource], range.count(prefix)])
  }
  const sorted = [...counts.values()].toSorted(([[a, b]], [[c, d]]) => (`${a} ${b}` < `${c} ${d}` ? -1 : 1))
  const older = sorted.map(
    ([[group = '', resource = ''], count]) => [[group === '' ? resource : `${resource}.${group}`], count] as const,
  )
  return [
    gaugeText(
      'apiserver_resource_objects',
      '[ALPHA] Objects that are stored, by resource.',
      ['group', 'resource'],
      sorted,
    ),
    gaugeText(
      'apiserver_storage_objects',
      'Stored objects, by resource, under the older metric name.',
      ['resource'],
      older,
    ),
    ...levelMetrics(range, seats),
    availability(range),
    ...auditMetrics(audit),
  ]
}

const LEVELS_PREFIX = 'flowcontrol.apiserver.k8s.io/prioritylevelconfigurations/'

interface LevelSpec {
  readonly limited?: Shares & { readonly borrowingLimitPercent?: number }
  readonly exempt?: Shares
}

interface Shares {
  readonly nominalConcurrencyShares?: number
  readonly lendablePercent?: number
}

/** Reports each priority level's nominal seats, computed from its shares as upstream does. Seats are never lent. */
function levelMetrics(range: Pick<Range, 'list'>, seats: number): readonly FamilyText[] {
  const levels = range.list(LEVELS_PREFIX).entries.map((entry) => {
    const { metadata, spec } = objectOf(entry) as { metadata: { name?: string }; spec?: LevelSpec }
    const { limited, exempt } = spec ?? {}
    const { nominalConcurrencyShares = exempt === undefined ? 30 : 0, lendablePercent = 0 } = limited ?? exempt ?? {}
    const borrowing = limited?.borrowingLimitPercent
    return { name: metadata.name ?? '', shares: nominalConcurrencyShares, lendablePercent, borrowing }
  })
  const sum = levels.reduce((total, { shares }) => total + shares, 0)
  const limits = levels.map(({ name, shares, lendablePercent, borrowing }) => {
    const nominal = sum === 0 ? 0 : Math.ceil((seats * shares) / sum)
    const lower = nominal - Math.round((nominal * lendablePercent) / 100)
    const upper = nominal + (borrowing === undefined ? seats : Math.round((nominal * borrowing) / 100))
    return { labels: [name], nominal, lower, upper }
  })
  const gauge = (what: string, help: string, value: (limit: (typeof limits)[number]) => number): FamilyText =>
    gaugeText(
      `apiserver_flowcontrol_${what}_seats`,
      help,
      ['priority_level'],
      limits.map((limit) => [limit.labels, value(limit)] as const),
    )
  return [
    gauge(
      'nominal_limit',
      '[BETA] Nominal seats of a priority level, according to its shares.',
      ({ nominal }) => nominal,
    ),
    gauge('current_limit', '[ALPHA] Current seats of a priority level.', ({ nominal }) => nominal),
    gauge('lower_limit', '[ALPHA] Minimum seats of a priority level, after lending.', ({ lower }) => lower),
    gauge('upper_limit', '[ALPHA] Maximum seats of a priority level, after borrowing.', ({ upper }) => upper),
  ]
}

const SERVICES = 'apiregistration.k8s.io/apiservices/'

/** Reports for each APIService whether it is unavailable. */
function availability(range: Pick<Range, 'list'>): FamilyText {
  const samples = range.list(SERVICES).entries.map((entry) => {
    const { metadata, status } = objectOf(entry) as {
      metadata: { name?: string }
      status?: { conditions?: readonly Condition[] }
    }
    const available = status?.conditions?.find(({ type }) => type === 'Available')?.status === 'True'
    return [[metadata.name ?? ''], available ? 0 : 1] as const
  })
  const help = '[ALPHA] APIServices that are not available, by name.'
  return gaugeText(
    'aggregator_unavailable_apiservice',
    help,
    ['name'],
    samples.toSorted(([[a]], [[b]]) => (a! < b! ? -1 : 1)),
  )
}

/** Upstream shows the first two without a policy, too. */
function auditMetrics(audit: Auditor | undefined): readonly FamilyText[] {
  const registry = new Registry()
  const counter = (name: string, help: string, labels: readonly string[] = []) =>
    registry.counter({ name: `apiserver_audit_${name}_total`, help, stability: 'ALPHA', labels })
  counter('event', 'Audit events that were written.').add([], audit?.counts.events ?? 0)
  counter('requests_rejected', 'Requests rejected because audit logging failed. Always zero.')
  if (audit === undefined) return registry.texts()
  const levels = counter('level', 'Requests by audit level.', ['level'])
  for (const level of LEVELS) levels.add([level], audit.counts[level])
  counter('error', 'Audit events that were dropped.', ['plugin']).add(['log'], audit.dropped)
  return registry.texts()
}
