import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Client } from '../../client/contract.ts'
import { refreshQuotaMessage } from './quota.ts'

const REJECTION = 'exceeded quota: team, requested: cpu=500m, used: cpu=1, limited: cpu=1'

function refresh(hard: object) {
  const tenant = { get: () => Promise.resolve({ status: { hard, used: { cpu: '1500m' } } }) }
  return refreshQuotaMessage(tenant as unknown as Client, 'default', REJECTION)
}

test('refreshQuotaMessage shows the current amounts only while they still reject the request', async () => {
  assert.match(await refresh({ cpu: '1999m' }), /used: cpu=1500m, limited: cpu=1999m$/)
  assert.match(await refresh({ cpu: '2' }), /limited: cpu=1 \(the quota now has room/)
  assert.match(await refresh({}), /limited: cpu=1 \(the quota no longer has this limit/)
})
