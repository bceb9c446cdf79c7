/**
 * Converts a vcluster.yaml to the spec of a VirtualCluster. Pure.
 *
 * Every key with a value gets a verdict. The result is an ordinary spec, so the host demands the same permissions for it as
 * for one that was written by hand.
 */
import type { Resource } from '../../client/contract.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { VirtualClusterSpec } from '../../manager/api/virtual-cluster.ts'
import { findSimilar } from '../similar.ts'
import type { Row } from './row.ts'
import { formatPath, isOff, Setting, startsWith, type Ledger, type Path, type Verdict } from './setting.ts'
import { TABLE } from './table.ts'
import { Target } from './target.ts'

export interface Conversion {
  /** The equivalent of the mapped keys. */
  readonly spec: Partial<VirtualClusterSpec>
  readonly verdicts: readonly Verdict[]
  /** Whether the file has a key that no row knows. */
  readonly hasUnknownKeys: boolean
}

const ROWS = TABLE.flatMap((row) => row.keys.map((key) => ({ row, key, path: key.split('.') })))

export function convertValues(
  file: Readonly<Record<string, unknown>>,
  hostResources: readonly Resource[],
  namespace?: string,
): Conversion {
  const ledger: Ledger = { file, verdicts: new Map(), known: new Map(ROWS.map(({ key, path }) => [key, path])) }
  const target = new Target(hostResources, namespace)
  for (const { row, path } of ROWS) row.convert?.(new Setting(ledger, row.text, path), target)
  const known = [...ledger.known.values(), ...[...ledger.verdicts.values()].map(({ path }) => path)]
  const root = new Setting(ledger, '')

  let hasUnknownKeys = false
  /** Gives a verdict to whatever no converter has read. */
  const judge = (setting: Setting): void => {
    const { path, value } = setting
    if (ledger.verdicts.has(formatPath(path))) return
    const isSection = known.some((one) => one.length > path.length && startsWith(one, path))
    const found = findRow(path)
    if (isSection && (isObject(value) || Array.isArray(value))) setting.children().forEach(judge)
    else if (value === undefined && (isSection || ledger.known.has(formatPath(path)))) return
    else if (isSection) setting.reject('it must be a mapping')
    else if (found === undefined || found.row.convert) {
      hasUnknownKeys = true
      setting.reject(describeUnknownKey(path, known))
    } else applyRow(found.row, root.at(found.key), setting)
  }
  root.children().forEach(judge)

  const all = [...ledger.verdicts.values()]
  const isOverruled = ({ path, outcome }: Verdict): boolean =>
    outcome !== 'unsupported' &&
    all.some((outer) => outer.outcome !== 'mapped' && outer.path.length < path.length && startsWith(path, outer.path))
  const verdicts = all.filter((verdict) => !isOverruled(verdict))
  return { spec: target.spec, verdicts, hasUnknownKeys }
}

/** Returns the row with the longest key that covers a path. */
export function findRow(path: Path): (typeof ROWS)[number] | undefined {
  return ROWS.filter((one) => startsWith(path, one.path)).toSorted((a, b) => b.path.length - a.path.length)[0]
}

/** @param section the setting at the row's key, which is `setting` or contains it */
function applyRow({ outcome, text, isHarmless }: Row, section: Setting, setting: Setting): void {
  if (outcome === 'unnecessary') setting.ignore(text)
  else if (isHarmless?.(section) ?? isOff(setting.value))
    setting.ignore('its value requests nothing that Tenantry lacks')
  else setting.reject(text)
}

function describeUnknownKey(path: Path, known: readonly Path[]): string {
  const parent = path.slice(0, -1)
  const siblings = known.filter((one) => startsWith(one, parent)).map((one) => String(one[parent.length] ?? ''))
  const meant = findSimilar(String(path.at(-1)), siblings)
  return `the key is unknown; ${meant === undefined ? 'check its spelling and indentation' : `did you mean ${meant}?`}`
}
