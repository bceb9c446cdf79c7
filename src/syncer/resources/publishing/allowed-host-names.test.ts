import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tenantView } from '../../fixture.ts'
import { expandHostNames } from '../../policy/host-name-rules.ts'
import { checkRules } from '../../policy/rule-validation.ts'
import { translateToHost } from '../translation.ts'

const OWN = 'shop.acme.apps.example'
const FOREIGN = 'shop.other.apps.example'
const gateway = {
  metadata: { name: 'own', namespace: 'shop' },
  spec: { gatewayClassName: 'public', listeners: [{ name: 'l' }] },
}
const view = tenantView({
  classes: { public: 'host' },
  gateways: [gateway],
  rules: { hostNames: ['*.{name}.apps.example', '{namespace}.example'], gateways: ['edge/*'], annotations: ['*/*'] },
})

const translate = (kind, spec: object, annotations = {}) =>
  translateToHost(view, kind, { kind, metadata: { name: 'web', namespace: 'shop', uid: 'u', annotations }, spec })

function assertVerdict(kind: string, spec: object, denied: RegExp | undefined, annotations = {}): void {
  const { object, warnings } = translate(kind, spec, annotations)
  assert.equal(object === undefined, denied !== undefined, JSON.stringify([kind, spec, annotations, warnings]))
  if (denied !== undefined) assert.match(warnings[0]!, denied)
}

const NOT_ALLOWED =
  /does not allow the host name .* \(rule hostNames\); allowed: \*\.acme\.apps\.example, team\.example$/
const CATCH_ALL = /only certain host names are allowed/

test('the rule hostNames limits the rules, certificates and aliases of an Ingress', () => {
  const check = (spec: object, denied?: RegExp, annotations?: object) =>
    assertVerdict('Ingress', { ingressClassName: 'public', rules: [{ host: OWN }], ...spec }, denied, annotations)
  for (const host of [OWN, `a.${OWN}`, '*.acme.apps.example', 'team.example']) check({ rules: [{ host }] })
  for (const host of [FOREIGN, 'acme.apps.example', 'x.notacme.apps.example', '*.apps.example', 'a.team.example'])
    check({ rules: [{ host: OWN }, { host }] }, NOT_ALLOWED)
  check({ rules: [{}] }, CATCH_ALL)
  check({ rules: [{ host: '' }] }, CATCH_ALL)
  check({ defaultBackend: { service: { name: 'web' } } }, CATCH_ALL)
  check({ tls: [{ hosts: ['*.acme.apps.example'] }] })
  check({ tls: [{ hosts: ['*.apps.example'] }] }, NOT_ALLOWED)
  check({}, NOT_ALLOWED, { 'nginx.ingress.kubernetes.io/server-alias': `a.${OWN},${FOREIGN}` })
  check({}, CATCH_ALL, { 'nginx.ingress.kubernetes.io/server-alias': `~.*|${OWN}` })
  check({}, CATCH_ALL, { 'alb.ingress.kubernetes.io/conditions.web': '[{"field":"host-header"}]' })
})

test('the rule hostNames limits every kind of route that has host names', () => {
  const [shared, own] = [[{ namespace: 'edge', name: 'public' }], [{ name: 'own' }]]
  for (const kind of ['HTTPRoute', 'GRPCRoute', 'TLSRoute']) {
    for (const parentRefs of [shared, own]) {
      assertVerdict(kind, { parentRefs, hostnames: [OWN] }, undefined)
      assertVerdict(kind, { parentRefs, hostnames: [OWN, FOREIGN] }, NOT_ALLOWED)
    }
    assertVerdict(kind, { parentRefs: shared, hostnames: [] }, CATCH_ALL)
    assertVerdict(kind, { parentRefs: own }, undefined)
  }
  assertVerdict('TCPRoute', { parentRefs: shared }, undefined)
})

test('the rule hostNames limits the listeners of a Gateway', () => {
  const check = (listener: object, denied?: RegExp) =>
    assertVerdict('Gateway', { gatewayClassName: 'public', listeners: [{ name: 'l', ...listener }] }, denied)
  check({ protocol: 'HTTP', hostname: '*.acme.apps.example' })
  check({ protocol: 'TCP' })
  check({ protocol: 'HTTPS', hostname: FOREIGN }, /^spec\.listeners\[0\]\.hostname: .*does not allow/)
  check({ protocol: 'HTTP' }, CATCH_ALL)
})

test('a Service is synced without an annotation that names a foreign host', () => {
  const key = 'external-dns.alpha.kubernetes.io/hostname'
  const spec = { type: 'ClusterIP', ports: [{ port: 80 }] }
  assert.equal(translate('Service', spec, { [key]: `${OWN}.` }).object!.metadata.annotations![key], `${OWN}.`)
  const { object, warnings } = translate('Service', spec, { [key]: `${OWN}, ${FOREIGN}` })
  assert.equal(object!.metadata.annotations![key], undefined)
  assert.match(warnings[0]!, /^the annotation external-dns.* is not synced: .*shop\.other\.apps\.example/)
})

test('expandHostNames gives a cluster with a dot in its name no domain inside that of another cluster', () => {
  const patterns = ['*.{name}.apps.example', '*.{namespace}.example']
  assert.deepEqual(expandHostNames(patterns, { namespace: 'team', name: 'shop.acme' }), ['*.team.example'])
})

test('checkRules rejects host name patterns with inner wildcards or unknown variables', () => {
  for (const pattern of ['*-{name}.example', 'a.*.example', '{cluster}.example', 'Example.com', ''])
    assert.throws(() => checkRules({ hostNames: ['*', pattern] }), { message: /^hostNames\[1\]: / })
})
