import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { weighDecoded } from './decoded.ts'
import { MemoryPressure } from './pressure.ts'

function monitored(memory: { live: number; caches: number; garbage: number }) {
  const pressure = new MemoryPressure()
  const state = { collections: 0, time: 0 }
  pressure.monitor({
    measure: () => (memory.live + memory.caches + memory.garbage) / 100,
    collect() {
      state.collections++
      memory.garbage = 0
    },
    now: () => state.time,
  })
  pressure.onShortage(() => {
    memory.garbage += memory.caches
    memory.caches = 0
  })
  const allocate = async () => {
    pressure.allocated(4 << 20)
    for (let i = 0; i < 4; i++) await nextTurn()
  }
  return { pressure, state, allocate }
}

test('MemoryPressure collects above the threshold, and drops caches only if that is not enough', async () => {
  const memory = { live: 40, caches: 30, garbage: 20 }
  const { pressure, state, allocate } = monitored(memory)
  await allocate()
  assert.equal(state.collections, 0)
  memory.garbage = 40
  await allocate()
  assert.deepEqual(memory, { live: 40, caches: 30, garbage: 0 })
  memory.live = 80
  await allocate()
  assert.deepEqual(memory, { live: 80, caches: 0, garbage: 0 })
  assert.equal(pressure.isHigh, false)
})

test('MemoryPressure stays high without collecting again and again, until memory is freed', async () => {
  const memory = { live: 105, caches: 0, garbage: 0 }
  const { pressure, state, allocate } = monitored(memory)
  for (let i = 0; i < 10; i++) await allocate()
  assert.deepEqual([pressure.isHigh, state.collections], [true, 2])
  Object.assign(memory, { live: 50, garbage: 55 })
  state.time += 6000
  await allocate()
  assert.equal(pressure.isHigh, false)
})

test('MemoryPressure collects inside a long loop, but calls no listener there', () => {
  const memory = { live: 60, caches: 10, garbage: 0 }
  const { pressure } = monitored(memory)
  for (let i = 0; i < 100; i++) {
    memory.garbage += 2
    pressure.allocated(2 << 20)
    assert.ok(memory.garbage < 50)
  }
  assert.equal(memory.caches, 10)
})

test('weighDecoded weighs dense JSON more than long strings', () => {
  for (const bytes of [3000, 300_000]) {
    const text = Buffer.from(JSON.stringify({ data: 'x'.repeat(bytes) }))
    assert.equal(weighDecoded(text), text.length)
    assert.ok(weighDecoded(Buffer.from(`[${'{},'.repeat(bytes / 3)}{}]`)) > 5 * bytes)
  }
})
