import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { findDifferences } from '../../bench/guard/costs.ts'
import { getCostRatio, renderPage } from '../../bench/page/render.ts'

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

test('the benchmark page shows the figures of the recorded run', () => {
  assert.equal(read('docs/reference/benchmarks.md'), renderPage(JSON.parse(read('bench/figures.json'))))
})

test('getCostRatio is below 1 for a higher rate and for a shorter time', () => {
  assert.equal(getCostRatio({ name: '', value: 400, reference: 100, unit: '/s' }), 0.25)
  assert.equal(getCostRatio({ name: '', value: 100, reference: 400, unit: 'ms' }), 0.25)
})

test('report makes a benchmark fail after a missed goal, even if a later goal is met', () => {
  const run = (values: string) => {
    const program = `import { report } from '${import.meta.resolve('../../bench/report.ts')}'
      for (const value of [${values}]) report({ name: 'a', value, unit: 'ms', goal: { sign: '<=', value: 5 } })`
    return spawnSync(process.execPath, ['--input-type=module', '--eval', program]).status
  }
  assert.deepEqual(['5', '6, 5', 'NaN'].map(run), [0, 2, 2])
})

test('findDifferences reports a higher count, a lower count and both names of a renamed scenario', () => {
  const baseline = { pod: { writes: 10 } }
  assert.deepEqual(findDifferences(baseline, baseline), [])
  for (const writes of [9, 11]) assert.equal(findDifferences({ pod: { writes } }, baseline).length, 1)
  assert.deepEqual(findDifferences({ renamed: baseline.pod }, baseline), [
    'renamed: writes: measured 10, the baseline has nothing',
    'pod: writes: measured nothing, the baseline has 10',
  ])
})
