import assert from 'node:assert/strict'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { beforeEach, describe, test } from 'node:test'
import { createCa, issueCertificate } from '../../machinery/pki/certificate.ts'
import { derOf } from '../../machinery/pki/pem.ts'
import type { ObjectMeta } from '../../machinery/object.ts'
import { authenticator, type Credentials } from './authenticator.ts'
import type { UserInfo } from '../contract.ts'
import type { BoundPod } from './bound.ts'
import { tokenKey } from './jwt.ts'
import { ServiceAccountTokens } from './tokens.ts'

const key = tokenKey(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey)
const HOUR = 3_600_000
let now = Date.UTC(2026, 0, 1)
const clock = { now: () => now, steady: () => now }
const accounts = new Map<string, ObjectMeta>()
const pods = new Map<string, BoundPod>()
const secrets = new Map<string, ObjectMeta>()
const nodes = new Map<string, ObjectMeta>()

function tokensOf(issuer: string, key_ = key): ServiceAccountTokens {
  return new ServiceAccountTokens({
    issuer,
    keys: [key_],
    now: () => now,
    objects: {
      serviceAccount: (namespace, name) => accounts.get(`${namespace}/${name}`),
      pod: (namespace, name) => pods.get(`${namespace}/${name}`),
      secret: (namespace, name) => secrets.get(`${namespace}/${name}`),
      node: (name) => nodes.get(name),
    },
  })
}

const tokens = tokensOf('https://a')
/** Certificates and service account tokens are authenticated synchronously. */
const authenticate = (request: Partial<Credentials>): UserInfo | undefined => {
  const user = authenticator({ tokens, clock })({
    path: '/',
    headers: {},
    clientCertificate: undefined,
    ...request,
  })
  assert.ok(!(user instanceof Promise))
  return user
}
const account = { namespace: 'web', name: 'app', uid: 'u1' }
const issue = (more: object = {}, from = tokens): string =>
  from.issue({ audiences: ['https://a'], account, lifetime: 3600, id: 'j1', ...more })
const authenticateToken = (token: string) =>
  authenticate({ headers: { authorization: `Bearer ${token}` }, clientCertificate: undefined })

beforeEach(() => {
  now = Date.UTC(2026, 0, 1)
  for (const map of [accounts, pods, secrets, nodes]) map.clear()
  accounts.set('web/app', { name: 'app', namespace: 'web', uid: 'u1' })
})

describe('tokens', () => {
  test('authenticate their service account', () => {
    assert.deepEqual(authenticateToken(issue()), {
      name: 'system:serviceaccount:web:app',
      uid: 'u1',
      groups: ['system:serviceaccounts', 'system:serviceaccounts:web', 'system:authenticated'],
      extra: { 'authentication.kubernetes.io/credential-id': ['JTI=j1'] },
    })
  })

  test('of a pod name it and its node', () => {
    pods.set('web/p', { metadata: { name: 'p', uid: 'p1' }, serviceAccountName: 'app', nodeName: 'n' })
    const user = authenticateToken(issue({ pod: { name: 'p', uid: 'p1' }, node: { name: 'n', uid: 'n1' } }))
    assert.deepEqual(user?.extra, {
      'authentication.kubernetes.io/credential-id': ['JTI=j1'],
      'authentication.kubernetes.io/node-name': ['n'],
      'authentication.kubernetes.io/node-uid': ['n1'],
      'authentication.kubernetes.io/pod-name': ['p'],
      'authentication.kubernetes.io/pod-uid': ['p1'],
    })
  })

  test('end', () => {
    const token = issue()
    assert.ok(authenticateToken(token))
    now += HOUR + 59_000
    assert.ok(authenticateToken(token), 'clocks may differ by a minute')
    now += 2000
    assert.equal(authenticateToken(token), undefined)
    now -= 2 * HOUR
    assert.equal(authenticateToken(token), undefined, 'not valid yet')
  })

  test('become invalid when their bound object is deleted', () => {
    const cases: [string, object, () => void, () => void][] = [
      ['account', {}, () => {}, () => accounts.delete('web/app')],
      ['account again', {}, () => {}, () => accounts.set('web/app', { name: 'app', uid: 'u2' })],
      [
        'pod',
        { pod: { name: 'p', uid: 'p1' } },
        () => pods.set('web/p', { metadata: { uid: 'p1' }, serviceAccountName: 'app', nodeName: '' }),
        () => pods.set('web/p', { metadata: { uid: 'p2' }, serviceAccountName: 'app', nodeName: '' }),
      ],
      [
        'pod that is going',
        { pod: { name: 'p', uid: 'p1' } },
        () => pods.set('web/p', { metadata: { uid: 'p1' }, serviceAccountName: 'app', nodeName: '' }),
        () =>
          pods.set('web/p', {
            metadata: { uid: 'p1', deletionTimestamp: new Date(now - 61_000).toISOString() },
            serviceAccountName: 'app',
            nodeName: '',
          }),
      ],
      [
        'secret',
        { secret: { name: 's', uid: 's1' } },
        () => secrets.set('web/s', { uid: 's1' }),
        () => secrets.clear(),
      ],
      ['node', { node: { name: 'n', uid: 'n1' } }, () => nodes.set('n', { uid: 'n1' }), () => nodes.clear()],
    ]
    for (const [what, bound, before, after] of cases) {
      accounts.set('web/app', { name: 'app', namespace: 'web', uid: 'u1' })
      before()
      const token = issue({ ...bound, id: randomUUID() })
      assert.ok(authenticateToken(token), what)
      after()
      assert.equal(authenticateToken(token), undefined, what)
    }
  })

  test('of another cluster, key or audience are rejected', () => {
    assert.equal(authenticateToken(issue({}, tokensOf('https://b'))), undefined)
    const stranger = tokenKey(generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey)
    assert.equal(authenticateToken(issue({}, tokensOf('https://a', stranger))), undefined)
    assert.equal(authenticateToken(issue({ audiences: ['vault'] })), undefined)
    assert.equal(authenticateToken('abc'), undefined)
    assert.deepEqual(tokens.check(issue({ audiences: ['vault'] })), {
      problem: 'token audiences ["vault"] is invalid for the target audiences ["https://a"]',
    })
  })
})

describe('certificates', () => {
  const ca = createCa({ commonName: 'ca', now })
  const der = (leaf: object): Buffer =>
    derOf(issueCertificate(ca, { commonName: 'eve', usage: 'client', now, days: 1, ...leaf }).certificate)
  // All requests of a connection share one certificate buffer.
  const known = authenticator({ tokens, clock })
  const show = (clientCertificate: Buffer, headers = {}) =>
    known({ path: '/', headers, clientCertificate }) as UserInfo | undefined

  test('name a user and groups', () => {
    const user = show(der({ organizations: ['system:masters', 'ops'] }))
    assert.deepEqual([user?.name, user?.groups], ['eve', ['system:masters', 'ops', 'system:authenticated']])
    assert.match(user!.extra!['authentication.kubernetes.io/credential-id']![0]!, /^X509SHA256=[0-9a-f]{64}$/)
  })

  test('name the UID in their subject', () => {
    // Issued by OpenSSL for CN=eve and 1.3.6.1.4.1.57683.2=u1.
    const certificate =
      'MIH+MIGxAhR13YWrvbf7ORniUXZrHVXi3D3HizAFBgMrZXAwITEMMAoGA1UEAwwDZXZlMREwDwYJKwYBBAGDwlMCDAJ1MTAgFw0y' +
      'NjEyMjgwNDE4MjBaGA8yMTI2MTIwNDA0MTgyMFowITEMMAoGA1UEAwwDZXZlMREwDwYJKwYBBAGDwlMCDAJ1MTAqMAUGAytlcAMh' +
      'AA5rMPVdqgliwTpnYJyQnkwwsAhPnf49C/UbjNhxxyKUMAUGAytlcANBABG3l0apFTflJ3e0nwFmWJipIyQTsisALyLB6pVyS0ER' +
      '2LSt1fr17BX9gMwRwjm5UClT9c2KQKN5fyHJuysgYwE='
    now = Date.UTC(2030, 0, 1)
    assert.equal(show(Buffer.from(certificate, 'base64'))?.uid, 'u1')
  })

  test('cannot smuggle a group in a name', () => {
    const user = show(der({ commonName: 'eve\nO=system:masters,O=system:masters/O=system:masters' }))
    assert.deepEqual(user?.groups, ['system:authenticated'])
  })

  test('also expire on a long-lived connection', () => {
    const certificate = der({})
    assert.ok(show(certificate))
    now += 25 * HOUR
    assert.equal(show(certificate), undefined)
  })

  test('that are invalid are not anonymous, but an accompanying token is accepted', () => {
    const wrong = { clientCertificate: undefined, certificateError: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' }
    assert.equal(authenticate({ headers: {}, ...wrong }), undefined)
    assert.ok(authenticate({ headers: { authorization: `Bearer ${issue()}` }, ...wrong }))
  })
})

test('a token in a WebSocket subprotocol is accepted, also after an invalid header token', () => {
  const protocols = (token: string) =>
    `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}, v5.channel.k8s.io`
  const show = (token: string, more: object = {}) =>
    authenticate({ headers: { upgrade: 'websocket', 'sec-websocket-protocol': protocols(token), ...more } })
  const name = 'system:serviceaccount:web:app'
  assert.equal(show(issue())?.name, name)
  assert.equal(show(issue(), { authorization: 'Bearer wrong' })?.name, name)
  assert.equal(show('wrong'), undefined)
  assert.equal(show(issue(), { upgrade: 'SPDY/3.1' })?.name, 'system:anonymous')
})

test('a request without credentials is anonymous, if that is allowed', () => {
  const noCredentials = { headers: {}, clientCertificate: undefined }
  assert.deepEqual(authenticate(noCredentials), { name: 'system:anonymous', groups: ['system:unauthenticated'] })
  assert.equal(
    authenticator({ tokens, clock, mayBeAnonymous: (path) => path !== '/' })({ path: '/', ...noCredentials }),
    undefined,
  )
})

test('token rejections are reported at most once a second', async () => {
  const reasons: string[] = []
  const problem = 'oidc: verify token: token is expired'
  const check = async (token: string) => ({ problem: token === 'foreign' ? '' : `${problem}${' '.repeat(1000)}` })
  const decide = authenticator({ tokens: { check }, onRejected: (reason) => reasons.push(reason), clock })
  const show = async (token: string) =>
    decide({ path: '/', headers: { authorization: `Bearer ${token}` }, clientCertificate: undefined })
  for (const token of ['foreign', 'old', 'old']) assert.equal(await show(token), undefined)
  assert.deepEqual(reasons, [problem.padEnd(500)])
  now += 1000
  await show('old')
  assert.equal(reasons.length, 2)
})
