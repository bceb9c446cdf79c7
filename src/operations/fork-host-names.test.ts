import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCollisionCheck } from './fork-host-names.ts'

const OFFERS = { ingressClasses: ['public'], gateways: ['infra/edge'] }
const NO_PARENTS = { ingressClasses: [], gateways: [] }
const metadata = { namespace: 'default', name: 'shop' }
const ingress = (spec) => ({ metadata, spec: { ingressClassName: 'public', rules: [{ host: 'shop' }], ...spec } })
const route = (parent) => ({ metadata, spec: { parentRefs: [parent], hostnames: ['shop'] } })
const append = (variable, kind = 'Ingress', path = 'spec.rules[*].host') => [
  { kind, path, expression: `value + '.' + ${variable}` },
]

function listCollisions(object, patches = [], parents = NO_PARENTS, hasRun = true) {
  const status = { endpoint: 'https://a', rules: { ...OFFERS, patches } }
  const cluster = (name) => ({ metadata: { namespace: 'team', name }, spec: {}, status })
  const fork = { ...cluster('pr-17'), ...(!hasRun && { status: { phase: 'Paused' } }) }
  return createCollisionCheck(fork, cluster('base'), parents)(object.spec.parentRefs ? 'HTTPRoute' : 'Ingress', object)
}

test('createCollisionCheck compares the names after the patches of each cluster', () => {
  for (const hasRun of [true, false]) {
    const list = (object, patches) => listCollisions(object, patches, NO_PARENTS, hasRun)
    assert.deepEqual(list(ingress()), ['shop'])
    assert.deepEqual(list(ingress(), append('cluster.name')), [])
    assert.deepEqual(list(ingress(), append('cluster.namespace')), ['shop.team'])
    assert.deepEqual(list(ingress({ tls: [{ hosts: ['shop'] }] }), append('cluster.name')), ['shop'])
    const shared = route({ namespace: 'infra', name: 'edge' })
    assert.deepEqual(list(shared, append('cluster.name')), ['shop'])
    assert.deepEqual(list(shared, append('cluster.name', 'HTTPRoute', 'spec.hostnames[*]')), [])
  }
})

test('createCollisionCheck leaves out objects that no shared controller of the host serves', () => {
  const own = {
    ingressClasses: [{ metadata: { name: 'public' } }],
    gateways: [{ metadata: { namespace: 'infra', name: 'edge' } }],
  }
  assert.deepEqual(listCollisions(ingress(), [], own), [])
  assert.deepEqual(listCollisions(route({ namespace: 'infra', name: 'edge' }), [], own), [])
  assert.deepEqual(listCollisions(ingress({ ingressClassName: 'other' })), [])
  assert.deepEqual(listCollisions(route({ name: 'other' })), [])
})
