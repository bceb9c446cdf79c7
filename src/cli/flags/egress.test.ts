import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseInput } from '../command.ts'
import { egressOptions, readEgressFlags } from './egress.ts'

test('a repeated --deny-calls adds to the earlier ones', () => {
  const command = { name: 'manager', options: egressOptions, words: [0, 0] }
  const words = ['--deny-calls=10.0.0.0/8,172.16.0.0/12', '--egress-deny', '192.168.0.0/16']
  const { denied } = readEgressFlags(parseInput(command as never, words))
  assert.deepEqual(denied!.slice(-3), ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'])
})
