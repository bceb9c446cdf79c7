import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as yieldToOthers } from 'node:timers/promises'
import { JumpingClock } from '../../client/clock-fixture.ts'
import { IDLE_MS, Unloader } from './unloader.ts'

const COUNT = 1000

async function addIdleClusters(t) {
  const clock = new JumpingClock(0)
  const budget = { totalBytes: 0, budgetBytes: 1, isShort: false, onSharesChange: () => () => undefined }
  const unloader = new Unloader({ clock, budget })
  t.after(() => unloader.close())
  const residents = Array.from({ length: COUNT }, () => ({
    isLoaded: true,
    isCurrent: true,
    revision: 1,
    usedAt: 0,
    leadMs: 1,
    computeWorkDelayMs: () => Infinity,
    async unload() {
      this.isLoaded = false
    },
    async load() {
      this.isLoaded = this.isCurrent = true
    },
  }))
  for (const resident of residents) await unloader.add(resident, false)
  clock.jump(IDLE_MS + 1)
  return { clock, unloader, residents, countUnloaded: () => residents.filter(({ isLoaded }) => !isLoaded).length }
}

async function finishCheck() {
  for (let tick = 0; tick < COUNT; tick++) await yieldToOthers()
}

test('Unloader lets other work run while it unloads many idle clusters', async (t) => {
  const { countUnloaded } = await addIdleClusters(t)
  assert.ok(countUnloaded() <= 25, `one tick unloaded ${countUnloaded()} clusters`)
  await finishCheck()
  assert.equal(countUnloaded(), COUNT)
})

test('Unloader leaves a cluster alone that is removed during a check', async (t) => {
  const { unloader, residents, countUnloaded } = await addIdleClusters(t)
  unloader.remove(residents.find(({ isLoaded }) => isLoaded))
  await finishCheck()
  assert.equal(countUnloaded(), COUNT - 1)
})

test('Unloader repeats a check that becomes due during another', async (t) => {
  const { clock, unloader, residents } = await addIdleClusters(t)
  Object.assign(residents[0], { isCurrent: false, usedAt: clock.steady() })
  unloader.checkSoon()
  clock.jump(1000)
  await finishCheck()
  clock.jump(1000)
  await finishCheck()
  assert.equal(residents[0].isLoaded, true)
})
