/**
 * The long form of the search for amplification in controllers and the syncer.
 *
 * TENANTRY_AMPLIFICATION_SCENES=all runs every place and every two places of each scene on both engines, at growing
 * lengths, instead of a sample at the smallest length.
 * TENANTRY_AMPLIFICATION_INPUTS is a regular expression that selects inputs by name.
 */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Random } from '../server/fuzz/random.ts'
import { ENGINES, SEED } from './inputs.ts'
import { buildSceneInput, listPairs, listSingles, sample, SCENES } from './scene-inputs.ts'
import { formatResult, hasFailed, LADDER_BYTES, listRejections, searchScenes } from './search.ts'

const [COUNT, LADDER] =
  process.env['TENANTRY_AMPLIFICATION_SCENES'] === 'all'
    ? [Infinity, LADDER_BYTES.slice(1)]
    : [4, LADDER_BYTES.slice(0, 1)]
const SELECTED = new RegExp(process.env['TENANTRY_AMPLIFICATION_INPUTS'] ?? '')

// Every growth of a rejected scene would pass without having reached a controller.
test('the API server accepts every scene without a growth', async () => {
  const results = await Array.fromAsync(searchScenes(SCENES.map((scene) => buildSceneInput(scene, [], 'packed'))))
  const rejections = results.flatMap((result) => listRejections(result).map((one) => `${result.input.name}: ${one}`))
  assert.deepEqual([...rejections, ...results.filter(hasFailed).map(formatResult)], [])
})

for (const engine of ENGINES)
  test(`no grown scene of a ${engine} cluster exceeds its allowance (TENANTRY_SEED=${SEED})`, async () => {
    const inputs = SCENES.flatMap((scene) => [...listSingles(scene, engine), ...listPairs(scene, engine)])
    const selected = inputs.filter(({ name }) => SELECTED.test(name))
    const failures = []
    for await (const result of searchScenes(sample(new Random(SEED), selected, COUNT), {}, LADDER)) {
      console.log(formatResult(result))
      if (hasFailed(result)) failures.push(formatResult(result))
    }
    assert.deepEqual(failures, [])
  })
