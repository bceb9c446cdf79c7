import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { tenantPod, tenantView } from '../fixture.ts'
import { buildHostLabels, translateSelector, translateLabelKey } from './metadata.ts'
import { descriptors } from '../resources/registry.ts'

// prettier-ignore
const KEYS = [
  'app', 'label.tenantry.dev/app', 'tenantry.dev/uid', 'a.tenantry.dev/uid', 'vcluster.loft.sh/managed-by', 'istio.io/rev',
  'istio.io.label.tenantry.dev/rev', 'app.kubernetes.io/name', '__proto__', `${'a.'.repeat(120)}b/x`, `${'a.'.repeat(120)}c/x`,
]

for (const mode of ['namespaces', 'single'] as const) {
  const view = tenantView({ mode })

  test(`${mode}: translated label keys are distinct and valid, and never a key of the host or the syncer`, () => {
    const hostKeys = KEYS.map((key) => translateLabelKey(view, key))
    assert.equal(new Set(hostKeys).size, KEYS.length)
    for (const key of hostKeys) {
      const [domain, name] = key.includes('/') ? key.split('/') : ['', key]
      assert.ok(domain!.length <= 253 && name!.length <= 63, key)
      assert.doesNotMatch(key, /^(tenantry\.dev|vcluster\.loft\.sh|istio\.io)\//)
    }
    if (mode === 'single') for (const key of hostKeys) assert.match(key, /label\.tenantry\.dev\//)
  })

  test(`${mode}: a translated selector matches the same pods as in the virtual cluster`, () => {
    const label = fc.constantFrom(...KEYS)
    fc.assert(
      fc.property(fc.uniqueArray(label, { maxLength: 5 }), label, (own, wanted) => {
        const pod = tenantPod()
        pod.metadata.labels = Object.fromEntries(own.map((key) => [key, 'v']))
        const { matchLabels, matchExpressions } = translateSelector(view, {
          matchLabels: { [wanted]: 'v' },
          matchExpressions: [{ key: wanted, operator: 'Exists' }],
        })
        const labels = buildHostLabels(view, descriptors.Pod, pod)
        const [key] = Object.keys(matchLabels!)
        assert.equal(matchExpressions![0]!.key, key)
        assert.equal(Object.hasOwn(labels, key!), Object.hasOwn(pod.metadata.labels, wanted))
      }),
    )
  })
}

test('single: a pod has the recommended grouping labels with tenant-specific values', () => {
  const pod = tenantPod()
  const names = (labels: Record<string, string>) => {
    pod.metadata.labels = labels
    const host = buildHostLabels(tenantView({ mode: 'single' }), descriptors.Pod, pod)
    return [host['app.kubernetes.io/name'], host['app.kubernetes.io/instance']]
  }
  assert.deepEqual(names({}), ['web-x-shop-x-acme', 'web-x-shop-x-acme'])
  assert.deepEqual(names({ app: 'Till_1' }), ['Till_1-x-shop-x-acme', 'Till_1-x-shop-x-acme'])
  assert.deepEqual(names({ 'app.kubernetes.io/name': 'db', 'app.kubernetes.io/instance': 'a' }), [
    'db-x-shop-x-acme',
    'a-x-shop-x-acme',
  ])
  assert.ok(names({ app: 'a'.repeat(63) })[0]!.length <= 63)
})

test('ConfigMaps and Secrets lose the labels by which host controllers discover them', () => {
  const object = { ...tenantPod(), kind: 'Secret' }
  object.metadata = {
    ...object.metadata,
    labels: { app: 'web', 'argocd.argoproj.io/secret-type': 'cluster', grafana_dashboard: '1' },
  }
  assert.deepEqual({ ...buildHostLabels(tenantView(), descriptors.Secret, object) }, { app: 'web' })
  assert.deepEqual({ ...buildHostLabels(tenantView({ mode: 'single' }), descriptors.Secret, object) }, {})
})
