import assert from 'node:assert/strict'
import { test } from 'node:test'
import { IDLE_PATH } from '../../../apiserver/http/activity.ts'
import { ACTIVITY_TIMEOUT_MS, readActivity, readBusyShare, readQuotaUsage } from './activity.ts'

const read = (raw) => readActivity({ client: { raw }, revision: async () => 7 })

test('readActivity reports a control plane that does not respond as busy', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const activity = read(() => new Promise(() => undefined))
  t.mock.timers.tick(ACTIVITY_TIMEOUT_MS)
  assert.deepEqual(await activity, { idleMs: 0, requests: 0, revision: 0, workDelayMs: 0 })
})

test('readActivity keeps the idle time of a pod that reports no work', async () => {
  const activity = await read(async (_method, path) =>
    path === IDLE_PATH ? '9' : Promise.reject(new Error('not found')),
  )
  assert.deepEqual(activity, { idleMs: 9, requests: 0, revision: 7, workDelayMs: 0 })
})

test('readBusyShare reports no share for the pod of an earlier release, or for a value that is none', async () => {
  const missing = Promise.reject(new Error('this release has no method sampleBusyShare'))
  const shares = [missing, '0', -1, 2, null, 0.5].map((result) => readBusyShare({ call: async () => result }))
  assert.deepEqual(await Promise.all(shares), [...Array(5), 0.5])
})

test('readQuotaUsage keeps only the quantities of the names in the quota', async () => {
  const missing = Promise.reject(new Error('this release has no method readQuotaUsage'))
  const results = [missing, null, 'text', { pods: 1 }, { pods: '2', cpu: '<b>', secrets: '3' }]
  const usages = results.map((result) => readQuotaUsage({ call: async () => result }, ['pods', 'cpu']))
  assert.deepEqual(await Promise.all(usages), [...Array(4), { pods: '2' }])
})

test('readActivity reports a malformed response as busy', async () => {
  for (const text of ['{', 'null', '-1', '{"workDelayMs":"9"}']) {
    const { idleMs, workDelayMs } = await read(async () => text)
    assert.deepEqual([idleMs, workDelayMs], [0, 0])
  }
})
