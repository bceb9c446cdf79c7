/** Formats the text output of `tenantry explain`. */
import { humanDuration } from '../../machinery/duration.ts'
import type { Change, Explanation, ToldEvent } from '../../syncer/explain/explanation.ts'
import { table } from '../output.ts'
import { escapeForTerminal } from '../terminal-text.ts'

/** The maximum number of characters shown of a value. */
const MOST = 100
/** The maximum number of list items that are named. */
const NAMED = 4

/** @param now milliseconds since the epoch */
export function explanationText(of: Explanation, now: number): string {
  const { kind, namespace, name, cluster, host, changed, otherwise, given, told, holds, events } = of
  return (
    [
      `${kind} ${pathOf({ namespace, name })} of the virtual cluster ${cluster}`,
      placeOf(host),
      ...section('What holds it up', holds.length > 0 ? holds : ['nothing']),
      ...section('Changed during sync to the host', reasons(changed)),
      ...section('Differs on the host', otherwise.map(line)),
      ...section(
        'Set by the host',
        Object.entries(given).map(([path, value]) => `${path}: ${shown(value)}`),
      ),
      ...section('Warnings for the tenant', told),
      ...section('Events', events.length === 0 ? [] : eventLines(events, now)),
      '',
    ]
      // Each line is escaped alone, so that a line feed in a tenant's value cannot forge a section.
      .map((one) => escapeForTerminal(one))
      .join('\n')
  )
}

function placeOf(host: Explanation['host']): string {
  if (host === undefined) return 'not synced to the host: the virtual cluster has its own nodes'
  return host.there ? `on the host: ${pathOf(host)}` : `not on the host; it would be ${pathOf(host)}`
}

const pathOf = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string =>
  namespace === '' ? name : `${namespace}/${name}`

function section(title: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : ['', `${title}:`, ...lines.map((one) => `  ${one}`)]
}

/** Groups the changed fields under the reason for the change. */
function reasons(changes: readonly Change[]): string[] {
  const groups = Map.groupBy(changes, ({ why }) => why)
  return [...groups].flatMap(([why, of]) => [why, ...together(of).map((one) => `  ${one}`)])
}

/** Returns one line per field. Items that were added to the same list share a line. */
function together(changes: readonly Change[]): string[] {
  const added = Map.groupBy(changes, (one) => (one.from === undefined ? listOf(one.path) : undefined))
  const done = new Set<string>()
  return changes.flatMap((one) => {
    const list = one.from === undefined ? listOf(one.path) : undefined
    const items = list === undefined ? [] : added.get(list)!
    if (items.length < 2) return [line(one)]
    if (done.has(list!)) return []
    done.add(list!)
    const names = items.map(({ path }) => path.slice(list!.length + 1, -1))
    const more = names.length > NAMED ? ` and ${names.length - NAMED} more` : ''
    return [`${list!}: ${names.slice(0, NAMED).join(', ')}${more} are added`]
  })
}

/** Returns `spec.containers[web].env` for `spec.containers[web].env[HOME]`. */
const listOf = (path: string): string | undefined => /^(.*)\[[\w.-]+\]$/.exec(path)?.[1]

function line({ path, from, to }: Pick<Change, 'path' | 'from' | 'to'>): string {
  if (from === undefined && to === undefined) return `${path}: differs`
  if (to === undefined) return `${path}: ${shown(from)} is left out`
  return from === undefined ? `${path}: ${shown(to)} is added` : `${path}: ${shown(from)} becomes ${shown(to)}`
}

function shown(value: unknown): string {
  const text = typeof value === 'string' && value !== '' ? value : JSON.stringify(value)
  return text.length > MOST ? `${text.slice(0, MOST)}…` : text
}

const WHERE = { host: 'host', tenant: 'tenant', both: 'host, tenant' } as const

function eventLines(events: readonly ToldEvent[], now: number): string[] {
  const rows = events.map(({ where, time, count, type, reason, message }) => [
    `${humanDuration(now - Date.parse(time))}${count > 1 ? ` (x${count})` : ''}`,
    WHERE[where],
    type,
    reason,
    message.replaceAll(/\s+/g, ' '),
  ])
  return table(['LAST SEEN', 'SOURCE', 'TYPE', 'REASON', 'MESSAGE'], rows).trimEnd().split('\n')
}
