import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveAuthenticationAndAudit } from './authentication-audit.ts'
import { resolveIssuer } from './issuer.ts'

const resolve = (serviceAccountIssuer?: string) =>
  resolveIssuer({ metadata: { namespace: 'teams', name: 'a' }, spec: { serviceAccountIssuer } })

test('resolveIssuer replaces the variables and keeps the rest of the text', () => {
  assert.equal(resolve('https://{name}.example/{namespace}/'), 'https://a.example/teams/')
  assert.equal(resolve('https://oidc.example'), 'https://oidc.example')
  assert.equal(resolve(), undefined)
  assert.equal(resolve('https://kubernetes.default.svc.cluster.local'), undefined)
})

test('resolveIssuer rejects a URL that verifiers would reject or spell differently', () => {
  const paths = ['/{uid}', '/a/../b', '/a?b', '/a#b', ':443', '/a b'].map((end) => `https://oidc.example${end}`)
  for (const url of ['http://oidc.example', 'oidc', 'https://OIDC.example', 'https://me@oidc.example', ...paths])
    assert.throws(() => resolve(url), /spec\.serviceAccountIssuer is invalid: it/, url)
})

test("spec.authentication cannot trust the cluster's own issuer", () => {
  const url = 'https://oidc.example'
  const jwt = [{ issuer: { url, audiences: ['a'] }, claimMappings: { username: { claim: 'sub', prefix: '' } } }]
  assert.ok(resolveAuthenticationAndAudit({ authentication: { jwt } }, undefined, undefined).authentication)
  assert.throws(() => resolveAuthenticationAndAudit({ authentication: { jwt } }, undefined, url), /issuer\.url/)
})
