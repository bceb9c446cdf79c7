import assert from 'node:assert/strict'
import { test } from 'node:test'
import { validateIsolationDefaults, IsolationError, resolveIsolation } from './profiles.ts'

const owner = { namespace: 'tenants', name: 'team-a' }

test('resolveIsolation defaults to shared nodes and the baseline standard', () => {
  assert.deepEqual(resolveIsolation(undefined, owner), { podSecurity: 'baseline' })
  assert.deepEqual(resolveIsolation({ podSecurity: 'restricted' }, owner), { podSecurity: 'restricted' })
  assert.deepEqual(resolveIsolation({}, owner, { profile: 'trusted' }), { podSecurity: 'privileged' })
})

test('resolveIsolation requires a RuntimeClass for the profile sandboxed', () => {
  const networkPolicy = { enabled: true }
  const isolation = { podSecurity: 'baseline', runtimeClass: 'gvisor', runtimeClasses: ['gvisor'], networkPolicy }
  assert.deepEqual(resolveIsolation({ profile: 'sandboxed' }, owner, { sandbox: 'gvisor' }), isolation)
  assert.deepEqual(resolveIsolation({ profile: 'sandboxed', runtimeClass: 'gvisor' }, owner), isolation)
  assert.throws(() => resolveIsolation({ profile: 'sandboxed' }, owner), IsolationError)
})

test('resolveIsolation accepts services: node only if the node agent is installed', () => {
  const isolation = { podSecurity: 'baseline', services: 'node', gate: 'tenantry:1' }
  assert.deepEqual(resolveIsolation({ services: 'node' }, owner, { gate: 'tenantry:1' }), isolation)
  assert.deepEqual(resolveIsolation({ services: 'host' }, owner, { gate: 'tenantry:1' }).gate, undefined)
  assert.throws(
    () => resolveIsolation({ services: 'node' }, owner),
    /^Error: spec\.isolation\.services is node, but .* nodeServices\.enabled$/,
  )
})

test('resolveIsolation selects dedicated nodes by a label', () => {
  const { nodeSelector, tolerations } = resolveIsolation({ profile: 'dedicated' }, owner)
  assert.deepEqual(nodeSelector, { 'tenantry.dev/virtual-cluster': 'tenants.team-a' })
  assert.deepEqual(tolerations, [{ key: 'tenantry.dev/virtual-cluster', operator: 'Equal', value: 'tenants.team-a' }])
  assert.deepEqual(resolveIsolation({ profile: 'dedicated', nodeSelector: { pool: 'a' } }, owner).nodeSelector, {
    pool: 'a',
  })
  assert.throws(
    () => resolveIsolation({ profile: 'dedicated' }, { ...owner, namespace: 'n'.repeat(63) }),
    IsolationError,
  )
})

test('resolveIsolation takes network isolation from the profile, unless the spec overrides it', () => {
  const policyOf = (isolation: object, defaults = {}) => resolveIsolation(isolation, owner, defaults).networkPolicy
  assert.deepEqual(policyOf({ profile: 'dedicated' }), { enabled: true })
  assert.equal(policyOf({ profile: 'dedicated', networkPolicy: { enabled: false } }), undefined)
  assert.equal(policyOf({}), undefined)
  assert.deepEqual(policyOf({ networkPolicy: {} }), { enabled: true })
  assert.deepEqual(policyOf({}, { networkPolicy: {} }), { enabled: true })
  assert.equal(policyOf({ networkPolicy: { enabled: false } }, { networkPolicy: {} }), undefined)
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
    assert.throws(() => policyOf({ networkPolicy }), message)
})

test('resolveIsolation applies the default podSecurity to every profile but trusted, unless the spec sets its own', () => {
  const restricted = validateIsolationDefaults({ podSecurity: 'restricted' })
  assert.equal(resolveIsolation({}, owner, restricted).podSecurity, 'restricted')
  assert.equal(resolveIsolation({ profile: 'dedicated' }, owner, restricted).podSecurity, 'restricted')
  assert.equal(resolveIsolation({ profile: 'trusted' }, owner, restricted).podSecurity, 'privileged')
  assert.equal(resolveIsolation({ podSecurity: 'baseline' }, owner, restricted).podSecurity, 'baseline')
  assert.equal(resolveIsolation({ profile: 'dedicated' }, owner, { podSecurity: 'privileged' }).podSecurity, 'baseline')
  assert.throws(
    () => validateIsolationDefaults({ podSecurity: 'strict' }),
    /podSecurity is "strict"; it must be one of privileged/,
  )
})

test('resolveIsolation names the first toleration or node label for which the host would reject every pod', () => {
  const valid = { key: 'a', operator: 'Exists' }
  for (const [isolation, message] of [
    [
      { tolerations: [valid, { key: 'a', operator: 'X' }] },
      /^spec\.isolation\.tolerations\[1\]\.operator: Unsupported value: "X"/,
    ],
    [{ tolerations: [{ key: 'gpu', value: true }] }, /^spec\.isolation\.tolerations\[0\]\.value must be a string/],
    [{ tolerations: [{ key: 'a', efect: 'NoSchedule' }] }, /^spec\.isolation\.tolerations\[0\]\.efect is unknown/],
    ...['300', 1.5].map((tolerationSeconds) => [
      { tolerations: [{ key: 'a', effect: 'NoExecute', tolerationSeconds }] },
      /^spec\.isolation\.tolerations\[0\]\.tolerationSeconds must be an integer/,
    ]),
    [{ nodeSelector: { pool: 'a b' } }, /^spec\.isolation\.nodeSelector: Invalid value: "a b"/],
  ])
    assert.throws(
      () => resolveIsolation(isolation, owner),
      (error) => error instanceof IsolationError && message.test(error.message),
    )
  const tolerations = [
    valid,
    { operator: 'Exists' },
    { ...valid, effect: 'NoExecute', tolerationSeconds: 300 },
    { key: 'sla', operator: 'Gt', value: '900' },
  ]
  assert.deepEqual(resolveIsolation({ tolerations }, owner).tolerations, tolerations)
})
