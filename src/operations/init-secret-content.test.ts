import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listExposedFields, separateSecrets } from './init-secret-content.ts'
import { planInitSecret, reportInitSecret } from './init-secret.ts'

const SECRET = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'hunter2' } }
const separate = (init, metadata = {}) => separateSecrets({ metadata, spec: { init } }, 'own')
const refer = (key) => ({ secretKeyRef: { name: 'own', key } })

test('separateSecrets moves each manifest that has a Secret, and no other', () => {
  const plain = { inline: 'kind: Gateway\nspec: {certificateRefs: [{kind: Secret, name: tls}]}' }
  for (const inline of [
    `kind: Namespace\n---\n${JSON.stringify(SECRET)}`,
    'kind: SecretList\nitems: [{stringData: {password: hunter2}}]',
    JSON.stringify({ kind: 'Template', objects: [SECRET] }),
    'kind: Secret\nstringData: {password: hunter2',
  ]) {
    const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': inline }
    const { object, data } = separate({ manifests: [plain, { inline }] }, { annotations })
    assert.deepEqual(object.spec.init, { manifests: [plain, refer('manifest-1')] })
    assert.deepEqual(data, { 'manifest-1': btoa(inline) })
    assert.doesNotMatch(JSON.stringify(object), /hunter2/)
  }
})

test('separateSecrets moves Helm values unless the chart has valuesFrom', () => {
  const both = { name: 'b', values: 'b: 2', valuesFrom: { configMapKeyRef: { name: 'base', key: 'b' } } }
  const { object, data } = separate({ charts: [{ name: 'a', values: 'a: 1' }, both] })
  assert.deepEqual(object.spec.init, { charts: [{ name: 'a', valuesFrom: refer('values-0') }, both] })
  assert.deepEqual(data, { 'values-0': btoa('a: 1') })
  assert.deepEqual(listExposedFields(object.spec.init), ['spec.init.charts[1].values'])
})

test('reportInitSecret says who can read the values that stay beside a valuesFrom', async () => {
  const charts = [{ name: 'a', values: 'a: 1', valuesFrom: refer('base') }]
  const lines = []
  const host = { notify: (line) => lines.push(line) }
  const object = { metadata: { name: 'dev', namespace: 'team' }, spec: { init: { charts } } }
  reportInitSecret(host, await planInitSecret(host, object, assert.fail))
  assert.match(
    lines.join(),
    /^warning: .*charts\[0\]\.values\. Every user who may get or list VirtualClusters in namespace "team" .* only one valuesFrom/,
  )
})

test('separateSecrets takes only the Secrets out of a manifest that is larger than a Secret', () => {
  const large = { kind: 'CustomResourceDefinition', spec: 'x'.repeat(1 << 20) }
  const toList = (...items) => JSON.stringify({ kind: 'List', items })
  const { object, data } = separate({ manifests: [{ inline: toList(SECRET, large) }] })
  assert.deepEqual(object.spec.init.manifests, [{ inline: toList(large) }, refer('manifest-1')])
  assert.deepEqual(data, { 'manifest-1': btoa(toList(SECRET)) })
})

test('separateSecrets leaves malformed fields to the validation of the host', () => {
  for (const init of [
    null,
    'a',
    { manifests: 'a', charts: [null, { values: {} }] },
    { manifests: [null, { inline: 1 }] },
  ])
    assert.deepEqual(separate(init).data, {})
})
