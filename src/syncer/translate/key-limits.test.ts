import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantPod, tenantView } from '../fixture.ts'
import { translateToHost } from '../resources/translation.ts'
import { isApplied } from './last-applied.ts'
import { translateLabelKey } from './metadata.ts'

const HOST_ANNOTATION_BYTES = 256 << 10
const LONG_PREFIX = `${'a'.repeat(60)}.`.repeat(3)

const buildMap = (count: number, prefix = '') =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`${prefix}a${n}`, '']))

for (const mode of ['namespaces', 'single'] as const) {
  const view = tenantView({ mode })
  const translate = (metadata: object, host?: object) => {
    const pod = tenantPod()
    return translateToHost(view, 'Pod', { ...pod, metadata: { ...pod.metadata, ...metadata } }, host)
  }

  test(`${mode}: translateToHost keeps many or long keys within the host's limit on annotations, and warns`, () => {
    const host = translate({}).object
    const long = {
      labels: buildMap(1000, `${LONG_PREFIX}com/${'b'.repeat(58)}`),
      annotations: buildMap(1000, 'b'.repeat(58)),
    }
    for (const metadata of [{ labels: buildMap(20_000), annotations: buildMap(12_000) }, long]) {
      const { object, warnings } = translate(metadata, host)
      assert.ok(Object.entries(object!.metadata.annotations!).flat().join('').length < HOST_ANNOTATION_BYTES)
      assert.equal(object!.metadata.labels!['tenantry.dev/cluster-uid'], view.tenant.uid)
      assert.deepEqual(
        warnings.map((text) => text.split(':')[0]),
        ['metadata.labels', 'metadata.annotations'],
      )
    }
  })

  test(`${mode}: translateToHost omits only keys that the host object lacks, and names them`, () => {
    const before = { labels: { app: 'web' }, annotations: { note: 'a' } }
    const { object, warnings } = translate(
      { labels: { ...buildMap(1000), ...before.labels }, annotations: { ...buildMap(1000), ...before.annotations } },
      translate(before).object,
    )
    assert.equal(object!.metadata.labels![translateLabelKey(view, 'app')], 'web')
    assert.equal(object!.metadata.annotations!['note'], 'a')
    assert.equal(
      warnings[0],
      'metadata.labels: at most 1000 labels with 32768 bytes of keys reach the host, so it lacks 1 of them, such as a999: remove some',
    )
  })

  test(`${mode}: translateToHost does not count the labels that a ConfigMap never carries`, () => {
    const metadata = { name: 'a', namespace: 'shop', uid: 'u-a', labels: buildMap(2000) }
    assert.deepEqual(translateToHost(view, 'ConfigMap', { metadata }).warnings, [])
  })

  test(`${mode}: translateToHost prefers annotations with a prefix to private ones`, () => {
    const key = 'kubectl.kubernetes.io/default-container'
    const { object } = translate({ annotations: { ...buildMap(2000), [key]: 'main' } })
    assert.equal(object!.metadata.annotations![key], 'main')
  })

  test(`${mode}: translateToHost counts an omitted key as a change, so that its warning is recorded`, () => {
    const full = translate({ annotations: buildMap(1000) })
    assert.deepEqual(full.warnings, [])
    const over = translate({ annotations: buildMap(1001) }, full.object).object!
    assert.equal(isApplied(over, full.object!), false)
    assert.equal(isApplied(translate({ annotations: buildMap(1001) }, over).object!, over), true)
  })
}
