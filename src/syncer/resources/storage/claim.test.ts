import { fieldsSuite } from '../../policy/fields.suite.ts'
import { tenantView } from '../../fixture.ts'
import { CLAIM_FIELDS, claims } from './claim.ts'

const view = tenantView({ classes: { fast: 'host' } })

fieldsSuite({
  fields: CLAIM_FIELDS,
  type: 'io.k8s.api.core.v1.PersistentVolumeClaimSpec',
  translate(spec) {
    const metadata = { name: 'data', namespace: 'shop', uid: 'c' }
    const translation = claims.toHost(
      { kind: 'PersistentVolumeClaim', metadata, spec: { storageClassName: 'fast', ...spec } },
      view,
    )
    return 'object' in translation ? translation.object['spec'] : translation
  },
  samples: {
    'TypedLocalObjectReference+': { kind: 'PersistentVolumeClaim', name: 'one' },
    'TypedLocalObjectReference.kind': ['PersistentVolumeClaim', 'Other'],
    'TypedLocalObjectReference.apiGroup': ['', 'other'],
    'TypedObjectReference+': { kind: 'PersistentVolumeClaim', name: 'one' },
    'TypedObjectReference.kind': ['PersistentVolumeClaim', 'Other'],
    'TypedObjectReference.apiGroup': ['', 'other'],
  },
})
