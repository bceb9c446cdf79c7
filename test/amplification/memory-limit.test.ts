/**
 * The long form of the search for amplification. The inputs that took the most memory then run again, also grown to the
 * size of a request body, against a new manager with default settings in a cgroup of 1 GiB.
 *
 * TENANTRY_AMPLIFICATION_ROUNDS sets the inputs per scenario, and TENANTRY_AMPLIFICATION_INPUTS is a regular expression
 * that selects inputs by name.
 */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { skipWithoutCgroups } from '../support/memory-cgroup.ts'
import { KIND_SCENARIOS } from './api-scenarios.ts'
import { times } from './growth.ts'
import { drawInput, SCENARIOS, SEED, SMALL_BYTES } from './inputs.ts'
import { formatResult, hasFailed, runInCgroup, search, type Result } from './search.ts'

const ROUNDS = Number(process.env['TENANTRY_AMPLIFICATION_ROUNDS'] ?? 1)
const SELECTED = new RegExp(process.env['TENANTRY_AMPLIFICATION_INPUTS'] ?? '')
const CLOSEST = 4 * ROUNDS
/** Dense values reach the bound on decoded input near the first length, and sparse ones the size of a body at the second. */
const LARGE_BYTES = [750_000, 2_900_000]

const results: Result[] = []
const findPeak = ({ steps }: Result): number => Math.max(...steps.map(({ bytes }) => bytes))

test(`no step of any scenario exceeds its allowance (TENANTRY_SEED=${SEED})`, async () => {
  const inputs = times(ROUNDS, (round) => SCENARIOS.map((scenario) => drawInput(scenario, round))).flat()
  // Of these scenarios only the kinds reach the syncer, which a dedicated cluster leaves in the manager.
  for (let round = 1; round < ROUNDS; round++)
    inputs.push(...KIND_SCENARIOS.map((scenario) => drawInput(scenario, round, SMALL_BYTES, 'dedicated')))
  for await (const result of search(inputs.filter(({ name }) => SELECTED.test(name)))) {
    console.log(formatResult(result))
    results.push(result)
  }
  assert.deepEqual(results.filter(hasFailed).map(formatResult), [])
})

test(
  `the closest inputs add at most 128 MiB to a manager in 1 GiB (TENANTRY_SEED=${SEED})`,
  { skip: skipWithoutCgroups() },
  async () => {
    assert.notEqual(results.length, 0, 'the search has run no input')
    const ranked = results.toSorted((a, b) => findPeak(b) - findPeak(a)).map(({ input }) => input)
    // Specs and files reach the manager by their own paths, so the closest of each always runs.
    const others = ['spec.', 'backup'].flatMap((start) => ranked.find(({ name }) => name.startsWith(start)) ?? [])
    const failures = []
    for (const small of new Set([...ranked.slice(0, CLOSEST), ...others]))
      for (const input of [
        small,
        ...LARGE_BYTES.map((bytes) => drawInput(small.scenario, small.round, bytes, small.engine)),
      ]) {
        const result = await runInCgroup(input)
        console.log(formatResult(result))
        if (hasFailed(result)) failures.push(formatResult(result))
      }
    assert.deepEqual(failures, [])
  },
)
