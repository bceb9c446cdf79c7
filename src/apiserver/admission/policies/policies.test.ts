import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import type { AuditSink } from '../../contract.ts'
import type { TestCluster } from '../../registry/fixture.ts'
import { call, pod, captureStatusError, testCluster } from '../../registry/fixture.ts'
import { finish } from '../../../machinery/schema/steps.ts'
import { compiledValidating } from './compiled.ts'
import { runInTimeSlices } from './time-slicing.ts'
import { longestTick, slowness, spent } from '../../../machinery/time-fixture.ts'

const GROUP = 'admissionregistration.k8s.io/v1'
const RULES = [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] }]

async function policy(cluster: TestCluster, name: string, spec: object, binding: object = {}): Promise<KubeObject> {
  const matchConstraints = { resourceRules: RULES }
  const created = await cluster.create(`${GROUP}/validatingadmissionpolicies`, {
    metadata: { name },
    spec: { matchConstraints, ...spec },
  })
  await cluster.create(`${GROUP}/validatingadmissionpolicybindings`, {
    metadata: { name },
    spec: { policyName: name, validationActions: ['Deny'], ...binding },
  })
  return created
}

const map = (name: string): KubeObject => ({ metadata: { name, namespace: 'default' } })

/** Records the audit annotations that admission adds. */
function sink(): AuditSink & { readonly auditAnnotations: Record<string, string> } {
  const auditAnnotations: Record<string, string> = {}
  return {
    auditAnnotations,
    annotate: (key, value) => void (key.startsWith('authorization') || (auditAnnotations[key] ??= value)),
    annotateBody: () => {},
    requestObject: () => {},
  }
}

test('a policy applies from its creation until its deletion', async () => {
  const cluster = await testCluster()
  const rejected =
    /^422 Invalid: configmaps "a" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'p' denied request/
  const attempt = () => captureStatusError(cluster.create('v1/configmaps', map('a')))
  await policy(cluster, 'p', { validations: [{ expression: 'false' }] })
  assert.match(await attempt(), rejected)
  const target = cluster.target(`${GROUP}/validatingadmissionpolicybindings`, '', 'p')
  await cluster.api.delete(call, target, {})
  assert.equal(await attempt(), 'no error')
})

test('clusters with identical policies share the compiled form', async () => {
  const spec = { validations: [{ expression: 'object.metadata.name != "shared"' }] }
  const [one, two, other] = await Promise.all([
    policy(await testCluster(), 'p', spec),
    policy(await testCluster(), 'q', {
      ...spec,
      matchConstraints: { resourceRules: [{ ...RULES[0], scope: 'Cluster' }] },
    }),
    policy(await testCluster(), 'p', { validations: [{ expression: 'object.metadata.name != "other"' }] }),
  ])
  assert.equal(finish(compiledValidating(one)), finish(compiledValidating(two)))
  assert.notEqual(finish(compiledValidating(one)), finish(compiledValidating(other)))
})

test('policies add the same audit annotations as kube-apiserver', async () => {
  const cluster = await testCluster()
  for (const name of ['a', 'b']) await cluster.create('v1/secrets', map(name))
  const spec = {
    paramKind: { apiVersion: 'v1', kind: 'Secret' },
    validations: [{ expression: 'true' }, { expression: 'false', message: 'no' }],
    auditAnnotations: [
      { key: 'k', valueExpression: "'v ' + string(params.metadata.name)" },
      { key: 'l', valueExpression: "'same'" },
      { key: 'n', valueExpression: 'null' },
    ],
  }
  const validationActions = ['Audit', 'Warn']
  await policy(cluster, 'p', spec, {
    validationActions,
    paramRef: { selector: {}, parameterNotFoundAction: 'Deny' },
  })
  const audit = sink()
  await cluster.create('v1/configmaps', map('x'), { ...call, audit })
  const failure = { message: 'no', policy: 'p', binding: 'p', expressionIndex: 1, validationActions }
  assert.deepEqual(audit.auditAnnotations, {
    'p/k': 'v a, v b',
    'p/l': 'same',
    'validation.policy.admission.k8s.io/validation_failure': JSON.stringify([failure, failure]),
  })
})

test('Pod Security annotates the audit event with the enforced policy and audit violations', async () => {
  const cluster = await testCluster()
  const labels = { 'pod-security.kubernetes.io/audit': 'baseline', 'pod-security.kubernetes.io/enforce': 'baseline' }
  await cluster.create('v1/namespaces', { metadata: { name: 'n', labels } })
  await cluster.create('v1/serviceaccounts', { metadata: { name: 'default', namespace: 'n' } })
  const auditAnnotations = async (namespace: string, extra: object): Promise<Record<string, string>> => {
    const audit = sink()
    await captureStatusError(cluster.create('v1/pods', pod('p', namespace, extra), { ...call, audit }))
    return audit.auditAnnotations
  }
  assert.deepEqual(await auditAnnotations('default', { hostNetwork: true }), {
    'pod-security.kubernetes.io/enforce-policy': 'privileged:latest',
  })
  assert.deepEqual(await auditAnnotations('n', { hostNetwork: true }), {
    'pod-security.kubernetes.io/enforce-policy': 'baseline:latest',
    'pod-security.kubernetes.io/audit-violations':
      'would violate PodSecurity "baseline:latest": host namespaces (hostNetwork=true)',
  })
  assert.deepEqual(await auditAnnotations('n', {}), { 'pod-security.kubernetes.io/enforce-policy': 'baseline:latest' })
})

const DIGITS = '[0,1,2,3,4,5,6,7,8,9]'
/** Costs about 350,000 units. */
const COSTLY = 'abcde'
  .split('')
  .reduceRight((inner, name) => `${DIGITS}.all(${name}, ${inner})`, 'a + b + c + d + e >= 0')

test('expensive policies yield to other requests and terminate', async () => {
  const cluster = await testCluster()
  for (let i = 0; i < 40; i++) {
    const validations = Array.from({ length: 20 }, () => ({ expression: COSTLY }))
    await policy(cluster, `p${i}`, { failurePolicy: 'Ignore', validations })
  }
  const spentBefore = spent()
  const { result: outcome, longest } = await longestTick(() =>
    captureStatusError(cluster.create('v1/configmaps', map('x'), { ...call, deadline: performance.now() + 50 })),
  )
  assert.equal(outcome.slice(0, 11), '504 Timeout')
  assert.ok(spent() - spentBefore < 2000 * slowness())
  // A single expression cannot be interrupted.
  assert.ok(longest < 250 * slowness(), `others waited for ${longest} ms`)
})

test('fast policy evaluation is synchronous', () => {
  // oxlint-disable-next-line require-yield -- nothing to interrupt
  function* quick(): Generator<void, string> {
    return 'done'
  }
  assert.equal(runInTimeSlices(quick(), call), 'done')
})

const MUTATION = { patchType: 'JSONPatch', jsonPatch: { expression: '[JSONPatch{op: "remove", path: "/absent"}]' } }
const MANY_EXPRESSIONS = {
  validating: [{ validations: Array(1000).fill({ expression: 'true' }) }, { validationActions: ['Deny'] }],
  mutating: [{ mutations: Array(20).fill(MUTATION), reinvocationPolicy: 'Never', failurePolicy: 'Ignore' }, {}],
}
for (const [type, [spec, binding]] of Object.entries(MANY_EXPRESSIONS))
  test(`the bindings of ${type} policies share one work budget`, async () => {
    const cluster = await testCluster()
    await cluster.create(`${GROUP}/${type}admissionpolicies`, {
      metadata: { name: 'p' },
      spec: { matchConstraints: { resourceRules: RULES }, ...spec },
    })
    const bind = (i) =>
      cluster.create(`${GROUP}/${type}admissionpolicybindings`, {
        metadata: { name: `b${i}` },
        spec: { policyName: 'p', ...binding },
      })
    const write = (name) =>
      captureStatusError(cluster.create('v1/configmaps', { ...map(name), data: { a: 'a'.repeat(500_000) } }))
    await bind(0)
    assert.equal(await write('a'), 'no error')
    for (let i = 1; i < 60; i++) await bind(i)
    assert.match(await write('b'), /^413 .*policy to the object exceeds the limit/)
  })
