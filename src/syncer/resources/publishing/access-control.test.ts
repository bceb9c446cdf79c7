import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantView } from '../../fixture.ts'
import { gateways } from '../gateway/gateways.ts'
import { httpRoutes } from '../gateway/routes.ts'
import { ingresses } from '../ingress.ts'
import { services } from '../service/service.ts'
import { kindsOf } from '../registry.ts'
import { translateToHost } from '../translation.ts'
import { invalid } from '../../../machinery/field.ts'
import { errors } from '../../../machinery/status.ts'
import { restrictsAccess } from './access-control.ts'

const NGINX = 'nginx.ingress.kubernetes.io'
const SERVICE = 'service.beta.kubernetes.io'
const OFFICE = '198.51.100.0/24'

const RESTRICTING: Record<string, string> = {
  [`${NGINX}/whitelist-source-range`]: OFFICE,
  [`${NGINX}/denylist-source-range`]: OFFICE,
  [`${NGINX}/auth-type`]: 'basic',
  [`${NGINX}/auth-url`]: 'https://login.example/check',
  [`${NGINX}/auth-tls-verify-client`]: 'on',
  [`${NGINX}/enable-modsecurity`]: 'true',
  [`${NGINX}/server-snippet`]: 'location /admin { deny all; }',
  [`${NGINX}/configuration-snippet`]: 'add_header X-A "b"; if ($http_x_key != "k") { return 403; }',
  'nginx.org/basic-auth-secret': 'users',
  'nginx.com/jwt-key': 'key',
  'haproxy.org/allow-list': OFFICE,
  'haproxy.org/client-ca': 'ca',
  'haproxy-ingress.github.io/oauth': 'oauth2_proxy',
  'haproxy.router.openshift.io/ip_whitelist': OFFICE,
  'traefik.ingress.kubernetes.io/router.middlewares': 'shop-login@kubernetescrd',
  'traefik.ingress.kubernetes.io/router.entrypoints': 'office',
  'traefik.ingress.kubernetes.io/router.tls.options': 'shop-mtls@kubernetescrd',
  'traefik.frontend.auth.basic': 'user:hash',
  'konghq.com/plugins': 'key-auth',
  'k8s.apisix.apache.org/blocklist-source-range': OFFICE,
  'ingress.pomerium.io/policy': '[]',
  'zalando.org/skipper-filter': 'basicAuth("f")',
  'alb.ingress.kubernetes.io/inbound-cidrs': OFFICE,
  'alb.ingress.kubernetes.io/scheme': 'internal',
  'alb.ingress.kubernetes.io/security-groups': 'sg-1',
  'alb.ingress.kubernetes.io/wafv2-acl-arn': 'arn',
  'alb.ingress.kubernetes.io/mutual-authentication': '[]',
  'alb.ingress.kubernetes.io/conditions.web': '[]',
  'appgw.ingress.kubernetes.io/use-private-ip': 'true',
  'cloud.google.com/backend-config': '{"default":"iap"}',
  'networking.gke.io/load-balancer-type': 'Internal',
  [`${SERVICE}/aws-load-balancer-internal`]: '0.0.0.0/0',
  [`${SERVICE}/aws-load-balancer-security-groups`]: 'sg-1',
  [`${SERVICE}/azure-allowed-service-tags`]: 'AzureCloud',
  [`${SERVICE}/azure-allowed-ip-ranges`]: OFFICE,
  [`${SERVICE}/do-loadbalancer-allow-rules`]: `cidr:${OFFICE}`,
  [`${SERVICE}/linode-loadbalancer-firewall-acl`]: '{}',
  'oci.oraclecloud.com/oci-network-security-groups': 'id',
  'load-balancer.hetzner.cloud/disable-public-network': 'true',
  'metallb.io/address-pool': 'internal',
  'edge.example.com/ipAllowList': OFFICE,
}

const HARMLESS: Record<string, string> = {
  [`${NGINX}/rewrite-target`]: '/',
  [`${NGINX}/ssl-redirect`]: 'true',
  [`${NGINX}/auth-realm`]: 'Shop',
  [`${NGINX}/enable-modsecurity`]: 'false',
  [`${NGINX}/whitelist-source-range`]: '0.0.0.0/0, ::/0',
  [`${NGINX}/limit-whitelist`]: OFFICE,
  [`${NGINX}/configuration-snippet`]: `more_set_headers "Content-Security-Policy: default-src 'self'; img-src *";`,
  'traefik.ingress.kubernetes.io/router.entrypoints': 'web, websecure',
  'alb.ingress.kubernetes.io/scheme': 'internet-facing',
  'alb.ingress.kubernetes.io/auth-type': 'none',
  'alb.ingress.kubernetes.io/ssl-policy': 'ELBSecurityPolicy-TLS13-1-2-2021-06',
  'networking.gke.io/internal-load-balancer-allow-global-access': 'true',
  'load-balancer.hetzner.cloud/use-private-ip': 'true',
  'external-dns.alpha.kubernetes.io/internal-hostname': 'a.example',
  'cert-manager.io/private-key-algorithm': 'ECDSA',
  'checksum/auth': 'abc',
  'example.com/author': 'team',
  'meta.helm.sh/release-name': 'internal',
  whitelist: 'a note',
}

test('restrictsAccess recognises the access control of common controllers and clouds', () => {
  assert.deepEqual(
    Object.keys(RESTRICTING).filter((key) => !restrictsAccess(key, RESTRICTING[key]!)),
    [],
  )
})

test('restrictsAccess passes annotations that restrict nothing', () => {
  assert.deepEqual(
    Object.keys(HARMLESS).filter((key) => restrictsAccess(key, HARMLESS[key]!)),
    [],
  )
})

const objectOf = (kind: string, spec: object, annotations = {}) => ({
  kind,
  metadata: { name: 'web', namespace: 'shop', uid: 'u', annotations },
  spec,
})
const ingressOf = (annotations = {}) =>
  objectOf('Ingress', { ingressClassName: 'public', defaultBackend: { service: { name: 'web' } } }, annotations)
const classes = { public: 'host' } as const
const reasonOf = (translation: object): string => ('absent' in translation ? String(translation.absent) : 'synced')

test('an Ingress is synced only together with all of its restrictions', () => {
  const annotations = { [`${NGINX}/auth-type`]: 'basic', [`${NGINX}/auth-secret`]: 'users' }
  const under = (...allowed: string[]) =>
    reasonOf(ingresses.toHost(ingressOf(annotations), tenantView({ classes, rules: { annotations: allowed } })))
  assert.match(under(`${NGINX}/auth-secret`), /not published.*auth-type; ask the host administrator/)
  assert.equal(under(`${NGINX}/auth-*`), 'synced')
})

test('an Ingress stays off the host when CORS would be on without its list of origins', () => {
  const annotations = { [`${NGINX}/enable-cors`]: 'true', [`${NGINX}/cors-allow-origin`]: 'https://shop.example' }
  const under = (...allowed: string[]) =>
    reasonOf(ingresses.toHost(ingressOf(annotations), tenantView({ classes, rules: { annotations: allowed } })))
  assert.match(under(`${NGINX}/enable-cors`), /cors-allow-origin/)
  assert.equal(under(), 'synced')
})

test('a restriction on a backend keeps Ingresses and routes off the host, but not the Service', () => {
  const backend = objectOf('Service', { type: 'ClusterIP' }, { 'konghq.com/plugins': 'key-auth' })
  const route = objectOf('HTTPRoute', {
    parentRefs: [{ namespace: 'edge', name: 'shared' }],
    rules: [{ backendRefs: [{ name: 'web' }] }],
  })
  for (const annotations of [[], ['konghq.com/*']]) {
    const view = tenantView({ classes, services: [backend], rules: { gateways: ['edge/*'], annotations } })
    assert.equal(reasonOf(services.toHost(backend, view)), 'synced')
    assert.match(reasonOf(ingresses.toHost(ingressOf(), view)), /Service shop\/web.*konghq\.com\/plugins/)
    assert.match(reasonOf(httpRoutes.toHost(route, view)), /Service shop\/web.*konghq\.com\/plugins/)
  }
})

test('routes and custom resources stay off the host without their restrictions', () => {
  const customResources = { 'routes.route.openshift.io': { kind: 'Route', version: 'v1' } }
  const view = tenantView({ rules: { gateways: ['edge/*'], customResources } })
  const kinds = kindsOf(view.rules)
  const spec = { parentRefs: [{ namespace: 'edge', name: 'shared' }] }
  for (const descriptor of [httpRoutes, kinds.of(kinds.custom[0]!)]) {
    const translate = (annotations: object) =>
      reasonOf(descriptor.toHost(objectOf(descriptor.kind, spec, annotations), view))
    assert.equal(translate({}), 'synced')
    assert.match(translate({ 'haproxy.router.openshift.io/ip_whitelist': OFFICE }), /ip_whitelist/)
  }
})

test('a custom resource that may hold data is not deleted from the host over an annotation', () => {
  const customResources = {
    'clusters.db.example': { kind: 'Cluster', version: 'v1' },
    'httpproxies.projectcontour.io': { kind: 'HTTPProxy', version: 'v1' },
  }
  const view = tenantView({ rules: { customResources } })
  const kinds = kindsOf(view.rules)
  const outcomes = kinds.custom.map((kind) => {
    const object = objectOf(kinds.of(kind).kind, {}, { 'db.example/allowlist': OFFICE })
    return Object.keys(kinds.of(kind).toHost(object, view, objectOf(object.kind, {})))
  })
  assert.deepEqual(outcomes, [['rejected'], ['absent']])
})

test('a load balancer gets the source ranges of its annotation, unless the field is set', () => {
  const annotations = { [`${SERVICE}/load-balancer-source-ranges`]: ` ${OFFICE}, 203.0.113.0/24` }
  const rangesOf = (spec: object) => {
    const translation = services.toHost(
      objectOf('Service', { type: 'LoadBalancer', ...spec }, annotations),
      tenantView(),
    )
    return 'object' in translation && translation.object['spec'].loadBalancerSourceRanges
  }
  assert.deepEqual(rangesOf({}), [OFFICE, '203.0.113.0/24'])
  assert.deepEqual(rangesOf({ loadBalancerSourceRanges: ['192.0.2.0/24'] }), ['192.0.2.0/24'])
})

test('a load balancer is not created without the source ranges or the class that the host rejects', () => {
  const spec = { type: 'LoadBalancer', loadBalancerSourceRanges: [OFFICE], loadBalancerClass: 'example.com/internal' }
  for (const field of ['spec.LoadBalancerSourceRanges', 'spec.loadBalancerClass']) {
    const rejection = errors.invalid({ group: '', kind: 'Service' }, 'web', [invalid(field, 0, 'rejected')])
    assert.equal(services.omitRejected!({ spec }, rejection), undefined, field)
  }
})

const gatewayWith = (spec: object, rules = {}): string =>
  reasonOf(
    gateways.toHost(objectOf('Gateway', { gatewayClassName: 'public', ...spec }), tenantView({ classes, rules })),
  )

test('a Gateway stays off the host when dropped infrastructure or TLS options restrict access', () => {
  const annotations = { [`${SERVICE}/aws-load-balancer-scheme`]: 'internal' }
  assert.match(gatewayWith({ infrastructure: { annotations } }), /^spec\.infrastructure .*aws-load-balancer-scheme/)
  assert.match(gatewayWith({ infrastructure: { parametersRef: { name: 'mine' } } }), /parametersRef/)
  assert.equal(gatewayWith({ infrastructure: { labels: { team: 'shop' } } }), 'synced')
  const tls = { options: { 'gateway.istio.io/tls-terminate-mode': 'MUTUAL' } }
  assert.match(gatewayWith({ listeners: [{ name: 'https', tls }] }), /^spec\.listeners\[0\]\.tls\.options/)
})

test('a Gateway gets only addresses that the host administrator offers', () => {
  const offered = { addresses: ['203.0.113.0/24'] }
  assert.match(gatewayWith({ addresses: [{ value: '203.0.113.7' }] }), /^spec\.addresses\[0\].*offered: none/)
  assert.equal(gatewayWith({ addresses: [{ value: '203.0.113.7' }] }, offered), 'synced')
  assert.match(
    gatewayWith({ addresses: [{ value: '203.0.113.7' }, { value: '192.0.2.7' }] }, offered),
    /addresses\[1\]/,
  )
  for (const type of ['Hostname', 'NamedAddress'])
    assert.match(gatewayWith({ addresses: [{ type, value: 'edge.example' }] }, offered), /names an address of the host/)
  assert.equal(gatewayWith({ addresses: [{ type: 'IPAddress' }] }), 'synced')
})

test('a load balancer whose annotation requests an address outside the offered ranges stays off the host, unless it has it', () => {
  const key = 'metallb.io/loadBalancerIPs'
  const view = tenantView({ rules: { annotations: [key], addresses: ['203.0.113.0/24'] } })
  const service = objectOf('Service', { type: 'LoadBalancer' }, { [key]: '192.0.2.7' })
  assert.match(reasonOf(services.toHost(service, view)), /requests the address 192\.0\.2\.7/)
  assert.equal(translateToHost(view, 'Service', service, service).object!.metadata.annotations![key], '192.0.2.7')
})

test("a load balancer gets neither an address of the host's own nor one outside the offered ranges", () => {
  const request = (loadBalancerIP: string, addresses: string[] = []) =>
    reasonOf(
      services.toHost(
        objectOf('Service', { type: 'LoadBalancer', loadBalancerIP }),
        tenantView({ rules: { addresses } }),
      ),
    )
  assert.match(request('10.96.0.1'), /^spec\.loadBalancerIP .*belongs to the host cluster/)
  assert.match(request('169.254.20.10'), /belongs to the host cluster/)
  assert.equal(request('192.0.2.7'), 'synced')
  assert.match(request('192.0.2.7', ['203.0.113.0/24']), /offered: 203\.0\.113\.0\/24/)
})
