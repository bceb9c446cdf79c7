/** What managers have stored on the host. Never adapt these values to a change. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resources } from '../../src/client/resources.ts'
import { isImporting } from '../../src/manager/api/import.ts'
import { describeQuarantine } from '../../src/manager/quarantine/condition.ts'
import { at, ManagedHost } from '../support/managers.ts'

const STRIKES = {
  a: { time: '2026-03-10T03:00:00Z', cause: 'Crash', work: 'Reconcile' },
  b: { time: '2026-03-10T04:00:00Z', cause: 'Stall', work: 'Reconcile' },
  c: { time: '2026-03-10T05:00:00Z', cause: 'OutOfMemory', work: 'Reconcile' },
}

test('stored strikes of a reconciliation pass the CRD and keep their cluster stopped', async () => {
  await using host = await ManagedHost.start()
  await host.create('a')
  const body = { status: { phase: 'Waiting', quarantine: { strikes: STRIKES } } }
  await host.client.patch(resources.virtualclusters, 'a', { type: 'merge', body }, { ...at, subresource: 'status' })
  assert.match(describeQuarantine(await host.get('a'))!.join(), /^Quarantined,True,Stopped,.*reconciliation exhausted/)
})

test('the stored status of an incomplete import passes the CRD, and keeps its hold', async () => {
  await using host = await ManagedHost.start()
  await host.create('a', { metadata: { annotations: { 'tenantry.dev/importing-from': 'a' } } })
  const conditions = ['Initialized', 'KubeconfigsWritten'].map((type) => ({
    type,
    status: 'False',
    reason: 'Importing',
    message: '',
    lastTransitionTime: '2026-03-10T03:00:00Z',
  }))
  const body = { status: { phase: 'Running', localEndpoint: 'https://127.0.0.1:20001', conditions } }
  await host.client.patch(resources.virtualclusters, 'a', { type: 'merge', body }, { ...at, subresource: 'status' })
  const stored = await host.get('a')
  assert.partialDeepStrictEqual(stored.status, body.status)
  assert.ok(isImporting(stored))
})
