import assert from 'node:assert/strict'
import { test } from 'node:test'
import { planRun } from './plan.ts'

const files = [
  { path: 'src/store/a.test.ts', tier: 'quick', isSeeded: true },
  { path: 'src/store/deep/b.test.ts', tier: 'quick' },
  { path: 'test/short.test.ts', tier: 'quick' },
  { path: 'test/lease.test.ts', tier: 'gate', needsRealTime: true },
  { path: 'test/new.test.ts', tier: 'gate' },
  { path: 'test/soak.test.ts', tier: 'full', isSeeded: true },
]
const seconds = new Map([
  ['src/store/a.test.ts', 2],
  ['src/store/deep/b.test.ts', 2],
  ['test/short.test.ts', 3],
  ['test/soak.test.ts', 300],
])
const listFiles = (scope): string[] =>
  Object.values(planRun(files, scope, seconds))
    .flat()
    .flatMap((one) => one.files)

test('planRun starts the longest process first, and leaves files that need real time to the end', () => {
  const { concurrent, alone } = planRun(files, 'all', seconds)
  assert.deepEqual(
    concurrent.map(({ name }) => name),
    ['test/soak.test.ts', 'test/new.test.ts', 'src/store', 'test/short.test.ts'],
  )
  assert.deepEqual(alone, [{ name: 'test/lease.test.ts', files: ['test/lease.test.ts'] }])
})

test('planRun gives each file to either the gate or the full run', () => {
  assert.deepEqual([...listFiles('gate'), ...listFiles('full')].sort(), files.map(({ path }) => path).sort())
  assert.deepEqual(listFiles('full'), ['test/soak.test.ts'])
  assert.equal(listFiles('quick').length, 3)
  assert.deepEqual(listFiles('seeded'), ['src/store/a.test.ts'])
})
