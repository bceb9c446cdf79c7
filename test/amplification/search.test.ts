/** The short form of the search for amplification. `memory-limit.test.ts` runs the long form. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Random } from '../server/fuzz/random.ts'
import { API_SCENARIOS, KIND_SCENARIOS } from './api-scenarios.ts'
import { times } from './growth.ts'
import { drawInput, SEED } from './inputs.ts'
import { MANAGER_SCENARIOS } from './manager-scenarios.ts'
import { formatResult, hasFailed, search } from './search.ts'

test(`no step of a sample of inputs exceeds its allowance (TENANTRY_SEED=${SEED})`, async () => {
  const random = new Random(SEED)
  const draw = (scenarios) => drawInput(random.of(scenarios), random.int(3))
  // Every sample has an input for each of the two bounds: one with aliases, and one with a table.
  const inputs = [
    times(1000, () => draw(KIND_SCENARIOS)).find(({ name }) => name.includes('(share ')),
    drawInput(
      API_SCENARIOS.find(({ name }) => name === 'table'),
      1,
    ),
    ...[API_SCENARIOS, API_SCENARIOS, API_SCENARIOS, KIND_SCENARIOS, MANAGER_SCENARIOS].map(draw),
  ]
  const results = await Array.fromAsync(search(inputs))
  assert.deepEqual(results.filter(hasFailed).map(formatResult), [])
})
