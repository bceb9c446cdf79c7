import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chooseProcesses, readProcesses } from './processes.ts'

const GIB = 2 ** 30
const facts = { isInMemory: false, isInstalled: true }

test('chooseProcesses gives a default installation two workers, even on one core', () => {
  const choose = (gibibytes: number, cores: number) =>
    chooseProcesses({ ...facts, memoryLimitBytes: gibibytes * GIB }, cores)
  assert.deepEqual([choose(0.5, 8), choose(1.9, 8), choose(2, 1), choose(8, 3), choose(64, 64)], [1, 1, 2, 3, 4])
  assert.deepEqual([chooseProcesses(facts, 8), chooseProcesses({ ...facts, isInstalled: false }, 8)], [2, 1])
  assert.equal(chooseProcesses({ ...facts, isInMemory: true, memoryLimitBytes: 4 * GIB }, 8), 1)
})

test('readProcesses rejects workers without a durable store or without memory for tenants', () => {
  const read = (processes: string, more: object) =>
    readProcesses({ options: { processes } } as never, { ...facts, ...more })
  assert.equal(read('3', { memoryLimitBytes: GIB }), 3)
  assert.equal(read('3', {}), 3)
  assert.throws(() => read('2', { isInMemory: true }), /needs a store that outlasts a worker/)
  assert.throws(() => read('4', { memoryLimitBytes: GIB / 2 }), /too little of the memory limit/)
})
