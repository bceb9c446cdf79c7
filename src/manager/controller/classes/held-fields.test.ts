import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getEffectiveSpec } from '../../api/effective-spec.ts'
import { predictSpecProblem } from '../../runtime/settings/field-checks.ts'
import { digestHeldFields, fitDefaults, listWithdrawn } from './held-fields.ts'
import { InvalidSpecError } from '../../api/errors.ts'

const served = (version) => ({ version, kubernetes: { version } })

/** Uses the manager's own checks. Every Secret is missing. */
function fit(inForce, wanted, { spec = {}, status = {}, namespace = 'team' } = {}) {
  const object = { metadata: { namespace, name: 'a' }, spec, status }
  return fitDefaults(object, inForce, wanted, async (defaults) => {
    const effective = getEffectiveSpec(object, defaults)
    if (effective.authenticationFrom !== undefined) return new InvalidSpecError('spec.authenticationFrom: not found')
    const problem = predictSpecProblem({ ...object, spec: effective }, 0)
    return problem === undefined ? effective : new InvalidSpecError(problem)
  })
}

test('fitDefaults holds back each field that conflicts, with its cause, and takes the others', async () => {
  const authentication = { anonymous: { enabled: false } }
  const taken = { credentialsVersion: '2', isolation: { networkPolicy: {} } }
  const { defaults, heldBack, causes } = await fit(
    { defaults: { authentication, rules: { volumes: ['nfs'] } } },
    { ...taken, kubernetes: { version: 'v1.34' }, authenticationFrom: {}, sleep: { afterIdle: '1h', timeZone: 'UTC' } },
    { spec: { nodes: 'mixed' } },
  )
  assert.deepEqual(defaults, { ...taken, authentication, sleep: { timeZone: 'UTC' } })
  assert.deepEqual(heldBack, ['kubernetes', 'sleep.afterIdle', 'authentication', 'authenticationFrom'])
  assert.deepEqual(
    causes.map((cause) => /^spec\.\w+/.exec(cause.message)[0]),
    ['spec.kubernetes', 'spec.sleep', 'spec.authenticationFrom'],
  )
})

test('fitDefaults takes the change that replaces a value which has become invalid', async () => {
  const { defaults } = await fit(
    { defaults: { authenticationFrom: {} } },
    { kubernetes: { version: 'v1.31' }, weight: 2 },
    { status: served('v1.34.3') },
  )
  assert.deepEqual(defaults, { kubernetes: { version: 'v1.34.3' }, weight: 2 })
})

test('fitDefaults keeps what the class drops for a profile that the cluster cannot take', async () => {
  const { defaults } = await fit(
    { defaults: { isolation: { networkPolicy: {}, quota: { pods: 9 } } } },
    { isolation: { profile: 'dedicated', quota: { pods: 1 } } },
    { namespace: 'n'.repeat(63) },
  )
  assert.deepEqual(defaults, { isolation: { networkPolicy: {}, quota: { pods: 1 } } })
})

test('fitDefaults falls back to the version of the data, not to one that a stopped cluster has taken since', async () => {
  const inForce = { defaults: { kubernetes: { version: 'v1.32' } }, unserved: ['kubernetes'] }
  for (const status of [served('v1.31.4'), { dataVersion: 'v1.31.4' }])
    assert.deepEqual((await fit(inForce, {}, { status })).defaults, { kubernetes: { version: 'v1.31.4' } })
})

test('fitDefaults blames the spec for a problem that the class has not caused', async () => {
  assert.match(
    (await fit({ defaults: {} }, { weight: 2 }, { status: served('v1.31.4') })).message,
    /skips a minor version/,
  )
  const spec = { sleep: { timeZone: 'Europe/Atlantis' } }
  assert.match((await fit({ defaults: {} }, { authenticationFrom: {} }, { spec })).message, /^spec\.sleep\.timeZone/)
})

test('listWithdrawn reads a stored status.class', () => {
  const applied = JSON.parse(
    '{"defaults":{"weight":2,"storeLimit":"1Gi","isolation":{"podSecurity":"privileged"}},"unserved":["weight","isolation.podSecurity"]}',
  )
  assert.deepEqual(listWithdrawn(applied, { weight: 2 }), ['isolation.podSecurity'])
})

test('digestHeldFields matches a stored status.class.heldBackDigest until a held field is edited', () => {
  const stored = [
    '{"heldBack":["kubernetes"],"heldBackDigest":"44136fa355b3678a1146ad16f7e8649e94fb4fc21fe77e8310c060f61caaff8a"}',
    '{"heldBack":["kubernetes","storeLimit","isolation.profile"],"heldBackDigest":"0b323e98c5c61b4264f8305a978fc6758e64b17dfe087bf66686995ed8da6240"}',
  ].map((text) => JSON.parse(text))
  const isolation = { quota: { pods: 5 }, podSecurity: 'restricted' }
  const spec = { className: 'teams', kubernetes: { version: 'v1.36' }, storeLimit: '1Gi', isolation, weight: 2 }
  const match = (edit) =>
    stored.map(
      ({ heldBack, heldBackDigest }) => digestHeldFields({ spec: { ...spec, ...edit } }, heldBack) === heldBackDigest,
    )
  assert.deepEqual(match({}), [true, true])
  assert.deepEqual(match({ weight: 3, kubernetes: {} }), [true, true])
  assert.deepEqual(match({ isolation: { ...isolation, podSecurity: 'privileged' } }), [true, false])
})
