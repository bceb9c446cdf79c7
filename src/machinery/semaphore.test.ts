import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Semaphore } from './semaphore.ts'

test('Semaphore limits concurrency and keeps the order, also when tasks fail', async () => {
  const semaphore = new Semaphore(2)
  const started: number[] = []
  const ends = Array.from({ length: 5 }, () => Promise.withResolvers<void>())
  const all = ends.map(({ promise }, i) =>
    semaphore.take(async () => {
      started.push(i)
      await promise
    }),
  )
  const results = Promise.allSettled(all)
  assert.deepEqual(started, [0, 1])
  ends[1]!.reject(new Error('it fails'))
  await assert.rejects(all[1]!, { message: 'it fails' })
  assert.deepEqual(started, [0, 1, 2])
  for (const { resolve } of ends) resolve()
  assert.deepEqual(
    (await results).map(({ status }) => status),
    ['fulfilled', 'rejected', 'fulfilled', 'fulfilled', 'fulfilled'],
  )
  assert.deepEqual(started, [0, 1, 2, 3, 4])
  // All slots are free again.
  void semaphore.take(async () => void started.push(5))
  void semaphore.take(async () => void started.push(6))
  assert.deepEqual(started.slice(5), [5, 6])
})

test('Semaphore drops a queued task whose signal aborts, and keeps the others', async () => {
  const [semaphore, held, abort] = [new Semaphore(1), Promise.withResolvers(), new AbortController()]
  void semaphore.take(() => held.promise)
  const dropped = semaphore.take(async () => assert.fail('the task ran'), abort.signal)
  const kept = semaphore.take(async () => 'kept')
  abort.abort(new Error('stopped'))
  await assert.rejects(dropped, /stopped/)
  held.resolve(undefined)
  assert.equal(await kept, 'kept')
})
