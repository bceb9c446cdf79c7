import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Pod } from '../objects.ts'
import { SchedulingQueue } from './queue.ts'

const pod = (uid: string, priority = 0, second = 0): Pod =>
  ({
    metadata: { uid, name: uid, creationTimestamp: `2030-01-01T00:00:0${second}Z` },
    spec: { priority, containers: [] },
  }) as unknown as Pod

const order = (line: SchedulingQueue): string[] => line.inOrder().map((one) => one.pod.metadata.uid!)

/** Takes a pod from the queue and marks it unschedulable. */
function tryInVain(line: SchedulingQueue, uid: string, now: number): void {
  const waiting = line.ready(uid)!
  line.leave(uid)
  line.park(waiting, now)
}

test('the queue orders pods by priority, then by arrival', () => {
  const line = new SchedulingQueue()
  for (const one of [pod('late', 5, 2), pod('low', 0, 0), pod('early', 5, 1)]) line.enter(one)
  assert.deepEqual(order(line), ['early', 'late', 'low'])
  line.leave('early')
  assert.deepEqual(order(line), ['late', 'low'])
})

test('an unschedulable pod is retried after a cluster change, with increasing backoff', () => {
  const line = new SchedulingQueue()
  line.enter(pod('a'))
  tryInVain(line, 'a', 0)
  assert.equal(line.bringBack(10_000), undefined)
  assert.deepEqual([order(line), line.waitsForChange], [[], true])
  line.change()
  assert.equal(line.bringBack(40), 60)
  assert.equal(line.bringBack(100), undefined)
  assert.deepEqual([order(line), line.waitsForChange], [['a'], false])
  tryInVain(line, 'a', 1000)
  line.change()
  assert.equal(line.bringBack(1000), 200)
})

test("a status update keeps a pod's position, and changed requirements skip the wait", () => {
  const line = new SchedulingQueue()
  line.enter(pod('a'))
  line.enter(pod('b'))
  line.renew(pod('a', 0, 9))
  assert.deepEqual(order(line), ['a', 'b'])
  tryInVain(line, 'a', 0)
  line.renew(pod('a'))
  assert.deepEqual(order(line), ['b'])
  line.enter(pod('a'))
  assert.deepEqual(order(line), ['b', 'a'])
  assert.equal(line.get('a')!.attempts, 1)
})
