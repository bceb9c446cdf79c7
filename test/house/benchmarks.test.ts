import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { findDifferences } from '../../bench/guard/costs.ts'
import { compareRuns, getCostRatio } from '../../bench/figure.ts'
import { findFaults, isComplete, joinRuns } from '../../bench/page/record.ts'
import { renderPage } from '../../bench/page/render.ts'
import { SECTIONS } from '../../bench/page/sections.ts'
import { interleave } from '../../bench/rounds.ts'

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')

test('the benchmark page shows the figures of the recorded run', () => {
  assert.equal(read('docs/reference/benchmarks.md'), renderPage(JSON.parse(read('bench/figures.json'))))
})

const createComparison = (values: number[], fields = {}) => ({
  name: 'a',
  unit: 'ms',
  values,
  references: values.map(() => 100),
  ...fields,
})
const createRecord = (...runs) => ({ commit: 'abc', sources: 'def', machine: 'a machine', runs })

test('getCostRatio is below 1 for a higher rate and for a shorter time', () => {
  assert.equal(getCostRatio(createComparison([400], { unit: '/s' })), 0.25)
  assert.equal(getCostRatio(createComparison([25])), 0.25)
})

test('getCostRatio compares within each round, so that a machine that slows down does not change it', () => {
  assert.equal(getCostRatio(createComparison([10, 40, 900], { references: [20, 80, 30] })), 0.5)
})

test('interleave runs the cases in turn for three rounds, and reverses every other round', async () => {
  let turn = 0
  const take = async () => turn++
  assert.deepEqual(await interleave({ a: take, b: take }), { a: [0, 3, 4], b: [1, 2, 5] })
})

test('findFaults rejects a failed control, a missing control and fewer than three rounds', () => {
  const control = { min: 0.9, max: 1.1 }
  assert.deepEqual(findFaults([createComparison([50, 100, 105], { control }), createComparison([1, 2, 3])]), [])
  assert.deepEqual(findFaults([{ name: 'a', unit: 'ms', values: [1] }]), [])
  for (const value of [49, 120, NaN])
    assert.match(findFaults([createComparison([value, value, 100], { control })]).join(), /the control "a" failed/)
  assert.deepEqual(findFaults([createComparison([1, 2, 3])]), ['no ratio has a control'])
  assert.match(findFaults([createComparison([100, 100], { control })]).join(), /at least 3 rounds/)
})

test('joinRuns withholds a ratio unless a second run confirms it within 15 %', () => {
  const first = [createComparison([100, 100, 100])]
  assert.equal(isComplete(createRecord(first)), false)
  assert.deepEqual(joinRuns(createRecord(first)), { published: [], withheld: ['a'] })
  assert.deepEqual(joinRuns(createRecord(first, [createComparison([116, 116, 100])])).withheld, ['a'])
  assert.deepEqual(joinRuns(createRecord(first, [createComparison([114, 114, 300])])), {
    published: [createComparison([100, 100, 100, 114, 114, 300])],
    withheld: [],
  })
})

test('renderPage gives the median, the range and the verdict of a ratio, and no figure of a withheld one', () => {
  const createRun = (other: number) => [
    createComparison([20, 30, 50], { goal: 0.25 }),
    createComparison([other, other, other], { name: 'b', goal: 0.015 }),
    createComparison([other, other, other], { name: 'c', goal: 0.005 }),
  ]
  const page = renderPage({ ...JSON.parse(read('bench/figures.json')), DNS: createRecord(createRun(1), createRun(2)) })
  assert.ok(page.includes('| a | 30 ms | 100 ms | 0.30 | 0.20 to 0.50 | 0.25, missed |\n\nNot published'))
  assert.match(page, /differ by more than 15 %: "b" \(goal missed in one\), "c" \(\*\*goal missed/)
})

test('renderPage gives the verdict of a figure without a reference', () => {
  const run = Object.entries({ a: 90, b: 135 }).map(([name, value]) => ({
    name,
    unit: 'ms',
    values: [value],
    goal: 100,
  }))
  const page = renderPage({ ...JSON.parse(read('bench/figures.json')), DNS: createRecord(run) })
  assert.ok(page.includes('| a | 90 ms | 100 ms, met |\n| b | 135 ms | 100 ms, missed |\n'))
})

test('renderPage does not call a goal met that one of the runs has missed', () => {
  const runs = [80, 110].map((value) => [{ name: 'a', unit: 'ms', values: [value], goal: 100 }])
  const page = renderPage({ ...JSON.parse(read('bench/figures.json')), DNS: createRecord(...runs) })
  assert.ok(page.includes('| a | 95 ms | 100 ms, missed in one run |'))
})

test('renderPage names the machine of a section if the sections ran on different machines', () => {
  const DNS = createRecord([{ name: 'a', unit: 'ms', values: [1] }])
  assert.match(renderPage({ ...JSON.parse(read('bench/figures.json')), DNS }), /on commit abc, on a machine\./)
})

test('every recorded run passes its controls', () => {
  for (const [title, { runs }] of Object.entries(JSON.parse(read('bench/figures.json'))))
    assert.deepEqual(runs.flatMap(findFaults), [], title)
})

test('report marks a missed goal, and the benchmark succeeds', () => {
  const program = `import { report } from '${import.meta.resolve('../../bench/report.ts')}'
    report({ name: 'a', value: 6, unit: 'ms', goal: { sign: '<=', value: 5 } })`
  const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '--eval', program])
  assert.equal(status, 0)
  assert.match(String(stdout), /goal <= 5 MISSED/)
})

test('compareRuns calls a figure worse if its cost has grown by over 15 %, whatever its goal', () => {
  const isWorse = (unit: string, earlier: number, current: number) =>
    compareRuns([{ name: 'a', unit, values: [earlier] }], [{ name: 'a', unit, values: [current], goal: 1 }])[0].isWorse
  assert.deepEqual(
    [50, 114, 116, NaN, null].map((current) => isWorse('ms', 100, current)),
    [false, false, true, true, true],
  )
  assert.deepEqual(
    [200, 88, 86, 0].map((current) => isWorse('/s', 100, current)),
    [false, false, true, true],
  )
  assert.deepEqual([isWorse('', 0, 0), isWorse('', 0, 1)], [false, true])
})

test('compareRuns leaves out controls, and rejects runs without the same figures', () => {
  const createRun = (name: string) => [{ name, unit: 'ms', values: [1] }]
  assert.deepEqual(compareRuns(createRun('Control: a'), createRun('Control: a')), [])
  assert.throws(() => compareRuns(createRun('a'), createRun('b')), /no common list/)
  assert.throws(() => compareRuns([], []), /no common list/)
})

const skip = process.platform !== 'linux' && 'the scripts in .ci run on Linux'

test('.ci/long checks every command of the benchmark page for a regression', { skip }, () => {
  const checked = String(spawnSync(`${import.meta.dirname}/../../.ci/long`, ['--list']).stdout)
  for (const command of SECTIONS.flatMap(({ commands }) => commands))
    assert.ok(checked.includes(`bench/regression.ts ${command}\n`), command)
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
