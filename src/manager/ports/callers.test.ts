import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkAuthentication } from '../../apiserver/authn/oidc/config.ts'
import { classifyCaller, describeRequest } from './callers.ts'

const URL = 'https://issuer.example'
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url')

function classify(username, claims) {
  const authentication = checkAuthentication({
    jwt: [{ issuer: { url: URL, audiences: ['a'] }, claimMappings: { username } }],
  })
  const headers = { authorization: `Bearer ${encode({ alg: 'PS256' })}.${encode({ iss: URL, ...claims })}.c2ln` }
  return classifyCaller({ headers }, { authentication, grants: [] }, 5000)
}

test('classifyCaller maps the claims of an OIDC token to an unverified name', () => {
  const byClaim = { claim: 'sub', prefix: 'ci:' }
  for (const username of [byClaim, { expression: "'ci:' + claims.sub" }]) {
    assert.deepEqual(classify(username, { sub: 'monitor' }), { name: 'ci:monitor', isVerified: false })
    assert.deepEqual(classify(username, {}), { name: undefined, isVerified: false })
  }
  assert.equal(classify(byClaim, { sub: 'monitor', exp: 4 }), 'unknown')
  assert.equal(classify(byClaim, { sub: 'monitor', iss: 'https://other.example' }), 'unknown')
})

test('describeRequest leaves out an unverified name, and bounds the text of the tenant', () => {
  assert.equal(
    describeRequest({ name: 'boss', isVerified: false }, `a"\n${'b'.repeat(500)}`),
    `an API request of an OIDC user with the user agent "a\\"?${'b'.repeat(125)}"`,
  )
})
