import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { tenantPod, tenantView } from '../../fixture.ts'
import { translateToHost } from '../translation.ts'
import { ingresses } from '../ingress.ts'
import { translateAnnotationReferences } from './annotation-references.ts'
import { translateDnsName } from './dns-names.ts'

const NGINX = 'nginx.ingress.kubernetes.io'
const ALB = 'alb.ingress.kubernetes.io'
const MIDDLEWARES = 'traefik.ingress.kubernetes.io/router.middlewares'

const ingressOf = (annotations: Record<string, string>, spec = {}) => ({
  kind: 'Ingress',
  metadata: { name: 'web', namespace: 'shop', uid: 'u', annotations },
  spec: { ingressClassName: 'public', ...spec },
})

for (const mode of ['namespaces', 'single'] as const) {
  const viewWith = (rules = {}) =>
    tenantView({
      mode,
      classes: { public: 'host' },
      namespaces: { shop: {}, default: {} },
      missing: [
        'security/vault',
        'default/kubernetes',
        'shop/vault',
        'corp/login',
        '1/0x7f',
        'internal/google',
        'internal/corp',
        'shop/2130706433',
      ],
      rules: { annotations: ['*/*'], ...rules },
    })
  const view = viewWith()
  const { placement } = view.tenant
  const web = placement.name('shop', 'web')
  const webName = `${web}.${placement.namespace('shop')}.svc.cluster.local`
  const translate = (key: string, value: string, within = view) => {
    const { annotations, problems } = translateAnnotationReferences(within, ingressOf({ [key]: value }))
    return annotations[key] ?? problems.get(key) ?? ''
  }

  test(`translateDnsName resolves every form of a Service's name to the tenant's Service (${mode})`, () => {
    for (const name of ['web.shop.svc.cluster.local', 'WEB.shop.svc.cluster.local.', 'web.shop.svc', 'web.shop', 'web'])
      assert.equal(translateDnsName(view, name, 'shop'), webName, name)
    assert.equal(translateDnsName(view, 'web-0.web.shop.svc', 'other'), `web-0.${webName}`)
    const custom = viewWith({ clusterDomain: 'host.example' })
    for (const name of ['web.shop.svc.cluster.local', 'web.shop.svc.host.example'])
      assert.equal(translateDnsName(custom, name, 'shop'), webName.replace('cluster.local', 'host.example'))
  })

  test(`translateDnsName never leaves a name of the host's Services (${mode})`, () => {
    const missing = `${placement.sealedName('security', 'vault', 63)}.${placement.namespace('security')}.svc.cluster.local`
    assert.equal(translateDnsName(view, 'vault.security.svc.cluster.local', 'shop'), missing)
    for (const name of ['vault.security', 'vault', 'kubernetes.default'])
      assert.equal(translateDnsName(view, name, 'shop'), `${name}.`)
    for (const name of ['db.example.com', 'a.b.svc.example.org', 'www.login.corp.de', '192.0.2.1'])
      assert.equal(translateDnsName(view, name, 'shop'), name)
  })

  test(`annotations name the tenant's Services, Secrets and ConfigMaps on the host (${mode})`, () => {
    assert.equal(translate(`${NGINX}/default-backend`, 'web'), web)
    assert.equal(translate('nginx.org/grpc-services', 'web, web'), `${web},${web}`)
    assert.equal(translate('nginx.org/rewrites', 'serviceName=web rewrite=/'), `serviceName=${web} rewrite=/`)
    assert.equal(
      translate(`${NGINX}/auth-url`, 'http://web.shop.svc:4180/a?b=$host'),
      `http://${webName}:4180/a?b=$host`,
    )
    assert.equal(translate(`${NGINX}/mirror-target`, 'http://web.shop$request_uri'), `http://${webName}$request_uri`)
    assert.equal(translate(`${NGINX}/auth-url`, 'https://$host/oauth2/auth'), 'https://$host/oauth2/auth')
    const ingress = ingressOf({
      [`${NGINX}/custom-headers`]: 'default/headers',
      [`${ALB}/auth-idp-oidc`]: '{"secretName":"oidc"}',
    })
    assert.deepEqual(translateAnnotationReferences(view, ingress).annotations, {
      [`${NGINX}/custom-headers`]: `${placement.namespace('default')}/${placement.sealedName('default', 'headers')}`,
      [`${ALB}/auth-idp-oidc`]: JSON.stringify({ secretName: placement.sealedName('shop', 'oidc') }),
    })
    assert.deepEqual(ingresses.uses!(ingress, view), ['ConfigMap/default/headers', 'Secret/shop/oidc'])
  })

  test(`a name that cannot be rewritten is a problem that names the annotation (${mode})`, () => {
    assert.match(translate(`${NGINX}/auth-url`, 'http://login.$namespace.svc/'), /auth-url has no fixed host name/)
    assert.match(translate(`${NGINX}/auth-secret`, 'file:///users'), /auth-secret does not name a Secret/)
    assert.match(translate(`${ALB}/actions.split`, '{'), /actions\.split is not valid JSON/)
    assert.match(
      translate('konghq.com/plugins', 'login'),
      /kongplugins\.configuration\.konghq\.com, which is not synced/,
    )
    assert.match(translate('projectcontour.io/tls-cert-namespace', 'default'), /names a namespace of the host/)
  })

  test(`a snippet's targets are rewritten, and any other name of a Service in it is a problem (${mode})`, () => {
    const snippet = (value: string) => translate(`${NGINX}/server-snippet`, value)
    assert.equal(
      snippet('location /a { proxy_pass http://web.shop.svc:80/; } location /b { grpc_pass "web:9000"; }'),
      `location /a { proxy_pass http://${webName}:80/; } location /b { grpc_pass "${webName}:9000"; }`,
    )
    for (const same of [
      'proxy_set_header Host web.shop.svc;',
      'proxy_pass http://upstream_balancer;',
      'return 301 https://$server_name ;',
    ])
      assert.equal(snippet(same), same)
    assert.match(snippet('set $to vault.security.svc;'), /names a Service where the name cannot be rewritten/)
    assert.match(snippet('proxy_pass http://$to;'), /has no fixed host name/)
    assert.match(snippet('proxy_pass http://10.0.0.1;'), /rule externalNames/)
    assert.match(snippet('server_name other.example.com;'), /sets server_name/)
    assert.match(translate('haproxy.org/backend-config-snippet', 'server a db.other.svc:80'), /names a Service/)
  })

  test(`a URL names the host's network only if the rule externalNames has a pattern for it (${mode})`, () => {
    // prettier-ignore
    const internal = [
      '10.1.2.3', '169.254.169.254', '[::1]', '[::ffff:10.1.2.3]', '0x7f.1', '2130706433', 'LOCALHOST.',
      'metadata.google.internal', 'a.b.cluster.local', 'app.10-1-2-3.wildcard.example.com', '1.10.1.2.3.example.com',
    ]
    for (const name of internal)
      assert.match(translate(`${NGINX}/auth-url`, `http://${name}/`), /rule externalNames/, name)
    assert.match(translate(`${NGINX}/auth-url`, 'http://[fe80::1%25eth0]/'), /no fixed host name/)
    const isKept = (name: string, externalNames: string[]) =>
      translate(`${NGINX}/auth-url`, `http://${name}/`, viewWith({ externalNames })) === `http://${name}/`
    for (const name of ['login.example.com', '198.51.100.7', '[2001:db8::1]']) assert.ok(isKept(name, ['*']), name)
    assert.ok(isKept('10.1.2.3', ['10.1.2.3']) && isKept('a.sso.corp.internal', ['*.corp.internal']))
    assert.ok(!isKept('login.example.com', ['*.example.org']))
    assert.ok(translate(`${NGINX}/auth-url`, 'http://web/', viewWith({ externalNames: [] })).includes(webName))
  })

  test(`the rule addresses bounds the addresses in annotations of load balancers (${mode})`, () => {
    const bounded = viewWith({ addresses: ['203.0.113.0/24'] })
    assert.equal(
      translate('metallb.io/loadBalancerIPs', '203.0.113.1, 203.0.113.2', bounded),
      '203.0.113.1, 203.0.113.2',
    )
    assert.match(
      translate('projectcalico.org/loadBalancerIPs', '["203.0.113.1","192.0.2.1"]', bounded),
      /requests the address 192/,
    )
  })

  test(`a pod's annotations name the tenant's networks and Secrets, or keep the pod off the host (${mode})`, () => {
    const NETWORKS = 'k8s.v1.cni.cncf.io/networks'
    const VAULT = 'vault.hashicorp.com/tls-secret'
    const rule = { kind: 'NetworkAttachmentDefinition', version: 'v1', shared: ['infra/*'] }
    const offered = viewWith({ customResources: { 'network-attachment-definitions.k8s.cni.cncf.io': rule } })
    const podWith = (annotations: Record<string, string>) =>
      tenantPod({}, { metadata: { ...tenantPod().metadata, annotations } })
    const onHost = (key: string, value: string, within = offered, host?: KubeObject) => {
      const { object, warnings } = translateToHost(within, 'Pod', podWith({ [key]: value }), host)
      return object?.metadata.annotations![key] ?? warnings.join()
    }
    const own = (namespace: string) => ({
      name: placement.name(namespace, 'net'),
      namespace: placement.namespace(namespace),
    })
    const joined = (namespace: string) => `${own(namespace).namespace}/${own(namespace).name}`
    assert.equal(
      onHost(NETWORKS, 'net@eth1, other/net,infra/vlan'),
      `${joined('shop')}@eth1,${joined('other')},infra/vlan`,
    )
    assert.deepEqual(
      JSON.parse(onHost(NETWORKS, '[{"name":"net","namespace":"infra","NameSpace":"other","mac":"m"}]')),
      [{ mac: 'm', ...own('other') }],
    )
    assert.equal(onHost(NETWORKS, 'infra/vlan', view), 'infra/vlan')
    assert.equal(onHost(VAULT, 'ca'), placement.sealedName('shop', 'ca'))
    assert.equal(onHost(VAULT, 'ca', offered, podWith({ [VAULT]: 'ca' })), 'ca')
    assert.match(onHost(VAULT, 'other/ca'), /only name objects in its own namespace/)
    assert.match(onHost('sidecar.istio.io/userVolume', '{}'), /would mount objects of the host/)
    for (const key of [NETWORKS, VAULT, `${NGINX}/server-snippet`])
      assert.match(onHost(key, 'a', tenantView({ mode })), /hidden from host controllers/)
  })

  test(`a Traefik middleware is the tenant's or the host administrator's, never another tenant's (${mode})`, () => {
    const offered = viewWith({
      customResources: { 'middlewares.traefik.io': { kind: 'Middleware', version: 'v1alpha1' } },
    })
    assert.equal(
      translate(MIDDLEWARES, 'default-login@kubernetescrd,edge-gzip@kubernetescrd', offered),
      `${placement.namespace('default')}-${placement.name('default', 'login')}@kubernetescrd,edge-gzip@kubernetescrd`,
    )
    assert.match(translate(MIDDLEWARES, 'default-login@kubernetescrd'), /middlewares\.traefik\.io, which is not synced/)
    for (const other of ['tc-other-shop-0123456789ab-login', 'team-login-x-shop-x-other'])
      assert.match(translate(MIDDLEWARES, `${other}@kubernetescrd`, offered), /in no namespace of this virtual cluster/)
  })

  test(`actions and conditions of the AWS controller fit their backends on the host (${mode})`, () => {
    const backends = [
      { name: 'split', port: { name: 'use-annotation' } },
      { name: 'web', port: { number: 80 } },
    ]
    const spec = { rules: [{ http: { paths: backends.map((service) => ({ backend: { service } })) } }] }
    const annotations = {
      [`${ALB}/actions.split`]: '{"targetGroups":[{"ServiceName":"web"}]}',
      [`${ALB}/conditions.web`]: '[1]',
    }
    const translation = ingresses.toHost(ingressOf(annotations, spec), view)
    assert.ok('object' in translation)
    const paths: { backend: { service: { name: string } } }[] = translation.object['spec'].rules[0].http.paths
    assert.deepEqual(
      paths.map(({ backend }) => backend.service.name),
      ['split', web],
    )
    assert.deepEqual(translation.annotations, {
      [`${ALB}/actions.split`]: `{"targetGroups":[{"ServiceName":"${web}"}]}`,
      [`${ALB}/conditions.${web}`]: '[1]',
    })
    assert.match(JSON.stringify(ingresses.toHost(ingressOf({}, spec), view)), /needs the annotation .*actions\.split/)
  })
}

test('an Ingress has the class annotation on the host if the tenant wrote it, or if only the annotation works', () => {
  const CLASS = 'kubernetes.io/ingress.class'
  const view = tenantView({ classes: { public: 'host', gce: 'host' } })
  const classOn = (annotations: Record<string, string>, ingressClassName?: string) => {
    const translation = ingresses.toHost(ingressOf(annotations, { ingressClassName }), view)
    return 'object' in translation ? translation.annotations![CLASS] : JSON.stringify(translation)
  }
  assert.equal(classOn({ [CLASS]: 'public' }), 'public')
  assert.equal(classOn({}, 'gce'), 'gce')
  assert.equal(classOn({}, 'public'), undefined)
  assert.match(classOn({ [CLASS]: 'internal' }, 'public')!, /is internal, but spec\.ingressClassName is public/)
})
