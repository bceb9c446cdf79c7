import assert from 'node:assert/strict'
import { test } from 'node:test'
import { HostNameClaims } from './host-name-claims.ts'

function createClaims() {
  const clock = { now: 0 }
  const claims = new HostNameClaims(() => clock.now)
  const claim = (worker: string, tenant: string, ...names: string[]) =>
    claims.claim(worker, { tenant, patterns: names.map((name) => ({ name, deep: false })) })
  return { clock, claim }
}

test('HostNameClaims denies an overlapping name to the tenants of other workers, until the claim expires', () => {
  const { clock, claim } = createClaims()
  assert.equal(claim('0', 'a', 'shop.a.example'), undefined)
  assert.equal(claim('1', 'b', 'free.b.example', '*.a.example'), '*.a.example')
  // The denied claim has taken none of its names, and a wildcard of an Ingress covers one label.
  assert.equal(claim('2', 'c', 'free.b.example', '*.example'), undefined)
  assert.equal(claim('0', 'd', 'shop.a.example'), undefined)
  clock.now = 10_000
  assert.equal(claim('1', 'b', 'shop.a.example'), undefined)
})

test("HostNameClaims bounds the claims of one tenant, and keeps the others'", () => {
  const { claim } = createClaims()
  claim('0', 'quiet', 'quiet.example')
  for (let i = 0; i < 300; i++) claim('0', 'busy', `${i}.example`)
  assert.deepEqual(
    ['0.example', '299.example', 'quiet.example'].map((name) => claim('1', 'other', name)),
    [undefined, '299.example', 'quiet.example'],
  )
})
