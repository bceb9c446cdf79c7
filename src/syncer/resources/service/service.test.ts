import assert from 'node:assert/strict'
import { test } from 'node:test'
import { invalid } from '../../../machinery/field.ts'
import { applyMergePatch } from '../../../machinery/patch/merge.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import type { Service } from '../../../machinery/types/kinds.ts'
import { fieldsSuite } from '../../policy/fields.suite.ts'
import { tenantView } from '../../fixture.ts'
import { diffRequestedSpec, collides, SERVICE_FIELDS, services } from './service.ts'

const view = tenantView()
/** The host's translation of the selector `app: web`. */
const hostSelector = { app: 'web', 'tenantry.dev/cluster-uid': view.tenant.uid }

const service = (spec: object, more: object = {}) =>
  ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web', namespace: 'shop', uid: 's' },
    spec,
    ...more,
  }) as KubeObject & Service

/** The spec of the host Service after the tenant's change is applied. */
function after(tenant: object, host: object): KubeObject['spec'] {
  const desired = services.toHost(service(tenant), view) as { object: KubeObject }
  const change = services.buildPatch(desired.object, service(host))
  return change && (applyMergePatch(service(host), change.body) as KubeObject)['spec']
}

const hostAssigned = {
  clusterIP: '10.0.0.1',
  clusterIPs: ['10.0.0.1'],
  ipFamilies: ['IPv4'],
  ipFamilyPolicy: 'SingleStack',
}
const port = (port_: number, nodePort?: number) => ({
  port: port_,
  protocol: 'TCP',
  ...(nodePort !== undefined && { nodePort }),
})

test('buildPatch ignores the addresses, node ports and defaults that the host sets', () => {
  const host = {
    ...hostAssigned,
    type: 'NodePort',
    sessionAffinity: 'None',
    internalTrafficPolicy: 'Cluster',
    ports: [port(80, 30080)],
  }
  assert.equal(after({ type: 'NodePort', ports: [port(80, 31111)] }, host), undefined)
})

fieldsSuite({
  fields: SERVICE_FIELDS,
  type: 'io.k8s.api.core.v1.ServiceSpec',
  translate(spec) {
    const translation = services.toHost(service(spec), view)
    return 'object' in translation ? translation.object['spec'] : translation
  },
  // Other types have no external traffic policy.
  samples: { 'ServiceSpec+': { type: 'LoadBalancer' }, 'ServiceSpec.type': ['NodePort', 'LoadBalancer'] },
})

test('toHost warns about a rejected field and syncs the other fields', () => {
  const spec = {
    type: 'ClusterIP',
    externalTrafficPolicy: 'Local',
    externalIPs: ['10.0.0.1'],
    selector: { app: 'web' },
  }
  const translation = services.toHost(service(spec), view) as { object: KubeObject; warnings: string[] }
  assert.deepEqual(translation.object['spec'], { type: 'ClusterIP', selector: hostSelector })
  assert.match(translation.warnings.join(), /^spec\.externalIPs is not synced to the host/)
  assert.equal('warnings' in services.toHost(service({ ...spec, externalIPs: [] }), view), false)
})

test('an optional field that the host rejects is dropped, and the others are kept', () => {
  const buildRejection = (...list: [field: string, why: string][]) =>
    errors.invalid(
      { group: '', kind: 'Service' },
      'web',
      list.map(([field, why]) => invalid(field, 0, why)),
    )
  const spec = {
    clusterIP: '10.9.9.9',
    clusterIPs: ['10.9.9.9'],
    type: 'NodePort',
    ports: [port(80, 31111)],
    trafficDistribution: 'New',
  }
  const reduce = (...list: [field: string, why: string][]) => services.omitRejected!({ spec }, buildRejection(...list))
  const { clusterIP: _ip, clusterIPs: _ips, ...rest } = spec
  assert.deepEqual(reduce(['spec.clusterIPs', 'taken'])?.body, { spec: rest })
  const { trafficDistribution: _distribution, ...known } = rest
  assert.deepEqual(reduce(['spec.clusterIPs', 'taken'], ['spec.trafficDistribution', 'unknown'])?.body, { spec: known })
  assert.deepEqual(reduce(['spec.ports[0].nodePort', 'taken'])?.body, { spec: { ...spec, ports: [port(80)] } })
  for (const field of ['spec.ports[0].port', 'spec.selector', 'metadata.name', 'spec.loadBalancerClass'])
    assert.equal(reduce([field, 'wrong']), undefined, field)
  const health = errors.internal(
    'failed to allocate requested HealthCheck NodePort 31000: provided port is already allocated',
  )
  assert.deepEqual(
    services.omitRejected!({ spec: { type: 'LoadBalancer', healthCheckNodePort: 31_000 } }, health)?.body,
    { spec: { type: 'LoadBalancer' } },
  )
})

test('buildPatch requests the node port of a new port and keeps those of existing ports', () => {
  const host = { ...hostAssigned, type: 'NodePort', ports: [port(80, 30080)] }
  assert.deepEqual(after({ type: 'NodePort', ports: [port(443, 31111), port(80, 31112)] }, host).ports, [
    port(443, 31111),
    port(80, 30080),
  ])
})

test('diffRequestedSpec applies the requested node ports, IP families and addresses', () => {
  const host = { ...hostAssigned, type: 'NodePort', selector: hostSelector, ports: [port(80, 30080)] }
  const requested = {
    type: 'NodePort',
    ipFamilyPolicy: 'PreferDualStack',
    selector: { app: 'web' },
    ports: [port(80, 31111)],
  }
  const { object } = services.toHost(service(requested), view) as { object: Service }
  assert.deepEqual(diffRequestedSpec(object, service(host)), {
    ipFamilyPolicy: 'PreferDualStack',
    ports: [port(80, 31111)],
  })
  assert.ok(collides(service(host), service({ ports: [port(1, 30080)] })))
  assert.ok(collides(service(host), service({ clusterIPs: ['10.0.0.1'] })))
  assert.ok(
    !collides(
      service({ clusterIPs: ['None'], ports: [port(80)] }),
      service({ clusterIPs: ['None'], ports: [port(80)] }),
    ),
  )
})

test('buildPatch removes node ports when the type no longer has them', () => {
  const host = { ...hostAssigned, type: 'NodePort', ports: [port(80, 30080)] }
  assert.deepEqual(after({ type: 'ClusterIP', ports: [port(80)] }, host), {
    ...hostAssigned,
    type: 'ClusterIP',
    ports: [port(80)],
  })
})

test('buildPatch removes the fields and selector keys that the tenant removed', () => {
  const host = {
    type: 'LoadBalancer',
    selector: { app: 'web', tier: 'a' },
    loadBalancerSourceRanges: ['10.0.0.0/8'],
    publishNotReadyAddresses: true,
    sessionAffinity: 'ClientIP',
    sessionAffinityConfig: { clientIP: { timeoutSeconds: 1 } },
    loadBalancerClass: 'the-hosts',
  }
  assert.deepEqual(after({ type: 'LoadBalancer', selector: { app: 'web' }, sessionAffinity: 'None' }, host), {
    type: 'LoadBalancer',
    selector: hostSelector,
    sessionAffinity: 'None',
    loadBalancerClass: 'the-hosts',
  })
})

test('buildPatch keeps a missing or empty selector from selecting pods', () => {
  const none = { 'tenantry.dev/cluster-uid': 'none' }
  for (const selector of [undefined, {}]) {
    const single = tenantView({ mode: 'single' })
    const translation = services.toHost(service({ selector, type: 'ClusterIP' }), single) as { object: KubeObject }
    assert.equal(translation.object['spec'].selector, undefined)
    const change = services.buildPatch(translation.object, service({ type: 'ClusterIP', selector: { app: 'web' } }))
    assert.deepEqual(change, { type: 'merge', body: { spec: { selector: { app: null, ...none } } } })
    for (const kept of [none, undefined])
      assert.equal(services.buildPatch(translation.object, service({ type: 'ClusterIP', selector: kept })), undefined)
  }
})

test('toTenant copies addresses, IP families and node ports', () => {
  const host = service({ ...hostAssigned, type: 'NodePort', ports: [port(80, 30080), port(81, 30081)] }, { status: {} })
  const tenant = service({ type: 'NodePort', clusterIP: '10.9.9.9', ports: [port(81), port(80, 30080)] })
  assert.deepEqual(services.toTenant!(tenant, host, view), {
    patch: { spec: { ...hostAssigned, ports: [port(81, 30081), port(80, 30080)] } },
  })
})

test('toTenant copies nothing while the types differ, for ExternalName, or when up to date', () => {
  const status = { loadBalancer: {} }
  const upward = (tenant: object, host: object) =>
    services.toTenant!(service(tenant, { status }), service(host, { status }), view)
  assert.deepEqual(upward({ type: 'ClusterIP' }, { ...hostAssigned, type: 'NodePort' }), {})
  assert.deepEqual(upward({ type: 'ExternalName' }, { type: 'ExternalName' }), {})
  assert.deepEqual(upward({ ...hostAssigned, type: 'ClusterIP' }, { ...hostAssigned, type: 'ClusterIP' }), {})
})

test('values that toTenant copies cause no write to the host', () => {
  const host = service({ ...hostAssigned, type: 'NodePort', ports: [port(80, 30080)] })
  const { patch } = services.toTenant!(service({ type: 'NodePort', ports: [port(80)] }), host, view)
  const now = applyMergePatch(service({ type: 'NodePort', ports: [port(80)] }), patch!) as KubeObject
  assert.equal(after(now['spec'], host['spec']), undefined)
})
