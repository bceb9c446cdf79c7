/** Shows that the search finds known faults by itself: it gets whole scenes, and no place, operator or length. */
import '../support/sealed.ts'
import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { extractCommit } from '../support/earlier-commit.ts'
import { listSingles, SCENES, type SceneInput } from './scene-inputs.ts'
import { formatResult, hasFailed, searchScenes, type Result } from './search.ts'
import type { SubjectOptions } from './subject.ts'

/** Its syncer has no budget, and takes cubic time for the token sources of a pod. No switch brings that code back. */
const COMMIT_WITHOUT_BUDGET = 'c46d4b524721ceaf8de1ed162ae623c0efe322fd'

const WITHOUT_BUDGET: SubjectOptions = {
  // The switch is a module of the sources, which a built program does not load.
  program: join(import.meta.dirname, '../../bin/tenantry.js'),
  nodeFlags: [`--import=${import.meta.resolve('./no-budget.ts')}`],
}

const findScene = (name) => SCENES.find((scene) => scene.name === name)

/** Returns the first result that exceeds its allowance, after a check that the program under test passes the same input. */
async function findFault(t: TestContext, inputs: SceneInput[], faulty: SubjectOptions): Promise<Result> {
  let found: Result | undefined
  for await (const result of searchScenes(inputs, faulty)) {
    t.diagnostic(formatResult(result))
    if (!hasFailed(result)) continue
    found = result
    break
  }
  assert.ok(found, 'the search has found nothing')
  const controls = await Array.fromAsync(searchScenes([{ name: found.input.name, growTo: () => found.input }]))
  assert.deepEqual(controls.filter(hasFailed).map(formatResult), [])
  return found
}

test('without the budget, the search finds that the replicas of a StatefulSet exhaust the manager', async (t) => {
  const { input } = await findFault(t, listSingles(findScene('StatefulSet'), 'packed'), WITHOUT_BUDGET)
  assert.match(input.name, /(raise|maximize) set\.spec\.replicas/)
})

test('without the budget, the search finds that token sources in a dedicated cluster block the manager', async (t) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'tenantry-amplification-'))
  const program = join(extractCommit(COMMIT_WITHOUT_BUDGET, join(folder.path, 'tree')), 'src/cli/main.ts')
  const { input, steps } = await findFault(t, listSingles(findScene('projected volume'), 'dedicated'), { program })
  assert.match(input.name, /enumerate pod\.spec\.volumes/)
  assert.ok(steps.at(-1).shares.blockMs > 1, 'the longest block has not shown the fault')
})
