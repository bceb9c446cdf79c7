/** `spec.worker` in a manager without workers. workers/own-worker.test.ts has real workers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { getShownWorker } from '../../src/manager/api/engine-name.ts'
import { at, ManagedHost } from '../support/managers.ts'

test('a manager in one process starts no cluster that asks for its own worker, and keeps an edited one running', async () => {
  await using host = await ManagedHost.start()
  await using running = await host.manager('data')
  const isServed = async (name: string) =>
    running.manager.controlPlane((await host.get(name)).metadata.uid!) !== undefined
  await host.create('new', { spec: { worker: 'dedicated' } })
  await host.create('edited')
  await host.phase('edited', 'Running')
  const body = { spec: { worker: 'dedicated' } }
  await host.client.patch(resources.virtualclusters, 'edited', { type: 'merge', body }, at)
  for (const [name, reason] of [
    ['new', 'Invalid'],
    ['edited', 'PreviousInForce'],
  ]) {
    const valid = (await host.phase(name, 'Failed')).status!.conditions!.find(({ type }) => type === 'SpecValid')!
    assert.equal(valid.reason, reason)
    assert.match(valid.message, /^spec\.worker is dedicated, but .* --processes 2/)
  }
  assert.deepEqual([await isServed('new'), await isServed('edited')], [false, true])
  assert.equal(getShownWorker(await host.get('edited')), 'shared')
})
