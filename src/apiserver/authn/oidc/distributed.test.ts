import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DistributedClaim } from './distributed.ts'

const claims = (rest: object) => ({ sub: 'x', ...rest })

function claim(response: { status: number; body: string }, calls: unknown[] = []) {
  return new DistributedClaim({
    claim: 'groups',
    audiences: ['one'],
    dialer: {
      call: (options) => {
        calls.push([options.destination, options.query, options.headers])
        return Promise.resolve({ status: response.status, headers: {}, body: Buffer.from(response.body) })
      },
    },
    now: () => 0,
    steady: () => 0,
  })
}

test('claims in the token are used without a call', () => {
  const calls: unknown[] = []
  const distributed = claim({ status: 200, body: '' }, calls)
  for (const each of [
    claims({}),
    claims({ groups: [], _claim_names: { groups: 'a' } }),
    claims({ _claim_names: { other: 'a' }, _claim_sources: {} }),
    claims({ _claim_names: { groups: 'a' }, _claim_sources: { a: { JWT: 'x' } } }),
  ])
    assert.equal(distributed.expand(each), each)
  assert.deepEqual(calls, [])
})

test('malformed distributed claims are rejected with upstream’s messages', () => {
  const distributed = claim({ status: 200, body: '' })
  const expand = (names: unknown, sources?: unknown) => () =>
    distributed.expand(claims({ _claim_names: names, ...(sources !== undefined && { _claim_sources: sources }) }))
  assert.throws(expand(['groups']), /^Error: oidc: error parsing distributed claim names: /)
  assert.throws(expand({ groups: 1 }), /^Error: oidc: error parsing distributed claim names: /)
  assert.throws(expand({ groups: 'a' }), { message: 'oidc: no claim sources' })
  assert.throws(expand({ groups: 'a' }, 'x'), /^Error: oidc: could not parse claim sources: /)
  assert.throws(expand({ groups: 'a' }, { a: { endpoint: 1 } }), /^Error: oidc: could not parse claim sources: /)
  assert.throws(expand({ groups: 'toString' }, {}), {
    message: 'id token _claim_names contained a source toString missing in _claims_sources',
  })
})

test('a claim endpoint is called with its access token and must return a JWT', async () => {
  const calls: unknown[] = []
  const at = (distributed: DistributedClaim, endpoint: string) => async () =>
    distributed.expand(
      claims({ _claim_names: { groups: 'a' }, _claim_sources: { a: { endpoint, access_token: 'open\r\nX: y' } } }),
    )
  await assert.rejects(at(claim({ status: 200, body: 'text' }, calls), 'https://h/p?q=1'), {
    message: 'getting untrusted issuer from endpoint https://h/p?q=1 failed for claim "groups": malformed token',
  })
  assert.deepEqual(calls, [[{ url: 'https://h/p?q=1' }, 'q=1', { authorization: 'Bearer openX: y' }]])
  await assert.rejects(at(claim({ status: 404, body: '' }), 'https://h/'), {
    message: 'while getting distributed claim "groups": error while getting distributed claim JWT: 404',
  })
  await assert.rejects(at(claim({ status: 200, body: '' }), 'nowhere'), /unsupported protocol scheme/)
})
