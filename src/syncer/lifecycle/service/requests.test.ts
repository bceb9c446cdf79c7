import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { createFairQueue } from '../../../client/fair-queue.ts'
import { Queues } from '../../work/queues.ts'
import { ServiceRequests } from './requests.ts'

for (const dryRun of [false, true])
  test(`ServiceRequests moves a waiting ${dryRun ? 'dry run' : 'write'} to the tenant's next session`, async () => {
    const queues = new Queues(() => createFairQueue())
    const [first, next] = ['first', 'next'].map((name) => ({ name, tenant: { uid: 'u' } }))
    const sessions = new Map([['u', first]])
    const write = async ({ name }, host) => ({ host, warnings: [name] })
    const requests = new ServiceRequests({
      queues,
      sessions,
      writer: { create: write, dryRun: write },
      steady: () => 0,
    })
    const service = { metadata: { namespace: 'n', name: 'web', uid: 's' }, spec: {} }
    const response = requests.forTenant('u').allocate({ service, dryRun })
    await setImmediate()
    queues.remove('u')
    sessions.set('u', next)
    await setImmediate()
    assert.equal(queues.of('requests').length(), 1)
    await (await queues.of('requests').take()).item.run()
    assert.deepEqual((await response).warnings, ['next'])
  })

test('ServiceRequests rejects waiting and later requests at once, for a retry, when the sync has stopped', async () => {
  const queues = new Queues(() => createFairQueue())
  const sessions = new Map([['u', { tenant: { uid: 'u' } }]])
  const requests = new ServiceRequests({ queues, sessions, steady: () => 0 })
  const allocate = () =>
    requests
      .forTenant('u')
      .allocate({ service: {}, dryRun: true })
      .catch(({ status }) => [status.code, status.details.retryAfterSeconds])
  const waiting = allocate()
  await setImmediate()
  sessions.delete('u')
  queues.remove('u')
  for (const response of [waiting, allocate()])
    assert.deepEqual(await Promise.race([response, setImmediate('waits')]), [503, 1])
})

test("ServiceRequests counts a request's timeout across the tenant's sessions", async () => {
  const queues = new Queues(() => createFairQueue())
  let now = 0
  const requests = new ServiceRequests({
    queues,
    sessions: new Map([['u', { tenant: { uid: 'u' } }]]),
    steady: () => now,
  })
  const response = requests.forTenant('u').allocate({ service: {}, dryRun: true })
  await setImmediate()
  now = 25_000
  queues.remove('u')
  const waited = setImmediate().then(() => setTimeout(50))
  await assert.rejects(Promise.race([response, waited]), { code: 504 })
})
