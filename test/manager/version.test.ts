import assert from 'node:assert/strict'
import { test } from 'node:test'
import { systemClock } from '../../src/client/clock.ts'
import { createCluster } from '../../src/index.ts'
import { LeaderElector } from '../../src/manager/leader-election/elector.ts'
import { SharedLease } from '../../src/manager/replicas/shared-lease.ts'
import { listManagerVersions } from '../../src/operations/version.ts'

test('listManagerVersions follows the holder of the Lease and the newest replica', async () => {
  await using host = await createCluster({ nodes: 0 })
  const { signal } = new AbortController()
  const common = { host: host.client, clock: systemClock, log: { info() {}, warn() {}, error() {} } }
  const candidate = { namespace: 'default', data: 'a' }
  for (const version of ['1.0.0', undefined]) {
    const elector = new LeaderElector({ ...common, seconds: 600, onReturn: async () => {}, onLost() {} })
    await elector.claim({ ...candidate, version }, signal)
    assert.deepEqual(await listManagerVersions(host.client, signal), [version ?? 'unknown'])
    await elector.release()
    assert.deepEqual(await listManagerVersions(host.client, signal), [])
  }
  for (const version of ['1.1.0', '1.2.0']) {
    await new SharedLease({ ...common, id: version, durationMs: 600_000 }).join({ ...candidate, version }, signal)
    assert.deepEqual(await listManagerVersions(host.client, signal), [version])
  }
  assert.deepEqual(await listManagerVersions(host.client, signal, Date.now() + 3_600_000), [])
})
