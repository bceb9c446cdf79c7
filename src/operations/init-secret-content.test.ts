import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listExposedFields, separateSecrets } from './init-secret-content.ts'
import { checkStaysConfidential, planInitSecret, reportInitSecret } from './init-secret.ts'

const SECRET = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'db' }, stringData: { password: 'hunter2' } }
function separate(init, metadata = {}) {
  let count = 0
  const { object, secrets } = separateSecrets({ metadata, spec: { init } }, () =>
    count++ === 0 ? 'own' : `own-${count}`,
  )
  return { object, secrets, data: secrets.get('own') ?? {} }
}
const toList = (...items) => JSON.stringify({ kind: 'List', items })
const buildMap = (name, bytes) => ({ kind: 'ConfigMap', metadata: { name }, data: { text: 'é'.repeat(bytes / 2) } })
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
  const { object, data } = separate({ manifests: [{ inline: toList(SECRET, large) }] })
  assert.deepEqual(object.spec.init.manifests, [{ inline: toList(large) }, refer('manifest-1')])
  assert.deepEqual(data, { 'manifest-1': btoa(toList(SECRET)) })
})

test('separateSecrets splits a large manifest over Secrets of at most 1 MiB, with the early kinds first', () => {
  const maps = ['a', 'b', 'c', 'd', 'e'].map((name) => buildMap(name, 400_000))
  const account = { kind: 'ServiceAccount', metadata: { name: 'app' } }
  const { object, secrets } = separate({ manifests: [{ inline: toList(...maps, account) }] })
  const texts = object.spec.init.manifests.map(({ secretKeyRef: { name, key } }) =>
    Buffer.from(secrets.get(name)[key], 'base64').toString(),
  )
  assert.deepEqual(texts, [toList(account, maps[0], maps[1]), toList(maps[2], maps[3]), toList(maps[4])])
  assert.equal(secrets.size, 3)
})

test('planInitSecret rejects more content than the manager reads, before any request', async () => {
  const manifests = Array.from({ length: 7 }, () => ({ inline: toList(buildMap('a', 1_000_000)) }))
  const object = { metadata: { name: 'dev' }, spec: { init: { manifests } } }
  await assert.rejects(planInitSecret({}, object, assert.fail), /"dev" has more than 6 MiB of manifests/)
})

test('checkStaysConfidential rejects an upgrade whose Helm values are larger than a Secret', async () => {
  const build = (init) => ({ metadata: { name: 'dev' }, spec: { init } })
  const plan = await planInitSecret({}, build({ charts: [{ values: `a: ${'x'.repeat(1 << 20)}` }] }), assert.fail)
  const existing = build({ charts: [{ valuesFrom: { secretKeyRef: { name: 'dev-init-0a1b2c3d4e' } } }] })
  assert.throws(() => checkStaysConfidential(existing, plan), /A Secret holds at most 1 MiB/)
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
