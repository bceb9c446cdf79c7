import { fieldsSuite } from '../policy/fields.suite.ts'
import { tenantView } from '../fixture.ts'
import { INGRESS_FIELDS, ingresses } from './ingress.ts'

const view = tenantView({ classes: { public: 'host' } })

fieldsSuite({
  fields: INGRESS_FIELDS,
  type: 'io.k8s.api.networking.v1.IngressSpec',
  translate(spec) {
    const metadata = { name: 'web', namespace: 'shop', uid: 'i' }
    const translation = ingresses.toHost(
      { kind: 'Ingress', metadata, spec: { ingressClassName: 'public', ...spec } },
      view,
    )
    return 'object' in translation ? translation.object['spec'] : translation
  },
  samples: { 'IngressBackend+': { service: { name: 'one', port: { number: 80 } } } },
})
