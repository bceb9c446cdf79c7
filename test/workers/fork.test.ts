import assert from 'node:assert/strict'
import { mkdirSync, renameSync } from 'node:fs'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { STATE_ANNOTATION } from '../../src/manager/api/virtual-cluster.ts'
import { eventually } from '../support/eventually.ts'
import { at } from '../support/managers.ts'
import { end } from '../support/tenantry.ts'
import { findNameInWorker, SupervisedManager } from '../support/workers.ts'

const where = { namespace: 'default' }

test('a fork waits for a restore of its source in another worker, and starts after it', async () => {
  await using manager = await SupervisedManager.start()
  const { host, cli } = manager
  const [from, to] = [findNameInWorker(0, 'source'), findNameInWorker(1, 'fork')]
  const source = await manager.create(from)
  await source.create(resources.configmaps, { metadata: { name: 'saved' } }, where)
  const saved = await cli.run(`backup ${from} -n ${at.namespace} -o ${host.path('backup')} --timeout 600`)
  assert.equal(saved.code, 0, saved.stderr)
  await source.delete(resources.configmaps, 'saved', where)

  // An upload that was committed before an exit. No restore runs in a quarantine.
  const setQuarantine = (quarantine) => {
    const patch = { type: 'merge', body: { status: { quarantine } } } as const
    return host.client.patch(resources.virtualclusters, from, patch, { ...at, subresource: 'status' })
  }
  await end(manager.child, 'SIGTERM')
  const strike = { time: new Date().toISOString(), cause: 'Crash', work: 'Reconcile' }
  const { metadata } = await setQuarantine({ strikes: { a: strike, b: strike, c: strike } })
  mkdirSync(host.path('data/incoming'), { recursive: true })
  renameSync(host.path('backup'), host.path(`data/incoming/${metadata.annotations[STATE_ANNOTATION]}.same`))
  await manager.restart()
  await host.create(to, { spec: { from: { name: from } } })
  await eventually('the fork waits', async () =>
    (await host.get(to)).status?.conditions?.some(({ reason }) => reason === 'WaitingForSource'),
  )

  await setQuarantine(null)
  await (await manager.connect(to)).get(resources.configmaps, 'saved', where)
})
