import assert from 'node:assert/strict'
import { test } from 'node:test'
import { memoryStore } from '../../store/memory.ts'
import { silentLog } from '../log.ts'
import { Runtime } from './runtime.ts'

test('Runtime reports the seconds for which a cluster got no time slice', async (t) => {
  let now = performance.now()
  t.mock.method(performance, 'now', () => now)
  const runtime = new Runtime({ log: silentLog, store: memoryStore() })
  t.after(() => runtime.close())
  assert.equal(runtime.fairShare.yieldIfDue('red'), undefined)
  now += 1
  const turn = runtime.fairShare.yieldIfDue('red')
  now += 2500
  await turn
  const [, seconds] = /^tenantry_fairshare_stalled_seconds_total\{cluster="red"\} (.*)$/m.exec(
    runtime.registry.render(),
  )
  assert.equal(Number(seconds).toFixed(1), '2.5')
})
