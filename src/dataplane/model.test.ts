import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { getRuleKey, type Rules } from './contract.ts'
import { diffRules } from './diff.ts'
import { CLUSTER, buildHostService, buildHostSlice } from './fixture.ts'
import { ServiceModel } from './model.ts'
import { parseService, parseSlice } from './objects.ts'

const NODE = 'node-1'

function modelOf(
  services: readonly ReturnType<typeof buildHostService>[],
  slices: readonly ReturnType<typeof buildHostSlice>[],
) {
  const model = new ServiceModel()
  for (const one of services) model.setService(`host/${one.metadata.name!}`, parseService(one))
  for (const one of slices) model.setSlice(`host/${one.metadata.name!}`, parseSlice(one, NODE))
  return model
}

const summarise = (rules: Rules): Record<string, string> =>
  Object.fromEntries([...rules].map(([key, { endpoints }]) => [key, endpoints.join(', ')]))

test('ServiceModel routes each address and port to endpoints of the same IP family and port name', () => {
  const ports = [
    { name: 'web', port: 80 },
    { name: 'dns', port: 53, protocol: 'UDP' },
  ]
  const six = {
    ...buildHostSlice('a', 'a6', [{ addresses: ['fd01::1'] }], [{ name: 'web', protocol: 'TCP', port: 8080 }]),
    addressType: 'IPv6',
  }
  const four = buildHostSlice(
    'a',
    'a4',
    [{ addresses: ['10.0.0.2'] }, { addresses: ['10.0.0.1'] }],
    [
      { name: 'web', protocol: 'TCP', port: 8080 },
      { name: 'dns', protocol: 'UDP', port: 5353 },
    ],
  )
  const model = modelOf([buildHostService('a', ['10.96.0.1', 'fd00::1'], { ports })], [four, six])
  assert.deepEqual(summarise(model.getRules(CLUSTER)), {
    'tcp 10.96.0.1 80': '10.0.0.1 8080, 10.0.0.2 8080',
    'udp 10.96.0.1 53': '10.0.0.1 5353, 10.0.0.2 5353',
    'tcp fd00::1 80': 'fd01::1 8080',
    'udp fd00::1 53': '',
  })
})

test('ServiceModel uses terminating endpoints only if no endpoint is ready', () => {
  const draining = { addresses: ['10.0.0.1'], conditions: { ready: false, serving: true, terminating: true } }
  const broken = { addresses: ['10.0.0.2'], conditions: { ready: false, serving: false } }
  const ready = { addresses: ['10.0.0.3'], conditions: { ready: true } }
  const model = modelOf([buildHostService('a', ['10.96.0.1'])], [buildHostSlice('a', 's', [draining, broken])])
  assert.deepEqual(summarise(model.getRules(CLUSTER)), { 'tcp 10.96.0.1 80': '10.0.0.1 8080' })
  model.setSlice('host/s', parseSlice(buildHostSlice('a', 's', [draining, broken, ready]), NODE))
  assert.deepEqual(summarise(model.getRules(CLUSTER)), { 'tcp 10.96.0.1 80': '10.0.0.3 8080' })
})

test('ServiceModel routes to local endpoints only with internalTrafficPolicy Local', () => {
  const endpoints = [
    { addresses: ['10.0.0.1'], nodeName: NODE },
    { addresses: ['10.0.0.2'], nodeName: 'other' },
  ]
  const model = modelOf(
    [buildHostService('a', ['10.96.0.1'], { internalTrafficPolicy: 'Local' })],
    [buildHostSlice('a', 's', endpoints)],
  )
  assert.deepEqual(summarise(model.getRules(CLUSTER)), { 'tcp 10.96.0.1 80': '10.0.0.1 8080' })
})

test('ServiceModel has no rules for headless and ExternalName Services', () => {
  const model = modelOf(
    [
      buildHostService('a', ['None']),
      buildHostService('b', ['10.96.0.1'], { type: 'ExternalName', externalName: 'x' }),
    ],
    [buildHostSlice('a', 's', [{ addresses: ['10.0.0.1'] }])],
  )
  assert.deepEqual(summarise(model.getRules(CLUSTER)), {})
})

test('ServiceModel lets two tenants use the same addresses', () => {
  const model = modelOf(
    [buildHostService('a', ['10.96.0.1']), buildHostService('b', ['10.96.0.1'], {}, 'tenantry/team-b')],
    [buildHostSlice('a', 'a', [{ addresses: ['10.0.0.1'] }]), buildHostSlice('b', 'b', [{ addresses: ['10.0.0.2'] }])],
  )
  assert.deepEqual(summarise(model.getRules(CLUSTER)), { 'tcp 10.96.0.1 80': '10.0.0.1 8080' })
  assert.deepEqual(summarise(model.getRules('tenantry/team-b')), { 'tcp 10.96.0.1 80': '10.0.0.2 8080' })
})

test('ServiceModel returns the same rules after a change that does not affect routing', () => {
  const endpoints = [{ addresses: ['10.0.0.1'] }, { addresses: ['10.0.0.2'] }]
  const model = modelOf([buildHostService('a', ['10.96.0.1'])], [buildHostSlice('a', 's', endpoints)])
  const before = model.getRules(CLUSTER)
  model.setSlice('host/s', parseSlice(buildHostSlice('a', 's', endpoints.toReversed()), NODE))
  model.setService('host/a', parseService(buildHostService('a', ['10.96.0.1'], { selector: { app: 'web' } })))
  assert.equal(model.getRules(CLUSTER), before)
})

const names = fc.constantFrom('a', 'b', 'c')
const clusters = fc.constantFrom(CLUSTER, 'tenantry/team-b')
const steps = fc.array(
  fc.oneof(
    fc.record({
      kind: fc.constant('service' as const),
      name: names,
      cluster: clusters,
      ports: fc.uniqueArray(fc.constantFrom(80, 443), { minLength: 1 }),
      gone: fc.boolean(),
    }),
    fc.record({
      kind: fc.constant('slice' as const),
      name: fc.constantFrom('s', 't', 'u'),
      service: names,
      endpoints: fc.array(fc.integer({ min: 1, max: 5 })),
      gone: fc.boolean(),
    }),
  ),
  { maxLength: 20 },
)

test('ServiceModel and its diffs converge on the current objects for any order of events', () => {
  fc.assert(
    fc.property(steps, (all) => {
      const model = new ServiceModel()
      const services = new Map<string, ReturnType<typeof buildHostService>>()
      const slices = new Map<string, ReturnType<typeof buildHostSlice>>()
      const applied = new Map<string, Rules>()
      for (const step of all) {
        const { name } = step
        if (step.kind === 'service') {
          const address = `10.96.0.${name.charCodeAt(0)}`
          const ports = step.ports.map((port) => ({ name: String(port), port }))
          const service = buildHostService(name, [address], { ports }, step.cluster)
          if (step.gone) services.delete(name)
          else services.set(name, service)
          model.setService(`host/${name}`, step.gone ? undefined : parseService(service))
        } else {
          const endpoints = step.endpoints.map((last) => ({ addresses: [`10.0.0.${last}`] }))
          const slice = buildHostSlice(step.service, name, endpoints, [{ name: '80', protocol: 'TCP', port: 8080 }])
          if (step.gone) slices.delete(name)
          else slices.set(name, slice)
          model.setSlice(`host/${name}`, step.gone ? undefined : parseSlice(slice, NODE))
        }
        for (const cluster of [CLUSTER, 'tenantry/team-b']) {
          const now = model.getRules(cluster)
          const mirror: Record<string, string> = {}
          for (const { metadata, spec } of services.values()) {
            if (metadata.annotations!['tenantry.dev/cluster'] !== cluster) continue
            const own = [...slices.values()].filter(
              (slice) => slice.metadata.labels!['kubernetes.io/service-name'] === metadata.name,
            )
            const there = own.flatMap((slice) => slice['endpoints'].map((one: any) => `${one.addresses[0]} 8080`)) // oxlint-disable-line
            for (const { port } of spec.ports)
              mirror[`tcp ${spec.clusterIP} ${port}`] =
                port === 80 ? [...new Set<string>(there)].toSorted().join(', ') : ''
          }
          assert.deepEqual(summarise(now), mirror)
          const before = applied.get(cluster) ?? new Map()
          const { added = [], changed = [], removed: gone = [] } = diffRules(before, now) ?? {}
          const routes = new Map(before)
          for (const rule of gone) assert.ok(routes.delete(getRuleKey(rule)))
          for (const rule of added) assert.ok(!routes.has(getRuleKey(rule)))
          for (const rule of changed) assert.notDeepEqual(routes.get(getRuleKey(rule)), rule)
          for (const rule of [...added, ...changed]) routes.set(getRuleKey(rule), rule)
          assert.deepEqual(summarise(routes), summarise(now))
          applied.set(cluster, now)
        }
      }
    }),
  )
})
