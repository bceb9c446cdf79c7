import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../../../machinery/object.ts'
import { applyDnsConfig } from './dns.ts'

const SEARCHES = ['shop.svc.cluster.local', 'svc.cluster.local', 'cluster.local']

function used(
  spec: KubeObject['spec'],
  servers = ['10.96.0.7'],
): { spec: KubeObject['spec']; warnings: readonly string[] } {
  const warnings = applyDnsConfig(spec, 'shop', servers)
  return { spec, warnings }
}

test('applyDnsConfig points cluster-first pods at the virtual cluster', () => {
  const wanted = {
    dnsPolicy: 'None',
    dnsConfig: {
      nameservers: ['10.96.0.7'],
      searches: SEARCHES,
      options: [
        { name: 'ndots', value: '5' },
        { name: 'attempts', value: '5' },
      ],
    },
  }
  assert.deepEqual(used({}).spec, wanted)
  assert.deepEqual(used({ dnsPolicy: 'ClusterFirst' }).spec, wanted)
  assert.deepEqual(used({ dnsPolicy: 'ClusterFirstWithHostNet', hostNetwork: true }).spec, {
    ...wanted,
    hostNetwork: true,
  })
})

test('applyDnsConfig leaves other DNS policies unchanged', () => {
  const others = [
    { dnsPolicy: 'Default' },
    { dnsPolicy: 'ClusterFirst', hostNetwork: true },
    { dnsPolicy: 'None', dnsConfig: { nameservers: ['192.0.2.1'] } },
  ]
  for (const spec of others) assert.deepEqual(used(structuredClone(spec)).spec, spec)
  assert.deepEqual(used({}, []).spec, {})
})

test("applyDnsConfig appends the pod's entries and prefers its options", () => {
  const dnsConfig = {
    nameservers: ['192.0.2.1', '10.96.0.7', '192.0.2.2', '192.0.2.3'],
    searches: ['corp.example', 'svc.cluster.local'],
    options: [{ name: 'ndots', value: '2' }, { name: 'edns0' }],
  }
  const { spec, warnings } = used({ dnsConfig }, ['10.96.0.7'])
  assert.deepEqual(spec.dnsConfig, {
    nameservers: ['10.96.0.7', '192.0.2.1', '192.0.2.2'],
    searches: [...SEARCHES, 'corp.example'],
    options: [{ name: 'ndots', value: '2' }, { name: 'attempts', value: '5' }, { name: 'edns0' }],
  })
  assert.equal(warnings.length, 1)
  assert.match(warnings[0]!, /left out: 192\.0\.2\.3$/)
})

test('applyDnsConfig truncates search lists to the Kubernetes limits', () => {
  const searches = Array.from({ length: 32 }, (_, i) => `${'x'.repeat(60)}.${'y'.repeat(30)}.${i}.example`)
  const { spec } = used({ dnsConfig: { searches } })
  assert.ok(spec.dnsConfig.searches.join(' ').length <= 2048)
  assert.ok(spec.dnsConfig.searches.length <= 32)
  assert.deepEqual(spec.dnsConfig.searches.slice(0, 3), SEARCHES)
})

test("applyDnsConfig puts the node's search domains between the cluster's and the pod's", () => {
  const spec: KubeObject['spec'] = { dnsConfig: { searches: ['own.example', 'corp.example'] } }
  applyDnsConfig(spec, 'shop', ['10.96.0.7'], ['corp.example', 'lab.example'])
  assert.deepEqual(spec.dnsConfig.searches, [...SEARCHES, 'corp.example', 'lab.example', 'own.example'])
})
