import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantView, type ViewOptions } from '../../fixture.ts'
import { claims } from './claim.ts'
import type { HostRules } from '../../policy/host-rules.ts'

const SNAPSHOT = { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'monday' }
const BOOK = { apiGroup: 'library.example', kind: 'Book', name: 'atlas' }

/** What the host gets as the source of a claim in `default`, or why it gets no claim. */
function carried(dataSourceRef: object, options: ViewOptions = {}): unknown {
  const view = tenantView({ classes: { fast: 'host' }, ...options })
  const metadata = { name: 'data', namespace: 'default', uid: 'c' }
  const made = claims.toHost({ kind: 'PersistentVolumeClaim', metadata, spec: { storageClassName: 'fast', dataSourceRef } }, view) // prettier-ignore
  return 'object' in made ? made.object['spec'].dataSourceRef : Object.values(made)[0]
}
const offering = (rule: object): ViewOptions => ({
  rules: { customResources: { 'books.library.example': { kind: 'Book', version: 'v1', ...rule } } },
})

test('objects of which a program of the host makes volumes are named as they are there', () => {
  const { placement } = tenantView().tenant
  assert.deepEqual(carried(BOOK, offering({})), { ...BOOK, name: placement.name('default', 'atlas') })
  for (const options of [{}, offering({ virtualClusters: ['other/*'] }), offering({ scope: 'Cluster' })])
    assert.match(
      carried(BOOK, options) as string,
      /^spec\.dataSourceRef is a Book, out of which the host makes no volumes/,
    )
  const other = { ...BOOK, apiGroup: 'example' }
  assert.match(carried(other, offering({})) as string, /is a Book/)
})

test('its own namespace may be named', () => {
  const { placement } = tenantView().tenant
  const name = placement.sealed('default', 'monday')
  assert.deepEqual(carried({ ...SNAPSHOT, namespace: 'default' }), { ...SNAPSHOT, name })
})

test('another namespace only where both are one on the host, and a grant lets it', () => {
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
    /^spec\.dataSourceRef\.namespace is shop, and the host makes volumes only out of .* make the claim there$/
  assert.match(carried(source, { rules, grants: [grant({})] }) as string, apart)
  assert.match(carried(source, { mode: 'single' }) as string, apart)
  const { placement } = tenantView({ mode: 'single' }).tenant
  assert.deepEqual(carried(source, { mode: 'single', rules, grants: [grant({})] }), {
    ...SNAPSHOT,
    name: placement.sealed('shop', 'monday'),
  })
  for (const grants of [[], [grant({ name: 'tuesday' })], [grant({ group: '' })]])
    assert.match(
      carried(source, { mode: 'single', rules, grants }) as string,
      /no ReferenceGrant lets a PersistentVolumeClaim of default name VolumeSnapshot monday: make one there$/,
    )
})
