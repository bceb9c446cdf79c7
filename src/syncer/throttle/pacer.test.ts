import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Pacer } from './pacer.ts'

test('Pacer lets other work run between slow translations that start together', async () => {
  const pacer = new Pacer()
  const order: string[] = []
  setImmediate(() => order.push('other'))
  const translate = (): void => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 25)
    order.push('slow')
  }
  await Promise.all([1, 2, 3].map(async () => pacer.run(translate)))
  assert.deepEqual(order, ['slow', 'other', 'slow', 'slow'])
})

test('Pacer begins the turn of its tenant again for work that has waited', async () => {
  const log: string[] = []
  const pacer = new Pacer(() => log.push('turn'))
  pacer.run(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 25))
  const waiting = pacer.run(() => log.push('work'))
  log.push('tick')
  await waiting
  assert.deepEqual(log, ['turn', 'tick', 'turn', 'work'])
})
