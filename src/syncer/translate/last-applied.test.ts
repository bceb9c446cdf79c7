import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { applyMergePatch } from '../../machinery/patch/merge.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import { isApplied, diffMetadata, applyMetadata, touchedSince } from './last-applied.ts'
import { tenantPod, tenantView } from '../fixture.ts'
import { annotations, identityOf, labels, MANAGED_BY_VALUE } from '../identity.ts'

const view = tenantView()
const { tenant } = view

interface Own {
  readonly labels?: StringMap
  readonly annotations?: StringMap
  readonly image?: string
}

/** The host object for a tenant pod with these labels and annotations. */
function hostOf(own: Own, host?: KubeObject): KubeObject {
  const source = tenantPod()
  source.metadata = { ...source.metadata, ...own }
  const desired = { metadata: { name: 'web', namespace: 'h' }, spec: { image: own.image ?? 'a' } }
  const parts = (object: KubeObject) => object['spec'] as Record<string, unknown>
  return applyMetadata({ hostLabels: 'original', parts }, desired, source, view, {}, host).object
}

const patched = (host: KubeObject, change: object | undefined) =>
  applyMergePatch(host, JSON.parse(JSON.stringify({ metadata: change ?? {} })) as object) as KubeObject

const hostile = fc.constantFrom(
  'app',
  'example.com/x',
  'tenantry.dev/managed-by',
  'tenantry.dev/cluster-uid',
  'tenantry.dev/uid',
  'tenantry.dev/name',
  'tenantry.dev/applied',
  'tenantry.dev/parts',
  'tenantry.dev/form',
  'a.tenantry.dev/uid',
  'vcluster.loft.sh/managed-by',
  '__proto__',
  'constructor',
)
const map = fc
  .array(fc.tuple(hostile, fc.constantFrom('', 'v', 'w,x')), { maxLength: 6 })
  .map(
    (pairs) =>
      JSON.parse(`{${pairs.map(([k, v]) => `${JSON.stringify(k)}:${JSON.stringify(v)}`).join(',')}}`) as StringMap,
  )

test("a tenant's labels and annotations cannot change the identity of a host object", () => {
  fc.assert(
    fc.property(map, map, (l, a) => {
      const host = hostOf({ labels: l, annotations: a })
      assert.deepEqual(identityOf(host), { tenant: tenant.uid, namespace: 'shop', name: 'web', uid: 'u-web' })
      assert.equal(host.metadata.labels![labels.managedBy], MANAGED_BY_VALUE)
      assert.equal(host.metadata.annotations![annotations.cluster], 'team/acme')
      assert.equal(host.metadata.annotations![annotations.form], '2')
      assert.equal(Object.getPrototypeOf(host.metadata.labels), Object.prototype)
      for (const key of Object.keys(l))
        if (key === 'app' || key === '__proto__')
          assert.equal(Object.getOwnPropertyDescriptor(host.metadata.labels!, key)?.value, l[key])
    }),
  )
})

const sorted = (of: StringMap) => Object.entries(of).sort(([a], [b]) => (a < b ? -1 : 1))

test('the metadata patch applies the desired keys, keeps foreign keys and converges', () => {
  fc.assert(
    fc.property(map, map, map, map, (l1, a1, l2, a2) => {
      const host = hostOf({ labels: l1, annotations: a1 })
      host.metadata.labels!['webhook.example/added'] = 'yes'
      host.metadata.annotations!['webhook.example/added'] = 'yes'
      const desired = hostOf({ labels: l2, annotations: a2 })
      const now = patched(host, diffMetadata(desired, host))
      const others = { 'webhook.example/added': 'yes' }
      assert.deepEqual(sorted(now.metadata.labels!), sorted({ ...desired.metadata.labels, ...others }))
      assert.deepEqual(sorted(now.metadata.annotations!), sorted({ ...desired.metadata.annotations, ...others }))
      assert.equal(diffMetadata(desired, now), undefined)
    }),
  )
})

test('the metadata patch keeps a change by the host until the tenant changes the key', () => {
  const first = { labels: { app: 'a', tier: 'x', old: '1' } }
  const host = hostOf(first)
  host.metadata.labels = { ...host.metadata.labels, app: 'host', old: 'host' }
  delete host.metadata.labels['tier']
  assert.equal(diffMetadata(hostOf(first), host), undefined)
  const change = diffMetadata(hostOf({ labels: { app: 'b', tier: 'x' } }), host)
  assert.deepEqual(
    { ...(change!['labels'] as object) },
    { app: 'b' },
    'a label that the host took over is not taken away',
  )
})

test('the metadata patch restores modified identity keys', () => {
  const host = hostOf({})
  host.metadata.annotations![annotations.namespace] = 'other'
  assert.deepEqual(
    { ...(diffMetadata(hostOf({}), host)!['annotations'] as object) },
    { [annotations.namespace]: 'shop' },
  )
})

test('touchedSince reports the parts of the spec that the tenant changed since the last write', () => {
  const host = hostOf({ image: 'a' })
  assert.equal(touchedSince(hostOf({ image: 'a' }), host)('image'), false)
  assert.equal(touchedSince(hostOf({ image: 'b' }), host)('image'), true)
  assert.equal(isApplied(hostOf({ image: 'a' }), host), true)
  assert.equal(isApplied(hostOf({ image: 'b' }), host), false)
  host.metadata.annotations![annotations.parts] = 'not JSON'
  assert.equal(touchedSince(hostOf({ image: 'a' }), host)('image'), undefined)
})

/** A host object in the legacy format. */
const former = (l: StringMap, a: StringMap): KubeObject => ({
  metadata: {
    name: 'web',
    namespace: 'h',
    labels: { ...l, [labels.managedBy]: MANAGED_BY_VALUE, [labels.cluster]: tenant.uid },
    annotations: {
      ...a,
      [annotations.cluster]: 'team/acme',
      [annotations.namespace]: 'shop',
      [annotations.name]: 'web',
      [annotations.uid]: 'u-web',
      [annotations.applied]: 'old',
      [annotations.managedLabels]: Object.keys(l).join(','),
      [annotations.managedAnnotations]: Object.keys(a).join(','),
    },
  },
  spec: { image: 'a' },
})

test('a host object in the legacy format is not rewritten and keeps its keys', () => {
  const own = { labels: { app: 'web', 'istio.io/rev': 'a' }, annotations: { 'linkerd.io/inject': 'enabled' } }
  const host = former({ app: 'web' }, own.annotations)
  assert.equal(diffMetadata(hostOf({ ...own, labels: { app: 'web' } }, host), host), undefined)
  const desired = hostOf({ labels: { ...own.labels, app: 'b' } }, host)
  const now = patched(host, diffMetadata(desired, host))
  assert.equal(now.metadata.labels!['app'], 'b')
  assert.equal(now.metadata.labels!['istio.io/rev'], undefined, 'a new key goes the new way')
  assert.equal(now.metadata.annotations!['linkerd.io/inject'], undefined, 'the tenant has taken it away')
  assert.equal(now.metadata.annotations![annotations.form], undefined)
  assert.equal(diffMetadata(hostOf({ labels: { ...own.labels, app: 'b' } }, now), now), undefined)
})

test('a host object has no identity if an identity key is missing', () => {
  const host = hostOf({})
  for (const key of [labels.managedBy, labels.cluster]) {
    const less = structuredClone(host)
    delete less.metadata.labels![key]
    assert.equal(identityOf(less), undefined)
  }
  for (const key of [annotations.name, annotations.uid]) {
    const less = structuredClone(host)
    delete less.metadata.annotations![key]
    assert.equal(identityOf(less), undefined)
  }
  assert.equal(identityOf({ metadata: { name: 'x' } }), undefined)
})

test('the metadata patch handles maps with many keys', () => {
  const many = Object.fromEntries(Array.from({ length: 20_000 }, (_, i) => [`k${i}`, 'v']))
  const countRemoved = (section: string, host: KubeObject) =>
    Object.values(diffMetadata(hostOf({}), host)![section] as object).filter((value) => value === null).length
  // Only an earlier release wrote this many keys.
  assert.equal(countRemoved('annotations', former({}, many)), 20_000)
  assert.equal(countRemoved('labels', former(many, {})), 20_000)
})
