import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantView } from '../../fixture.ts'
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
      missing: ['security/vault', 'default/kubernetes', 'shop/vault', 'corp/login'],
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
