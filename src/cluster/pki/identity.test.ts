import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { isSignedBy, parseToken } from '../../apiserver/authn/jwt.ts'
import { subjectOf } from '../../machinery/pki/certificate.ts'
import { memoryStore } from '../../store/memory.ts'
import { checkKubeconfigToken, issueAdminToken } from '../authentication/kubeconfig-tokens.ts'
import {
  checkIdentity,
  createClientCertificates,
  isRevoked,
  loadIssuerKey,
  readIdentity,
  rotateAdmin,
  withNames,
  writeIdentity,
} from './identity.ts'

const YEAR = 365 * 24 * 3_600_000

test('certificates are renewed years before they expire, and the previous ones stay valid', async () => {
  const range = await memoryStore().open('a')
  const began = Date.UTC(2030, 0)
  const at = (years: number) => readIdentity(range, { name: 'a', addresses: ['127.0.0.1'], now: began + years * YEAR })
  const first = at(0)
  await writeIdentity(range, first.identity)
  assert.deepEqual(at(7), { identity: first.identity, changed: false })
  const { identity, changed } = at(8.5)
  assert.equal(changed, true)
  const old = first.identity
  const [before, own] = [
    createClientCertificates(old, () => began),
    createClientCertificates(identity, () => began + 8.5 * YEAR),
  ]
  const parse = ({ certificate }: { readonly certificate: string }) => new X509Certificate(certificate)
  for (const [authority, leaves] of [
    [
      [old.ca, identity.ca],
      [old.admin, identity.admin, old.server, identity.server, before.kubelets, own.kubelets],
    ],
    [
      [old.frontProxy.ca, identity.frontProxy.ca],
      [before.frontProxy, own.frontProxy],
    ],
  ] as const)
    for (const ca of authority.map(parse))
      for (const leaf of leaves.map(parse)) assert.ok(leaf.checkIssued(ca) && leaf.verify(ca.publicKey))
  for (const one of [
    identity.ca,
    identity.server,
    identity.admin,
    identity.frontProxy.ca,
    own.frontProxy,
    own.kubelets,
  ])
    assert.ok(parse(one).validToDate.getTime() > began + 18 * YEAR)
  assert.equal(identity.serviceAccountKey, old.serviceAccountKey)
  await writeIdentity(range, identity)
  assert.equal(at(9).changed, false)
})

test('readIdentity repairs each certificate that a clock far ahead has issued, and earlier tokens stay valid', async () => {
  const now = Date.UTC(2030, 0)
  const options = { name: 'a', addresses: ['127.0.0.1'], now }
  const ahead = { ...options, now: now + 8.5 * YEAR }
  const range = await memoryStore().open('a')
  const { identity: first } = readIdentity(range, options)
  await writeIdentity(range, first)
  const rotated = rotateAdmin(first, '1', ahead.now)
  for (const [damaged, { admin }] of [
    [readIdentity(range, ahead).identity, first],
    [withNames(first, { ...ahead, addresses: ['a.example'] }), first],
    [{ ...first, frontProxy: readIdentity(range, ahead).identity.frontProxy }, first],
    [rotated, rotated],
  ]) {
    await writeIdentity(range, damaged)
    const { identity, changed } = readIdentity(range, options)
    assert.equal(changed, true)
    checkIdentity(identity)
    for (const { certificate } of [identity.ca, identity.server, identity.admin, identity.frontProxy.ca])
      assert.ok(new X509Certificate(certificate).validFromDate.getTime() < now)
    assert.ok(checkKubeconfigToken(issueAdminToken(admin.key), { identity, grants: [] }, now).user)
    await writeIdentity(range, identity)
    assert.equal(readIdentity(range, options).changed, false)
  }
})

test('a stored issuer key survives a renewal and verifies its earlier tokens', async () => {
  const stored = JSON.parse(readFileSync(new URL('testdata/with-issuer-key.json', import.meta.url), 'utf8'))
  checkIdentity(stored.identity)
  assert.throws(() => checkIdentity({ ...stored.identity, issuerKey: 'damaged' }))
  const range = await memoryStore().open('a')
  await writeIdentity(range, stored.identity)
  const { identity, changed } = readIdentity(range, { name: 'a', addresses: [], now: Date.UTC(2039, 0) })
  assert.equal(changed, true)
  const [key, token] = [loadIssuerKey(identity.issuerKey!), parseToken(stored.token)!]
  assert.equal(token.keyId, key.id)
  assert.equal(isSignedBy(token, [key]), true)
  assert.equal(isSignedBy({ ...token, algorithm: 'ES256' }, [key]), false)
})

test('a stored rotation survives a renewal, and a version that returns does not revive its certificate', async () => {
  const stored = JSON.parse(readFileSync(new URL('testdata/rotated.json', import.meta.url), 'utf8'))
  checkIdentity(stored.identity)
  const range = await memoryStore().open('a')
  await writeIdentity(range, stored.identity)
  const now = Date.UTC(2039, 0)
  const { identity } = readIdentity(range, { name: 'a', addresses: [], now })
  const certificates = [stored.revoked, stored.identity.admin.certificate, identity.admin.certificate]
  const listRevoked = (by) =>
    certificates.map((pem) => isRevoked(by, subjectOf(new X509Certificate(pem).raw).organizations))
  assert.equal(new Set(certificates).size, 3)
  assert.deepEqual(listRevoked(identity), [true, false, false])
  for (const version of ['1', undefined]) assert.equal(rotateAdmin(identity, version, now), identity)
  assert.deepEqual(listRevoked(rotateAdmin(rotateAdmin(identity, '2', now), '1', now)), [true, true, true])
})

test('a stored admin token outlives a renewal, but neither its certificate nor a rotation', () => {
  const { identity, token } = JSON.parse(readFileSync(new URL('testdata/renewed.json', import.meta.url), 'utf8'))
  checkIdentity(identity)
  const check = (by, year: number) =>
    checkKubeconfigToken(token, { identity: by, grants: [] }, Date.UTC(year, 0)).user?.name
  assert.equal(check(identity, 2039), 'kubernetes-admin')
  assert.equal(check(identity, 2041), undefined)
  assert.equal(check(rotateAdmin(identity, '1', Date.UTC(2039, 0)), 2039), undefined)
})
