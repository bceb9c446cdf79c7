import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantView, type ViewOptions } from '../../fixture.ts'
import { claims } from './claim.ts'
import type { HostRules } from '../../policy/host-rules.ts'

const SNAPSHOT = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'monday' }
const BOOK = { apiGroup: 'library.example', kind: 'Book', name: 'atlas' }

/** The data source that the host gets for a claim in `default`, or the reason why the claim is not synced. */
function translateSource(dataSourceRef: object, options: ViewOptions = {}): unknown {
  const view = tenantView({ classes: { fast: 'host' }, ...options })
  const metadata = { name: 'data', namespace: 'default', uid: 'c' }
  const translation = claims.toHost(
    { kind: 'PersistentVolumeClaim', metadata, spec: { storageClassName: 'fast', dataSourceRef } },
    view,
  )
  return 'object' in translation ? translation.object['spec'].dataSourceRef : Object.values(translation)[0]
}
const offering = (rule: object): ViewOptions => ({
  rules: { customResources: { 'books.library.example': { kind: 'Book', version: 'v1', ...rule } } },
})

test('the source of a volume populator is translated to its host name', () => {
  const { placement } = tenantView().tenant
  assert.deepEqual(translateSource(BOOK, offering({})), { ...BOOK, name: placement.name('default', 'atlas') })
  for (const options of [{}, offering({ virtualClusters: ['other/*'] }), offering({ scope: 'Cluster' })])
    assert.match(
      translateSource(BOOK, options) as string,
      /^spec\.dataSourceRef is a Book, which the host does not support/,
    )
  const other = { ...BOOK, apiGroup: 'example' }
  assert.match(translateSource(other, offering({})) as string, /is a Book/)
})

test("dataSourceRef may name the claim's own namespace", () => {
  const { placement } = tenantView().tenant
  const name = placement.sealedName('default', 'monday')
  assert.deepEqual(translateSource({ ...SNAPSHOT, namespace: 'default' }), { ...SNAPSHOT, name })
})

test('dataSourceRef may name another namespace only in placement single and with a ReferenceGrant', () => {
  const source = { ...SNAPSHOT, namespace: 'shop' }
  const rules: Partial<HostRules> = { gatewayClasses: ['public'] }
  const grant = (to: object): KubeObject => ({
    kind: 'ReferenceGrant',
    metadata: { name: 'g', namespace: 'shop' },
    spec: {
      from: [{ group: '', kind: 'PersistentVolumeClaim', namespace: 'default' }],
      to: [{ group: SNAPSHOT.apiGroup, kind: 'VolumeSnapshot', ...to }],
    },
  })
  const apart =
    /^spec\.dataSourceRef\.namespace is shop, but the host supports data sources only in .* create the claim in shop$/
  assert.match(translateSource(source, { rules, grants: [grant({})] }) as string, apart)
  assert.match(translateSource(source, { mode: 'single' }) as string, apart)
  const { placement } = tenantView({ mode: 'single' }).tenant
  assert.deepEqual(translateSource(source, { mode: 'single', rules, grants: [grant({})] }), {
    ...SNAPSHOT,
    name: placement.sealedName('shop', 'monday'),
  })
  for (const grants of [[], [grant({ name: 'tuesday' })], [grant({ group: '' })]])
    assert.match(
      translateSource(source, { mode: 'single', rules, grants }) as string,
      /no ReferenceGrant allows a PersistentVolumeClaim in default to refer to VolumeSnapshot monday: create one in shop$/,
    )
})
