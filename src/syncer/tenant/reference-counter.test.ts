import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { ReferenceCounter } from './reference-counter.ts'

const things = ['a', 'b', 'c', 'd', '__proto__']

test('ReferenceCounter agrees with a naive count', () => {
  const step = fc.tuple(fc.constantFrom('p1', 'p2', 'p3', 'constructor'), fc.subarray(things))
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const usage = new ReferenceCounter()
      const model = new Map<string, readonly string[]>()
      const used = () => new Set([...model.values()].flat())
      for (const [user, now] of steps) {
        const before = used()
        model.set(user, now)
        const after = used()
        const changed = usage.set(user, new Set(now))
        assert.deepEqual([...changed].sort(), things.filter((t) => before.has(t) !== after.has(t)).sort())
        for (const thing of things) assert.equal(usage.has(thing), after.has(thing))
      }
    }),
  )
})
