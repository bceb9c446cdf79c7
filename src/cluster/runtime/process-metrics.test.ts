import assert from 'node:assert/strict'
import { closeSync, openSync } from 'node:fs'
import { test } from 'node:test'
import { Registry } from '../../apiserver/metrics/registry.ts'
import { registerProcessMetrics } from './process-metrics.ts'

test('process_open_fds follows the open files', { skip: process.platform !== 'linux' && 'it needs /proc' }, () => {
  const registry = new Registry()
  registerProcessMetrics(registry)
  const read = () => Number(/^process_open_fds (.*)$/m.exec(registry.render())[1])
  const files = Array.from({ length: 100 }, () => openSync(import.meta.filename))
  const before = read()
  for (const file of files) closeSync(file)
  assert.equal(before - read(), 100)
})
