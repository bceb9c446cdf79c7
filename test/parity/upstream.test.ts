/** Enforces upstream.yaml against the pinned Go modules and the tests that it names. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { test } from 'node:test'
import { listOpenItems } from '../../scripts/upstream/compare.ts'
import { readDecisions, ROOT, SECTIONS } from '../../scripts/upstream/decisions.ts'
import { readRelease } from '../../scripts/upstream/release.ts'
import { FEATURES } from '../../src/apiserver/metrics/features.ts'
import { KUBERNETES_VERSION } from '../../src/cluster/version.ts'
import { readList } from '../conformance/list.ts'
import { findModulesOrSkip } from '../support/go-modules.ts'
import { creates } from './generate/writes.ts'
import { readSeeds } from './seeds.ts'

const decisions = readDecisions()
const passing = readList(fileURLToPath(new URL(decisions.conformanceTests.passing, ROOT)))
const entries = SECTIONS.flatMap((section) => Object.entries(decisions[section]))

test('upstream.yaml and the pinned release', async (t) => {
  const modules = findModulesOrSkip(t)
  if (modules === undefined) return
  const release = readRelease(modules)

  await t.test('every item has a current decision', () => {
    assert.equal(modules.version, KUBERNETES_VERSION)
    assert.deepEqual(listOpenItems(decisions, release, passing), [])
  })

  await t.test('the metric of feature gates reports the defaults, and a gate that is not implemented as off', () => {
    const reported = new Map(FEATURES.map(({ name, enabled }) => [name, enabled]))
    const isOn = (name, state) => state.endsWith('on') && decisions.featureGates[name].decision !== 'not implemented'
    const differing = [...release.featureGates].filter(([name, state]) => reported.get(name) !== isOn(name, state))
    assert.deepEqual(differing, [], 'update src/apiserver/metrics/features.ts')
  })

  await t.test('listOpenItems reports missing, outdated and unfounded decisions', () => {
    const wrong = structuredClone(decisions)
    delete wrong.featureGates.WatchList
    wrong.featureGates.Gone = { upstream: 'GA on', decision: 'off' }
    wrong.podSecurity.check_privileged.upstream = 'sha256:0'
    wrong.admissionPlugins.Priority = { upstream: 'on', decision: 'off' }
    wrong.controllers['job-controller'] = { upstream: 'on', decision: 'partly implemented' }
    wrong.resources.served.v1 = wrong.resources.served.v1.replace(' pods/resize', '')
    wrong.fields.dropped['core.v1.PodSpec.hostUsers'] = 'UserNamespacesSupport'
    wrong.fields.served['core.v1.PodSpec'] += ' schedulingGroup'
    delete wrong.fields.dropped['core.v1.PodSpec.schedulingGroup']
    delete wrong.fields.dropped['batch.v1.JobSpec.scheduling']
    const fewer = passing.filter((name) => !name.includes('should patch a Namespace'))
    assert.deepEqual(listOpenItems(wrong, release, fewer), [
      `featureGates WatchList: has no decision; upstream is "${release.featureGates.get('WatchList')}"`,
      'featureGates Gone: no longer exists upstream; remove its entry',
      `podSecurity check_privileged: changed from "sha256:0" to "${release.podSecurity.get('check_privileged')}"; decide again`,
      'admissionPlugins Priority: is on upstream, so its decision cannot be "off"',
      'controllers job-controller: "partly implemented" needs a test',
      'controllers job-controller: "partly implemented" needs a reason',
      'conformanceTests [sig-api-machinery] Namespaces should patch a Namespace: has no decision',
      'resources v1/pods/resize: has no decision',
      'fields batch.v1.JobSpec.scheduling: has no decision',
      'fields core.v1.PodSpec.hostUsers: has two decisions; remove one',
      'fields core.v1.PodSpec.schedulingGroup: is served, but its gate GenericWorkload is off',
      'fields core.v1.PodSpec.hostUsers: is dropped, but its gate UserNamespacesSupport is on',
    ])
  })
})

function hasTest(reference) {
  const [file, text] = reference.split('#')
  const source = readFileSync(new URL(file, ROOT), 'utf8')
  if (/(testdata|scenarios)\/[\w-]+\.yaml$/.test(file)) return source.includes(`- name: ${text}\n`)
  return file.endsWith('.test.ts') && ["'", '"', '`'].some((quote) => source.includes(quote + text))
}

test('every test, parity case and conformance test that upstream.yaml names exists', () => {
  // Generating all parity cases takes seconds.
  const seeds = readSeeds().filter(({ kind }) => entries.some(([, { parity }]) => parity?.startsWith(`${kind} `)))
  const ids = new Set(seeds.flatMap((seed) => creates(seed).map(({ id }) => id)))
  const missing = entries.filter(
    ([, entry]) =>
      (entry.test !== undefined && !hasTest(entry.test)) ||
      (entry.parity !== undefined && !ids.has(entry.parity)) ||
      (entry.conformance !== undefined && !passing.some((name) => name.includes(entry.conformance))),
  )
  assert.deepEqual(missing, [])
})
