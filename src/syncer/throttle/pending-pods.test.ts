import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { tenantPod } from '../fixture.ts'
import { isProcessedByScheduler, PendingPodLimit } from './pending-pods.ts'

test('PendingPodLimit parks keys beyond the limit, and releases them in order', () => {
  const pending = new PendingPodLimit(2)
  assert.deepEqual(
    ['a', 'b', 'c', 'd', 'a'].map((key) => pending.enter(key)),
    [true, true, false, false, true],
  )
  assert.equal(pending.leave('b'), 'c')
  assert.equal(pending.enter('c'), true)
  assert.equal(pending.leave('nobody'), undefined)
  assert.equal(pending.leave('d'), undefined, 'a parked key that goes frees nothing')
  assert.equal(pending.leave('a'), undefined)
  assert.deepEqual([pending.open, pending.parked], [['c'], 0])
})

test('PendingPodLimit never exceeds the limit or loses a key', () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 4 }),
      fc.array(fc.tuple(fc.boolean(), fc.nat(9)), { maxLength: 200 }),
      (limit, steps) => {
        const pending = new PendingPodLimit(limit)
        const wanting = new Set<string>()
        const enter = (key: string) => {
          if (pending.enter(key)) wanting.delete(key)
          else wanting.add(key)
        }
        for (const [coming, n] of steps) {
          const key = `k${n}`
          if (coming) enter(key)
          else {
            wanting.delete(key)
            const next = pending.leave(key)
            if (next !== undefined) enter(next)
          }
          assert.ok(pending.open.length <= limit)
          assert.equal(pending.parked, wanting.size)
          assert.ok(wanting.size === 0 || pending.open.length === limit, 'a pod waits although a slot is free')
        }
      },
    ),
  )
})

test('isProcessedByScheduler is true for a bound, unschedulable or gated pod', () => {
  const pod = (spec: object, status?: object) => tenantPod({}, { spec, ...(status && { status }) })
  assert.equal(isProcessedByScheduler(pod({}, {})), false)
  assert.equal(
    isProcessedByScheduler(pod({ schedulingGates: [] }, { conditions: [{ type: 'Ready', status: 'False' }] })),
    false,
  )
  assert.equal(isProcessedByScheduler(pod({ nodeName: 'n' })), true)
  assert.equal(isProcessedByScheduler(pod({}, { conditions: [{ type: 'PodScheduled', status: 'False' }] })), true)
  assert.equal(isProcessedByScheduler(pod({ schedulingGates: [{ name: 'g' }] })), true)
})
