import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { setImmediate } from 'node:timers/promises'
import { eventually } from '../../test/support/eventually.ts'
import { systemClock } from './clock.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void
const DAY_MS = 86_400_000

test('systemClock keeps no memory for cancelled timers', async () => {
  const measure = async () => {
    await setImmediate()
    collect()
    return process.memoryUsage().heapUsed
  }
  const before = await measure()
  for (let i = 0; i < 50_000; i++) systemClock.after(DAY_MS + i, assert.fail)()
  const keptBytes = (await measure()) - before
  assert.ok(keptBytes < 2 ** 20, `${keptBytes} bytes remain`)
})

test('systemClock does not keep the process alive, whenever a timer is cancelled', async () => {
  const countTimers = () => process.getActiveResourcesInfo().filter((type) => type === 'Timeout').length
  const before = countTimers()
  let hasFired = false
  const cancel = systemClock.after(1, () => {
    cancel()
    hasFired = true
  })
  const cancelLater = systemClock.after(DAY_MS, assert.fail)
  assert.equal(countTimers(), before)
  await eventually('the timer has fired', () => hasFired)
  for (const call of [cancel, cancelLater, cancelLater]) call()
  assert.equal(countTimers(), before)
})

test('systemClock waits for a delay that is too long for one timer', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const fired: string[] = []
  systemClock.after(2 ** 31 - 1 + DAY_MS, () => fired.push('kept'))
  const cancel = systemClock.after(2 ** 31 - 1 + DAY_MS, () => fired.push('cancelled'))
  t.mock.timers.tick(2 ** 31 - 1)
  cancel()
  t.mock.timers.tick(DAY_MS - 1)
  assert.equal(fired.length, 0)
  t.mock.timers.tick(1)
  assert.deepEqual(fired, ['kept'])
})
