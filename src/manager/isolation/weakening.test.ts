import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveIsolation } from './profiles.ts'
import { describeWeakening, findWeakenings } from './weakening.ts'

const resolve = ({ rules = {}, worker, ...isolation }) => ({
  worker,
  isolation: resolveIsolation(isolation, { namespace: 'a', name: 'b' }, { sandbox: 'gvisor' }),
  rules,
})
const compare = (before, after) => findWeakenings(resolve(before), resolve(after)).map(({ field }) => field)
const network = (networkPolicy) => ({ networkPolicy })
const limit = (bounds) => ({ limits: [{ type: 'Pod', ...bounds }] })
const rules = (given) => ({ rules: given })
const gold = { matchLabels: { tier: 'gold' } }

/** The field, the stricter settings and the weaker ones. */
const ORDERED = [
  ['isolation.podSecurity', { podSecurity: 'restricted' }, {}],
  ['isolation.podSecurity', {}, { profile: 'trusted' }],
  ['isolation.runtimeClass', { profile: 'sandboxed' }, network({})],
  ['isolation.runtimeClasses', { runtimeClasses: [] }, { runtimeClasses: ['runc'] }],
  ['isolation.nodeSelector', { nodeSelector: { a: '1', b: '2' } }, { nodeSelector: { a: '1' } }],
  ['isolation.tolerations', {}, { tolerations: [{ operator: 'Exists' }] }],
  ['isolation.networkPolicy', network({}), {}],
  ['isolation.networkPolicy', network({}), network({ enabled: false })],
  ['isolation.networkPolicy.ingress', network({}), network({ ingress: [{}] })],
  ['isolation.networkPolicy.egress', network({}), network({ egress: [{}] })],
  ['isolation.networkPolicy.publicEgress', network({ publicEgress: { enabled: false } }), network({})],
  ['isolation.networkPolicy.publicEgress', network({ publicEgress: { cidr: '8.0.0.0/8' } }), network({})],
  ['isolation.quota.pods', { quota: { pods: 5 } }, {}],
  ['isolation.quota.requests.cpu', { quota: { 'requests.cpu': '900m' } }, { quota: { 'requests.cpu': 1 } }],
  ['isolation.limits', limit({ max: { memory: '1Gi' } }), limit({ max: { memory: '2Gi' } })],
  ['isolation.limits', limit({ min: { cpu: '1' } }), {}],
  ['worker', { worker: 'dedicated' }, {}],
  ['rules.volumes', {}, rules({ volumes: ['nfs'] })],
  ['rules.storageClasses', rules({ storageClasses: ['fast-*'] }), {}],
  ['rules.storageClasses', rules({ classSelectors: { storageClasses: gold } }), {}],
  ['rules.classSelectors', {}, rules({ classSelectors: { ingressClasses: gold } })],
  ['rules.endpoints', rules({ endpoints: ['8.0.0.0/8'] }), {}],
  ['rules.hostNames', rules({ hostNames: ['*.example'] }), {}],
  ['rules.reservedTaints', {}, rules({ reservedTaints: [] })],
  ['rules.namespaceLabels', rules({ namespaceLabels: { a: 'b' } }), {}],
  ['rules.preemption', {}, rules({ preemption: true })],
  ['rules.exclusiveHosts', rules({ exclusiveHosts: true }), {}],
  ['rules.serviceAccount', {}, rules({ serviceAccount: 'admin' })],
]

test('findWeakenings names a weaker setting, and neither an equal nor a stricter one', () => {
  for (const [field, strict, weak] of ORDERED) {
    assert.deepEqual(compare(strict, weak), [field])
    assert.deepEqual([compare(weak, strict), compare(strict, strict), compare(weak, weak)], [[], [], []], field)
  }
})

test('findWeakenings counts a change without an order in both directions', () => {
  for (const [field, one, other] of [
    ['isolation.runtimeClass', { runtimeClass: 'kata' }, { runtimeClass: 'gvisor' }],
    ['isolation.networkPolicy.publicEgress', network({}), network({ publicEgress: { except: ['8.0.0.0/8'] } })],
    ['rules.patches', {}, rules({ patches: [{ kind: 'Pod' }] })],
  ])
    assert.deepEqual([compare(one, other), compare(other, one)], [[field], [field]])
})

test('describeWeakening shows both values', () => {
  const found = findWeakenings(resolve({ quota: { pods: 5 }, networkPolicy: {} }), resolve({}))
  assert.deepEqual(found.map(describeWeakening), [
    'isolation.networkPolicy (enabled -> disabled)',
    'isolation.quota.pods (5 -> none)',
  ])
})
