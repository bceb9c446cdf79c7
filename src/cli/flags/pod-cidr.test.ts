import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readPodCidrs } from './pod-cidr.ts'

const read = (...values: string[]) => readPodCidrs({ options: { 'pod-cidr': values }, words: [] } as never)

test('--pod-cidr takes lists and repetitions, and rejects what is not a range', () => {
  assert.deepEqual(read('198.19.0.0/16,2001:DB8:0::/56', '10.0.0.0/8'), [
    '198.19.0.0/16',
    '2001:db8::/56',
    '10.0.0.0/8',
  ])
  assert.deepEqual(read('10.244.1.0/16'), ['10.244.0.0/16'])
  for (const value of ['', '10.0.0.0', '10.0.0.0/33', '010.0.0.0/8', '::ffff:10.0.0.0/104'])
    assert.throws(() => read(value), /--pod-cidr ".*" must/, value)
})
