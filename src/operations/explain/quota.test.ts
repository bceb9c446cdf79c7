import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '../../client/contract.ts'
import { refreshQuotaMessage } from './quota.ts'

const REJECTION = 'exceeded quota: team, requested: cpu=500m, used: cpu=1, limited: cpu=1'

function refresh(hard: object) {
  const tenant = { get: () => Promise.resolve({ metadata: {}, status: { hard, used: { cpu: '1500m' } } }) }
  return refreshQuotaMessage(tenant as unknown as Client, 'default', REJECTION)
}

test('refreshQuotaMessage shows the current amounts only while they still reject the request', async () => {
  assert.match(await refresh({ cpu: '1999m' }), /used: cpu=1500m, limited: cpu=1999m$/)
  assert.match(await refresh({ cpu: '2' }), /limited: cpu=1 \(the quota now has room/)
  assert.match(await refresh({}), /limited: cpu=1 \(the quota no longer has this limit/)
})

test('refreshQuotaMessage names spec.isolation.quota while it is full, whichever quota has rejected the request', async () => {
  const own = { metadata: {}, status: { hard: { cpu: '9' }, used: { cpu: '1' } } }
  const view = {
    metadata: { annotations: { 'tenantry.dev/view': 'host' } },
    status: { hard: { cpu: '3' }, used: { cpu: '3' } },
  }
  const tenant = { get: async (_resource, name) => (name === 'team' ? own : view) }
  for (const name of ['team', 'tenantry'])
    assert.match(
      await refreshQuotaMessage(tenant, 'default', REJECTION.replace('team', name)),
      /^exceeded quota: tenantry, requested: cpu=500m, used: cpu=3, limited: cpu=3 .*raise spec\.isolation\.quota/,
    )
})
