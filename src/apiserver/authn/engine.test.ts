import assert from 'node:assert/strict'
import { test } from 'node:test'
import { engineAuthenticator, engineHeader, SYNCER_USER } from './engine.ts'

test('only a caller with the engine key is authenticated as the syncer', () => {
  const known = engineAuthenticator('k3y')
  const by = (authorization?: string) => known({ headers: authorization === undefined ? {} : { authorization } })
  assert.equal(by(engineHeader('k3y')), SYNCER_USER)
  for (const other of [undefined, '', 'Tenantry', 'Tenantry ', 'Tenantry k3', 'Bearer k3y', 'tenantry k3y'])
    assert.equal(by(other), undefined, String(other))
})
