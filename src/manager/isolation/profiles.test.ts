import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkDefaults, IsolationError, wallsOf } from './profiles.ts'

const owner = { namespace: 'tenants', name: 'team-a' }

test('who says nothing shares nodes, and keeps to the baseline', () => {
  assert.deepEqual(wallsOf(undefined, owner), { podSecurity: 'baseline' })
  assert.deepEqual(wallsOf({ podSecurity: 'restricted' }, owner), { podSecurity: 'restricted' })
  assert.deepEqual(wallsOf({}, owner, { profile: 'trusted' }), { podSecurity: 'privileged' })
})

test('a sandbox has a name', () => {
  const networkPolicy = { enabled: true }
  const walls = { podSecurity: 'baseline', runtimeClass: 'gvisor', runtimeClasses: ['gvisor'], networkPolicy }
  assert.deepEqual(wallsOf({ profile: 'sandboxed' }, owner, { sandbox: 'gvisor' }), walls)
  assert.deepEqual(wallsOf({ profile: 'sandboxed', runtimeClass: 'gvisor' }, owner), walls)
  assert.throws(() => wallsOf({ profile: 'sandboxed' }, owner), IsolationError)
})

test('nodes lead pods to Services where a program on them does', () => {
  const walls = { podSecurity: 'baseline', services: 'node', gate: 'tenantry:1' }
  assert.deepEqual(wallsOf({ services: 'node' }, owner, { gate: 'tenantry:1' }), walls)
  assert.deepEqual(wallsOf({ services: 'host' }, owner, { gate: 'tenantry:1' }).gate, undefined)
  assert.throws(
    () => wallsOf({ services: 'node' }, owner),
    /^Error: spec\.isolation\.services is node, but .* nodeServices\.enabled$/,
  )
})

test('nodes of its own are found by a label', () => {
  const { nodeSelector, tolerations } = wallsOf({ profile: 'dedicated' }, owner)
  assert.deepEqual(nodeSelector, { 'tenantry.dev/virtual-cluster': 'tenants.team-a' })
  assert.deepEqual(tolerations, [{ key: 'tenantry.dev/virtual-cluster', operator: 'Equal', value: 'tenants.team-a' }])
  assert.deepEqual(wallsOf({ profile: 'dedicated', nodeSelector: { pool: 'a' } }, owner).nodeSelector, { pool: 'a' })
  assert.throws(() => wallsOf({ profile: 'dedicated' }, { ...owner, namespace: 'n'.repeat(63) }), IsolationError)
})

test('a wall around the network comes with some profiles, and may be had or left out by itself', () => {
  const wallOf = (isolation: object, defaults = {}) => wallsOf(isolation, owner, defaults).networkPolicy
  assert.deepEqual(wallOf({ profile: 'dedicated' }), { enabled: true })
  assert.equal(wallOf({ profile: 'dedicated', networkPolicy: { enabled: false } }), undefined)
  assert.equal(wallOf({}), undefined)
  assert.deepEqual(wallOf({ networkPolicy: {} }), { enabled: true })
  assert.deepEqual(wallOf({}, { networkPolicy: {} }), { enabled: true })
  assert.equal(wallOf({ networkPolicy: { enabled: false } }, { networkPolicy: {} }), undefined)
  for (const [networkPolicy, message] of [
    [
      { publicEgress: { cidr: '10.0.0.0' } },
      /spec\.isolation\.networkPolicy\.publicEgress\.cidr: .* must be a valid CIDR/,
    ],
    [
      { publicEgress: { cidr: '10.0.0.0/8', except: ['11.0.0.0/16'] } },
      /publicEgress\.except\[0\]: .* must be a strict/,
    ],
    [{ ingress: [{ from: [{}] }] }, /networkPolicy\.ingress\[0\]\.from\[0\]: .*must specify a peer/],
    [{ egress: [{ ports: [{ port: 0 }] }] }, /networkPolicy\.egress\[0\]\.ports\[0\]\.port: .* must be between/],
  ] as const)
    assert.throws(() => wallOf({ networkPolicy }), message)
})

test('wallsOf applies the default podSecurity to every profile but trusted, unless the spec sets its own', () => {
  const restricted = checkDefaults({ podSecurity: 'restricted' })
  assert.equal(wallsOf({}, owner, restricted).podSecurity, 'restricted')
  assert.equal(wallsOf({ profile: 'dedicated' }, owner, restricted).podSecurity, 'restricted')
  assert.equal(wallsOf({ profile: 'trusted' }, owner, restricted).podSecurity, 'privileged')
  assert.equal(wallsOf({ podSecurity: 'baseline' }, owner, restricted).podSecurity, 'baseline')
  assert.equal(wallsOf({ profile: 'dedicated' }, owner, { podSecurity: 'privileged' }).podSecurity, 'baseline')
  assert.throws(() => checkDefaults({ podSecurity: 'strict' }), /podSecurity is "strict"; it must be one of privileged/)
})
