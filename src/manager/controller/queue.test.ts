import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as yieldToOthers, setTimeout as sleep } from 'node:timers/promises'
import { createFairQueue } from '../../client/fair-queue.ts'
import { errors } from '../../machinery/status.ts'
import { ReconcileQueue } from './queue.ts'

function startQueue(t, { count, workers = 2, metadata = {}, clock = { steady: () => 0 }, backoff, reconcile, log }) {
  const runIfHeld = (_, work) => work(t.signal)
  const queue = new ReconcileQueue({ queue: createFairQueue(backoff), clock, log, runIfHeld })
  for (let i = 0; i < count; i++) queue.add({ namespace: 'team', name: `t-${i}` })
  queue.start(workers, {
    reconciler: { reconcile },
    virtualClusters: { get: (_, name) => ({ metadata: { name, ...metadata } }) },
  })
  t.after(() => queue.close())
  return queue
}

test('ReconcileQueue lets other work run between reconciliations that need no I/O', async (t) => {
  let count = 0
  startQueue(t, { count: 1000, clock: { steady: () => count }, reconcile: async () => void count++ })
  await yieldToOthers()
  assert.ok(count > 0 && count < 50, `${count}`)
})

test('ReconcileQueue lets other work run between the workers that start at once', async (t) => {
  let count = 0
  const reconcile = () => new Promise(() => count++)
  startQueue(t, { count: 64, workers: 64, clock: { steady: () => count }, reconcile })
  await yieldToOthers()
  assert.ok(count > 0 && count <= 20, `${count}`)
})

test('ReconcileQueue reconciles a single change before the rest of a change to many clusters', async (t) => {
  const names = []
  const queue = startQueue(t, { count: 0, reconcile: async ({ metadata }) => void names.push(metadata.name) })
  for (let i = 0; i < 100; i++) queue.addInBackground({ namespace: 'team', name: `t-${i}` })
  queue.add({ namespace: 'team', name: 't-99' })
  await yieldToOthers()
  assert.deepEqual([names.indexOf('t-99'), names.length], [2, 100])
})

test('ReconcileQueue occupies a worker with a deletion only until its purge starts', async (t) => {
  const purges = []
  const reconcile = (_object, _signal, onPurge) => new Promise(() => purges.push(onPurge))
  startQueue(t, { count: 10, metadata: { deletionTimestamp: '2030-01-01T00:00:00Z' }, reconcile })
  await yieldToOthers()
  assert.equal(purges.length, 2)
  purges[0]()
  await yieldToOthers()
  assert.equal(purges.length, 3)
})

async function readWarnings(t, error, metadata) {
  const warnings = new Set()
  const log = { warn: (message) => warnings.add(message) }
  startQueue(t, { count: 1, metadata, log, reconcile: () => Promise.reject(error) })
  await yieldToOthers()
  return [...warnings]
}

test('ReconcileQueue logs a failure, unless the VirtualCluster itself is gone', async (t) => {
  const notFound = (name) => errors.notFound({ group: 'tenantry.dev', resource: 'virtualclusters' }, name)
  assert.deepEqual(await readWarnings(t, notFound('t-0')), [])
  assert.deepEqual(await readWarnings(t, notFound('source')), ['virtual cluster team/t-0 is not ready yet'])
})

test('ReconcileQueue logs a conflict, unless the VirtualCluster itself has been edited', async (t) => {
  const conflict = (resource) => errors.conflict({ group: '', resource }, 't-0', 'modified')
  assert.deepEqual(await readWarnings(t, conflict('virtualclusters')), [])
  assert.deepEqual(await readWarnings(t, conflict('services')), ['virtual cluster team/t-0 is not ready yet'])
})

test('ReconcileQueue logs a conflict on the VirtualCluster that ten retries have not resolved', async (t) => {
  let attempts = 0
  const reconcile = async () => {
    attempts++
    throw errors.conflict({ group: 'tenantry.dev', resource: 'virtualclusters' }, 't-0', 'modified')
  }
  const warnings = []
  const log = { warn: (message) => warnings.push(`${attempts}: ${message}`) }
  startQueue(t, { count: 1, backoff: { maxDelay: 1 }, log, reconcile })
  while (attempts < 12) await sleep(1)
  assert.equal(warnings[0], '11: virtual cluster team/t-0 is not ready yet')
})

test('ReconcileQueue logs the failure of a deletion as such', async (t) => {
  const warnings = await readWarnings(t, new Error('refused'), { deletionTimestamp: '2030-01-01T00:00:00Z' })
  assert.deepEqual(warnings, ['virtual cluster team/t-0 is not deleted yet'])
})
