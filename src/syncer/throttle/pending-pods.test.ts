import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { tenantPod } from '../fixture.ts'
import { isProcessedByScheduler, PendingPodLimit } from './pending-pods.ts'

test('PendingPodLimit parks keys beyond the limit, and releases them in order', () => {
  const window = new PendingPodLimit(2)
  assert.deepEqual(
    ['a', 'b', 'c', 'd', 'a'].map((key) => window.enter(key)),
    [true, true, false, false, true],
  )
  assert.equal(window.leave('b'), 'c')
  assert.equal(window.enter('c'), true)
  assert.equal(window.leave('nobody'), undefined)
  assert.equal(window.leave('d'), undefined, 'a parked key that goes frees nothing')
  assert.equal(window.leave('a'), undefined)
  assert.deepEqual([window.open, window.parked], [['c'], 0])
})

test('PendingPodLimit never exceeds the limit or loses a key', () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 4 }),
      fc.array(fc.tuple(fc.boolean(), fc.nat(9)), { maxLength: 200 }),
      (limit, steps) => {
        const window = new PendingPodLimit(limit)
        const wanting = new Set<string>()
        const enter = (key: string) => {
          if (window.enter(key)) wanting.delete(key)
          else wanting.add(key)
        }
        for (const [coming, n] of steps) {
          const key = `k${n}`
          if (coming) enter(key)
          else {
            wanting.delete(key)
            const next = window.leave(key)
            if (next !== undefined) enter(next)
          }
          assert.ok(window.open.length <= limit)
          assert.equal(window.parked, wanting.size)
          assert.ok(wanting.size === 0 || window.open.length === limit, 'somebody waits although there is room')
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
