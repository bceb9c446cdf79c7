import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Informer, InformerEvent } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isInRange } from '../../machinery/ip.ts'
import { MAX_PUBLIC_RANGES } from '../policy/pod-ranges.ts'
import { tenantView } from '../fixture.ts'
import { EMPTY_INFORMER } from './optional-informer.ts'
import { networkPolicies, createIsolationPolicy } from '../resources/network-policy.ts'
import { HostAddressBook, hostAddresses, RANGE_RETENTION_MS } from './addresses.ts'
import { allows } from '../resources/network-policy-fixture.ts'

const nodeWith = (annotations = {}, status = {}): KubeObject => ({
  metadata: { annotations },
  spec: { podCIDRs: ['10.244.7.0/24'] },
  status,
})
const openedBy = (node: KubeObject, pods: string[] = []) =>
  hostAddresses({ nodes: [node], services: [], servers: [], pods }).nodes

test("hostAddresses opens Calico's tunnel addresses instead of the start of a node's range", () => {
  const calico = { 'projectcalico.org/IPv4VXLANTunnelAddr': '10.244.130.64' }
  assert.deepEqual(openedBy(nodeWith(calico)), ['10.244.130.64/32'])
  const canal = { 'projectcalico.org/IPv4Address': '192.0.2.10/24', 'flannel.alpha.coreos.com/backend-type': 'vxlan' }
  assert.deepEqual(openedBy(nodeWith(canal)), ['10.244.7.0/31'])
})

test('hostAddresses opens no address that a pod has or may get', () => {
  assert.deepEqual(openedBy(nodeWith(), ['10.244.7.1']), ['10.244.7.0/32'])
  assert.deepEqual(openedBy(nodeWith(), ['192.168.3.4']), [])
})

function createInformer(objects: KubeObject[]) {
  const handlers: ((event: InformerEvent) => void)[] = []
  const informer: Informer = {
    ...EMPTY_INFORMER,
    list: () => objects,
    onEvent(handler) {
      handlers.push(handler)
      return () => undefined
    },
  }
  const emit = (type: 'add' | 'delete', object: KubeObject): void => {
    if (type === 'add') objects.push(object)
    else objects.splice(objects.indexOf(object), 1)
    for (const handler of handlers) handler({ type, object })
  }
  return { informer, emit }
}

function bookOf(node: KubeObject, hostPods: string[] = []) {
  const [pods, nodes] = [createInformer([]), createInformer([node])]
  const warnings: string[] = []
  const time = { ms: 0 }
  const book = new HostAddressBook({
    client: { list: async () => ({ metadata: {}, items: [] }) },
    nodes: nodes.informer,
    pods: pods.informer,
    ranges: () => [],
    listHostPods: async () => new Set(hostPods),
    steady: () => time.ms,
    onChange: () => warnings.push('changed'),
    onGuessesChange: () => warnings.push('guessed'),
    warn: (message) => warnings.push(message),
  })
  book.start()
  /** Returns the function that deletes the pod. */
  const addPod = (podIP: string) => {
    const object = { metadata: {}, status: { podIP } }
    pods.emit('add', object)
    return () => pods.emit('delete', object)
  }
  return { book, warnings, addPod, nodes, time }
}

test('HostAddressBook guesses a range at the first pod in it, and keeps it between short-lived pods', async () => {
  const { book, warnings, addPod, time } = bookOf(nodeWith())
  book.noteIsolation()
  assert.deepEqual(book.guessed, [])
  for (let i = 1; i <= 5; i++) {
    addPod(`198.19.${i}.7`)()
    time.ms += RANGE_RETENTION_MS - 1
    await book.refreshApiServers()
  }
  assert.deepEqual(
    [warnings, book.current.pods],
    [
      ['changed', 'guessed'],
      ['10.244.0.0/16', '198.19.0.0/16'],
    ],
  )
  time.ms += 1
  await book.refreshApiServers()
  assert.deepEqual([warnings.length, book.guessed, book.current.pods], [4, [], ['10.244.0.0/16']])
})

test('HostAddressBook bounds the ranges and their changes, however the pods are scattered', () => {
  const { book, warnings, addPod } = bookOf(nodeWith())
  assert.deepEqual(book.current.guessed, [])
  const addresses = Array.from({ length: 2 * MAX_PUBLIC_RANGES }, (_, i) => [
    `44.${i}.0.1`,
    `2001:db8:${i.toString(16)}::1`,
  ]).flat()
  for (const address of addresses) {
    addPod(address)
    assert.ok(
      book.current.pods.some((range) => isInRange(address, range)),
      address,
    )
    assert.ok(book.current.guessed.length <= 2 * MAX_PUBLIC_RANGES)
  }
  warnings.length = 0
  for (const address of addresses) addPod(`${address}0`)
  assert.deepEqual(warnings, [])
  assert.ok(!book.current.pods.some((range) => isInRange('8.8.8.8', range)))
})

test("HostAddressBook is ready for isolation only with the public ranges of the host's own pods", async () => {
  const { book } = bookOf(nodeWith(), ['2001:db8:1:a::7', '192.168.3.4'])
  await book.ready()
  assert.deepEqual(book.current.guessed, [])
  book.noteIsolation()
  await book.ready()
  assert.deepEqual(book.current.pods, ['10.244.0.0/16', '2001:db8:1::/56'])
})

test('HostAddressBook guesses nothing for the pods of a deleted node, or of one that it sees late', () => {
  const { book, addPod, nodes } = bookOf(nodeWith())
  book.noteIsolation()
  const node = { metadata: {}, spec: { podCIDRs: ['10.245.0.0/24'] } }
  addPod('10.245.0.9')
  assert.deepEqual(book.guessed, ['10.0.0.0/8'])
  nodes.emit('add', node)
  assert.deepEqual(book.guessed, [])
  nodes.emit('delete', node)
  assert.deepEqual([book.guessed, book.current.pods], [[], ['10.244.0.0/15']])
})

test('HostAddressBook closes an opened address as soon as a pod gets it', () => {
  const { book, warnings, addPod } = bookOf(nodeWith())
  assert.deepEqual(book.current.nodes, ['10.244.7.0/31'])
  addPod('10.244.7.9')
  assert.deepEqual(warnings, [])
  addPod('10.244.7.1')
  assert.deepEqual([warnings, book.current.nodes], [['changed'], ['10.244.7.0/32']])
})

test('HostAddressBook warns once, and only on a host with Cilium', () => {
  const cilium = bookOf(nodeWith({}, { conditions: [{ type: 'NetworkUnavailable', reason: 'CiliumIsUp' }] }))
  const other = bookOf(nodeWith())
  for (const { book } of [cilium, cilium, other]) book.warnOfPlugin()
  assert.deepEqual([cilium.warnings.length, other.warnings.length], [1, 0])
  assert.match(cilium.warnings[0]!, /policyCIDRMatchMode/)
})

test('network isolation allows DNS and the API server at their cluster IPs, and nothing else there', () => {
  const endpoint = { portName: '', addresses: ['10.9.0.2'], port: 40_002 }
  const servers = [
    { ...endpoint, role: 'dns', protocol: 'UDP', clusterIPs: ['10.96.0.21'] },
    { ...endpoint, role: 'api', protocol: 'TCP', clusterIPs: ['10.96.0.22'] },
    { ...endpoint, role: 'dns', protocol: 'TCP', clusterIPs: [] },
  ] as const
  const view = tenantView({ isolation: { networkPolicy: {} }, servers })
  const translation = networkPolicies.toHost(createIsolationPolicy('shop', 'isolation:egress', 'u'), view)
  assert.ok('object' in translation)
  const cluster = { namespaces: { shop: {} }, policies: [{ namespace: 'shop', spec: translation.object['spec'] }] }
  const from = { namespace: 'shop', labels: { 'tenantry.dev/cluster-uid': view.tenant.uid }, ip: '10.1.0.9', ports: [] }
  const isAllowed = (ip: string, protocol: string, port: number) =>
    allows(cluster, { from, to: { ip }, protocol, port })
  assert.deepEqual([isAllowed('10.96.0.21', 'UDP', 53), isAllowed('10.96.0.22', 'TCP', 443)], [true, true])
  assert.deepEqual([isAllowed('10.96.0.10', 'TCP', 53), isAllowed('10.96.0.1', 'TCP', 443)], [false, false])
})
