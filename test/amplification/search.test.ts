/** The short form of the search for amplification. `memory-limit.test.ts` and `scenes.test.ts` run the long form. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Random } from '../server/fuzz/random.ts'
import { API_SCENARIOS, KIND_SCENARIOS } from './api-scenarios.ts'
import { times } from './growth.ts'
import { drawInput, ENGINES, SEED, SMALL_BYTES } from './inputs.ts'
import { MANAGER_SCENARIOS } from './manager-scenarios.ts'
import { listPairs, sample, SCENES } from './scene-inputs.ts'
import { formatResult, hasFailed, search, searchScenes } from './search.ts'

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
    ...[API_SCENARIOS, API_SCENARIOS, KIND_SCENARIOS, MANAGER_SCENARIOS].map(draw),
  ]
  const results = await Array.fromAsync(search(inputs))
  assert.deepEqual(results.filter(hasFailed).map(formatResult), [])
})

test(`no step of a sample of grown scenes exceeds its allowance (TENANTRY_SEED=${SEED})`, async () => {
  const random = new Random(SEED)
  // Many objects take many requests, so only the long form copies them.
  const listQuick = (engine) =>
    SCENES.flatMap((scene) => listPairs(scene, engine)).filter(({ name }) => !name.includes('multiply'))
  const inputs = ENGINES.flatMap((engine) => sample(random, listQuick(engine), 1))
  const results = await Array.fromAsync(searchScenes(inputs, {}, [SMALL_BYTES / 4]))
  assert.deepEqual(results.filter(hasFailed).map(formatResult), [])
})
