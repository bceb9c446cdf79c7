/** Shows that the sequences of model.test.ts notice the loss of a row of the plan, a stored fact, a disposer or host data. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { getCallSites } from 'node:util'
import fc from 'fast-check'
import { ROWS } from '../../src/manager/lifecycle/plan.ts'
import { ValidSpecs } from '../../src/manager/state/valid-specs.ts'
import { UseMarks } from '../../src/syncer/lifecycle/storage/use-marks.ts'
import { createProperty, STORAGE_OPERATIONS } from './simulation/property.ts'

const RUNTIME = join(import.meta.dirname, '../../src/manager/runtime')

/** The sequences of the gate. */
const PARAMETERS = { seed: 1, numRuns: 35, endOnFailure: true }

// Without this control, any other fault would count as a noticed mutation.
test('the model test passes without a mutation', () => fc.assert(createProperty(), PARAMETERS))

async function assertFailure(t: TestContext): Promise<void> {
  const { failed, errorInstance, numRuns } = await fc.check(createProperty(), PARAMETERS)
  assert.ok(failed, 'no sequence has noticed the mutation')
  assert.ok(errorInstance instanceof assert.AssertionError, errorInstance as Error)
  t.diagnostic(`sequence ${numRuns}: ${errorInstance.message.replaceAll(/\s+/g, ' ').slice(0, 140)}`)
}

// The simulation has no supervisor. lifecycle/plan.test.ts and workers/own-worker.test.ts cover the row `move`.
for (const row of Object.keys(ROWS).filter((one) => one !== 'move'))
  test(`the model test fails without the row "${row}"`, (t) => {
    t.mock.method(ROWS, row, () => false)
    return assertFailure(t)
  })

test('the model test fails if a manager forgets the last valid spec', (t) => {
  t.mock.method(ValidSpecs.prototype, 'find', () => undefined)
  return assertFailure(t)
})

test('the model test fails if a blocked cluster forgets its stop', (t) => {
  const { blocked } = ROWS
  t.mock.method(ROWS, 'blocked', (facts) => {
    const found = blocked(facts)
    return found && { ...found, stop: undefined }
  })
  return assertFailure(t)
})

const STORAGE_PARAMETERS = { ...PARAMETERS, numRuns: 6 }

test('the sequences with host data pass without a mutation', () =>
  fc.assert(createProperty(STORAGE_OPERATIONS), STORAGE_PARAMETERS))

for (const [title, wasInUse, without, expected] of [
  ['a restore deletes newer volumes', true, ['putBack', 'discard'], /has lost data/],
  [
    'the syncer deletes a host claim that was put back',
    true,
    ['restore', 'restoreDeletingVolumes', 'discard'],
    /has lost data/,
  ],
  ['the syncer keeps the data of a deleted claim', false, [], /has kept deleted data/],
] as const)
  test(`the model test fails if ${title}`, async (t) => {
    t.mock.method(UseMarks.prototype, 'wasInUse', async () => wasInUse)
    const operations = STORAGE_OPERATIONS.filter((one) => !without.includes(one))
    const { errorInstance } = await fc.check(createProperty(operations), STORAGE_PARAMETERS)
    assert.match(String(errorInstance), expected)
  })

const disposers = globSync('**/*.ts', { cwd: RUNTIME, exclude: ['**/*.test.ts'] }).flatMap((file) =>
  readFileSync(join(RUNTIME, file), 'utf8')
    .split('\n')
    .flatMap((text, i) => {
      const method = /(?:scope|held)\.(use|defer|adopt)\(/.exec(text)?.[1]
      return method === undefined ? [] : [{ file, line: i + 1, method: method as 'use' }]
    }),
)
assert.notEqual(disposers.length, 0)

for (const { file, line, method } of disposers)
  test(`the model test fails without the disposer at ${file}:${line}`, (t) => {
    for (const { prototype } of [DisposableStack, AsyncDisposableStack]) {
      const register = Reflect.get(prototype, method) as (...given: unknown[]) => unknown
      t.after(() => Reflect.set(prototype, method, register))
      Reflect.set(prototype, method, function (this: unknown, ...given: unknown[]) {
        const { scriptName, lineNumber } = getCallSites(2)[1]!
        return scriptName.endsWith(file) && lineNumber === line ? given[0] : register.apply(this, given)
      })
    }
    return assertFailure(t)
  })
