/** With several managers on one host, each virtual cluster has exactly one owner at a time. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { JumpingClock } from '../../src/client/clock-fixture.ts'
import { resources } from '../../src/client/resources.ts'
import { LeaseHeldError } from '../../src/manager/leader-election/elector.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'

const LEASE_MS = 600_000
const clock = new JumpingClock(Date.now())
const timing = { clock, leaseSeconds: LEASE_MS / 1000 }

/** The host shares the event loop, so a leader renews its Lease between the jumps also on a busy machine. */
async function fastForward(outcome) {
  using _ = setInterval(() => clock.jump(LEASE_MS / 60), 10)
  return await outcome
}

/** Waits until a standby manager has checked the Lease again. */
async function waitForCheck({ manager }) {
  const end = clock.steady() + 1.2 * LEASE_MS
  await fastForward(eventually('a Lease duration has passed', () => clock.steady() > end))
  await manager.settled(at.namespace, 'mine')
}

let host: ManagedHost
before(async () => {
  host = await ManagedHost.start()
})
after(() => host[Symbol.asyncDispose]())

test('a second manager with different state is rejected and does not interfere', async () => {
  await using _ = await host.manager('one', timing)
  await assert.rejects(fastForward(host.manager('two', timing)), LeaseHeldError)
})

test('managers with Leases of their own share the work', async () => {
  for (const name of ['left', 'right'])
    await host.client.create(resources.namespaces, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
  const [left, right] = ['left', 'right'].map((namespace) => ({ namespace, ...timing }))
  const mine = (await host.create('mine')).metadata.uid!
  {
    await using _ = await host.manager('left', left)
    await host.phase('mine', 'Running')
  }
  await using other = await host.manager('right', right)
  // Its manager is down. No other manager has its state or takes it over without an explicit request.
  await fastForward(host.phase('mine', 'Waiting'))
  {
    await using again = await host.manager('left', left)
    await eventually(
      'the original manager serves the cluster again',
      () => again.manager.controlPlane(mine) !== undefined,
    )
    await host.phase('mine', 'Running')
    await waitForCheck(other)
    assert.equal(other.manager.controlPlane(mine), undefined)
    assert.equal((await host.get('mine')).status!.phase, 'Running')
  }
  await fastForward(host.phase('mine', 'Waiting'))
  const body = { metadata: { annotations: { 'tenantry.dev/lost-state': 'discard' } } }
  await host.client.patch(resources.virtualclusters, 'mine', { type: 'merge', body }, at)
  await eventually('the other manager owns the virtual cluster', () => other.manager.controlPlane(mine) !== undefined)
  await using back = await host.manager('left', left)
  await waitForCheck(back)
  assert.equal(back.manager.controlPlane(mine), undefined)
  await host.client.delete(resources.virtualclusters, 'mine', at)
  await eventually(
    'the virtual cluster is deleted',
    async () => (await host.client.list(resources.virtualclusters, at)).items.length === 0,
  )
})
