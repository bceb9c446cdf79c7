/** Compares the decisions with a release. Pure. */
import { listDecidedFields, listServedResources, SECTIONS, type Decisions, type Entry } from './decisions.ts'
import type { Release } from './release.ts'

/** What each decision needs besides the state. */
const NEEDS: Readonly<Record<string, readonly ('test' | 'reason')[]>> = {
  implemented: ['test'],
  'partly implemented': ['test', 'reason'],
  'not implemented': ['reason'],
  'not applicable': ['reason'],
  off: [],
}

const isOff = (state: string | undefined): boolean => state?.endsWith('off') === true

/** Ginkgo and upstream's list of conformance tests put the tags after the first in different places. */
const removeTags = (name: string): string => name.replaceAll(/ ?(?!^)\[[^\]]*\]/g, '')

/**
 * Returns a line `SECTION NAME: PROBLEM` for each item that needs a decision, or a new one.
 * @param passing the conformance tests that pass
 */
export function listOpenItems(decisions: Decisions, release: Release, passing: readonly string[]): string[] {
  const resources = [...listServedResources(decisions), ...Object.keys(decisions.resources.omitted)]
  const tests = [...passing, ...Object.keys(decisions.conformanceTests.failing)]
  return [
    ...SECTIONS.flatMap((section) => [
      ...compareNames(section, Object.keys(decisions[section]), [...release[section].keys()], release[section]),
      ...Object.entries(decisions[section]).flatMap(([name, entry]) =>
        checkEntry(entry, release[section].get(name)).map((problem) => `${section} ${name}: ${problem}`),
      ),
    ]),
    ...compareNames('conformanceTests', tests.map(removeTags), release.conformanceTests.map(removeTags)),
    ...compareNames('resources', resources, release.resources),
    ...compareNames('fields', listDecidedFields(decisions), [...release.fields.keys()]),
    ...checkGatedFields(decisions, release),
  ]
}

function compareNames(
  section: string,
  decided: readonly string[],
  upstream: readonly string[],
  states?: ReadonlyMap<string, string>,
): string[] {
  const format = (names: Iterable<string>, problem: (name: string) => string): string[] =>
    [...names].map((name) => `${section} ${name}: ${problem(name)}`)
  const [ours, theirs] = [new Set(decided), new Set(upstream)]
  const seen = new Set<string>()
  return [
    ...format(theirs.difference(ours), (name) =>
      states === undefined ? 'has no decision' : `has no decision; upstream is "${states.get(name)!}"`,
    ),
    ...format(ours.difference(theirs), () => 'no longer exists upstream; remove its entry'),
    ...format(
      decided.filter((name) => seen.size === seen.add(name).size),
      () => 'has two decisions; remove one',
    ),
  ]
}

function checkEntry(entry: Entry, state: string | undefined): string[] {
  if (state === undefined) return []
  if (state !== entry.upstream) return [`changed from "${entry.upstream}" to "${state}"; decide again`]
  const needs = NEEDS[entry.decision]
  if (needs === undefined) return [`the decision must be one of: ${Object.keys(NEEDS).join(', ')}`]
  if (entry.decision === 'off' && !isOff(state)) return ['is on upstream, so its decision cannot be "off"']
  const given = { test: entry.test ?? entry.parity ?? entry.conformance, reason: entry.reason }
  return needs.filter((need) => (given[need] ?? '') === '').map((need) => `"${entry.decision}" needs a ${need}`)
}

/** A field is served only while its gate is on, unless its entry gives a reason. */
function checkGatedFields({ fields, featureGates }: Decisions, release: Release): string[] {
  const problems: string[] = []
  const findOffGate = (field: string): string | undefined =>
    release.fields.get(field)?.find((gate) => isOff(release.featureGates.get(gate)))
  for (const [type, names] of Object.entries(fields.served))
    for (const field of names.split(' ').map((name) => `${type}.${name}`)) {
      const gate = findOffGate(field)
      if (gate !== undefined) problems.push(`fields ${field}: is served, but its gate ${gate} is off`)
    }
  for (const [field, gate] of Object.entries(fields.dropped)) {
    const state = release.featureGates.get(gate)
    if (!release.fields.has(field) || isOff(state) || featureGates[gate]?.decision === 'not implemented') continue
    problems.push(
      `fields ${field}: is dropped, but its gate ${gate} ${state === undefined ? 'does not exist' : 'is on'}`,
    )
  }
  for (const field of Object.keys(fields.servedWithoutGate))
    if (release.fields.has(field) && findOffGate(field) === undefined)
      problems.push(`fields ${field}: has no gate that is off; move it to "served"`)
  return problems
}
