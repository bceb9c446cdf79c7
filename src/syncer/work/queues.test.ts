import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JumpingClock } from '../../client/clock-fixture.ts'
import { createFairQueue } from '../../client/fair-queue.ts'
import { tenantView } from '../fixture.ts'
import { Queues, SessionEndedError } from './queues.ts'
import type { Session } from '../tenant/session.ts'
import { PendingPodLimit } from '../throttle/pending-pods.ts'
import { releasePendingSlot } from '../lifecycle/pod/pending-slots.ts'

const { tenant } = tenantView()

function session(limit = 1): Session {
  const session: Pick<Session, 'tenant' | 'pendingPods'> = { tenant, pendingPods: new PendingPodLimit(limit) }
  return session as Session
}

test('Queues holds a key once per direction, however often it is added', () => {
  const queues = new Queues(() => createFairQueue())
  const one = session()
  queues.addObject('down', one, 'Pod', 'n', 'p')
  queues.addObject('down', one, 'Pod', 'n', 'p')
  queues.addObject('up', one, 'Pod', 'n', 'p')
  queues.addObject('down', one, 'Secret', 'n', 'p')
  queues.addToken(one, { namespace: 'n', account: 'a', audience: undefined })
  queues.addToken(one, { namespace: 'n', account: 'a', audience: undefined })
  queues.addNode(one, 'p')
  assert.deepEqual([queues.of('down').length(), queues.of('up').length(), queues.of('events').length()], [3, 2, 0])
  queues.remove(tenant.uid)
  assert.deepEqual([queues.of('down').length(), queues.of('up').length()], [0, 0])
  queues.close()
})

test("Queues serves a pod's own token before the tenant's waiting pods", async () => {
  const queues = new Queues(() => createFairQueue())
  const one = session()
  queues.addObject('down', one, 'Pod', 'n', 'waiting')
  queues.addToken(one, { namespace: 'n', account: 'a', audience: undefined, pod: { name: 'bound', uid: 'u' } })
  assert.equal((await queues.of('down').take())!.item.what, 'token')
  queues.close()
})

test('Queues uses the same key for delayed and immediate work', async () => {
  const queues = new Queues(() => createFairQueue())
  const one = session()
  queues.addEdited(one, 'ConfigMap', 'n', 'c')
  queues.addObject('down', one, 'ConfigMap', 'n', 'c')
  queues.addNodeAfter(one, 'a', 60_000)
  queues.addNode(one, 'a')
  const [down, up] = [await queues.of('down').take(), await queues.of('up').take()]
  assert.deepEqual([down?.key, up?.key], ['ConfigMap/n/c', 'Node/a'])
  assert.deepEqual([queues.of('down').length(), queues.of('up').length()], [0, 0])
  queues.close()
})

test('releasePendingSlot queues the next parked pod of the tenant', async () => {
  const queues = new Queues(() => createFairQueue())
  const one = session()
  one.pendingPods.enter('n/first')
  one.pendingPods.enter('n/second')
  releasePendingSlot(queues, one, 'n/nobody')
  assert.equal(queues.of('down').length(), 0)
  releasePendingSlot(queues, one, 'n/first')
  const taken = await queues.of('down').take()
  assert.deepEqual([taken?.flow, taken?.key], [tenant.uid, 'Pod/n/second'])
  queues.close()
})

test('Queues batches the host changes and Events of a tenant in a burst, and of no other tenant', (t) => {
  const clock = new JumpingClock(0)
  const queues = new Queues(
    () => createFairQueue({ clock }),
    undefined,
    () => 1000,
  )
  t.after(() => queues.close())
  const busy = session(4)
  const quiet = Object.assign(session(), { tenant: { ...tenant, uid: 'quiet' } })
  for (let i = 0; i < 8; i++) {
    busy.pendingPods.enter(`n/pending-${i}`)
    queues.addObject('down', busy, 'Pod', 'n', `queued-${i}`)
  }
  // Delayed work, such as retries, is no backlog.
  for (let i = 0; i < 20; i++) queues.addEdited(quiet, 'Pod', 'n', `edited-${i}`)
  const event = { metadata: { namespace: 'n', name: 'e' } }
  for (const one of [busy, quiet, busy]) {
    queues.addHostChange(one, 'Pod', 'n', 'p')
    queues.addEvent(one, 'Pod', event, event)
  }
  const countDue = (uid: string) => [queues.of('up').countDue(uid), queues.of('events').countDue(uid)]
  assert.deepEqual(countDue('quiet'), [1, 1])
  assert.deepEqual(countDue(tenant.uid), [0, 0])
  clock.jump(252)
  assert.deepEqual(countDue(tenant.uid), [1, 1])
})

test('Queues lengthens the batches of a long burst, and starts the next burst with short ones', (t) => {
  let now = 0
  const queues = new Queues(
    () => createFairQueue(),
    undefined,
    () => now,
  )
  t.after(() => queues.close())
  const addAfter = t.mock.method(queues.of('events'), 'addAfter')
  const event = { metadata: { namespace: 'n', name: 'e' } }
  const busy = session(16)
  for (let i = 0; i < 16; i++) busy.pendingPods.enter(`n/pending-${i}`)
  const getDelayAt = (time: number): number => {
    now = time
    queues.addEvent(busy, 'Pod', event, event)
    return addAfter.mock.calls.at(-1)!.arguments[3]
  }
  assert.deepEqual([10_000, 13_100, 14_000, 14_300].map(getDelayAt), [250, 150, 1000, 700])
  busy.pendingPods.leave('n/pending-0')
  assert.equal(getDelayAt(15_000), 0)
  busy.pendingPods.enter('n/pending-0')
  assert.equal(getDelayAt(16_000), 250)
})

test('Queues keeps the work of a new session when the stopped one adds the same key', async () => {
  const queues = new Queues(() => createFairQueue())
  const [stopped, current] = [Object.assign(session(), { stopped: true }), session()]
  queues.addObject('down', current, 'Pod', 'n', 'p')
  queues.addObject('down', stopped, 'Pod', 'n', 'p')
  queues.addEdited(stopped, 'Pod', 'n', 'p')
  assert.equal((await queues.of('down').take()).item.session, current)
  queues.close()
})

test('Queues rejects the waiting requests when it closes', async () => {
  const queues = new Queues(() => createFairQueue())
  const response = queues.runRequest(session(), async () => {})
  queues.close()
  await assert.rejects(Promise.race([response, Promise.resolve()]), SessionEndedError)
})
