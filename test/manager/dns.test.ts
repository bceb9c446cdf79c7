/**
 * Sends the same queries to CoreDNS and to Tenantry's DNS server, with the same objects, and compares the full
 * responses. Known differences are listed with a reason, and each must still occur.
 */
import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { test } from 'node:test'
import { decode, encode } from 'dns-packet'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { NameServers } from '../../src/dns/name-servers.ts'
import { buildQuery, formatMessage } from '../../src/dns/message-fixture.ts'
import { createCluster, resources, type Client, type KubeObject } from '../../src/index.ts'
import { findCoreDns, startCoreDns } from '../support/coredns.ts'
import { skipWithout } from '../support/kubernetes.ts'

const http = { name: 'http', port: 80, protocol: 'TCP' }
const metrics = { name: 'metrics', port: 9000, protocol: 'UDP' }
const pod = { name: 'http', port: 8080, protocol: 'TCP' }

const SERVICES: readonly (readonly [name: string, spec: object])[] = [
  ['web', { clusterIP: '10.96.3.4', ports: [http, metrics] }],
  ['plain', { clusterIP: '10.96.3.5', ports: [{ port: 80 }] }],
  ['headless', { clusterIP: 'None', ports: [http] }],
  ['large', { clusterIP: 'None', ports: [http] }],
  ['portless', { clusterIP: 'None' }],
  ['unready', { clusterIP: 'None', ports: [http] }],
  ['published', { clusterIP: 'None', ports: [http], publishNotReadyAddresses: true }],
  ['out', { type: 'ExternalName', externalName: 'www.example.com' }],
  ['lost', { type: 'ExternalName', externalName: 'gone.example.com' }],
  ['inner', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' }],
  ['chain', { type: 'ExternalName', externalName: 'inner.default.svc.cluster.local' }],
  ['circle', { type: 'ExternalName', externalName: 'circle.default.svc.cluster.local' }],
  ['number', { type: 'ExternalName', externalName: '192.0.2.1' }],
]

const SLICES: readonly (readonly [service: string, ports: readonly object[], ...endpoints: object[]])[] = [
  ['web', [pod], { addresses: ['10.1.0.1'], conditions: { ready: true } }],
  [
    'headless',
    [pod, { ...metrics, port: 9001 }],
    { addresses: ['10.1.0.2'], hostname: 'pet-0', conditions: { ready: true } },
    { addresses: ['10.1.0.3'], conditions: {} },
    { addresses: ['10.1.0.4'], conditions: { ready: false } },
  ],
  [
    'headless',
    [pod],
    { addresses: ['fd00::2'], hostname: 'pet-0', conditions: { ready: true } },
    { addresses: ['fd00:5::'] },
  ],
  [
    'large',
    [pod],
    ...Array.from({ length: 90 }, (_, i) => ({ addresses: [`10.2.0.${i}`], conditions: { ready: true } })),
  ],
  ['portless', [], { addresses: ['10.1.0.6'], conditions: { ready: true } }],
  ['unready', [pod], { addresses: ['10.1.0.7'], conditions: { ready: false } }],
  ['published', [pod], { addresses: ['10.1.0.8'], conditions: { ready: true, serving: false } }],
]

const below = (service: string): string[] => [
  `${service}.default.svc.cluster.local`,
  ...[
    '_http._tcp',
    '_metrics._udp',
    '_http._udp',
    '_tcp',
    'http.tcp',
    'pet-0',
    '10-1-0-2',
    '10-1-0-3',
    '10-1-0-4',
    'fd00-5--0',
  ].map((prefix) => `${prefix}.${service}.default.svc.cluster.local`),
  `a.b.c.${service}.default.svc.cluster.local`,
]

const NAMES = [
  ...[...SERVICES.map(([name]) => name), 'missing', '*'].flatMap(below),
  'cluster.local',
  'svc.cluster.local',
  'pod.cluster.local',
  'default.svc.cluster.local',
  'default.pod.cluster.local',
  'missing.svc.cluster.local',
  'x.missing.svc.cluster.local',
  'x.cluster.local',
  'a.b.cluster.local',
  'dns-version.cluster.local',
  'x.dns-version.cluster.local',
  'dns.cluster.local',
  'CLUSTER.local',
  '10-5-0-1.default.pod.cluster.local',
  'fd05--1.default.pod.cluster.local',
  '10-5-0-1.kube-system.pod.cluster.local',
  '10-5-0-2.default.pod.cluster.local',
  '10-5-0-3.default.pod.cluster.local',
  'a.10-5-0-1.default.pod.cluster.local',
  'web.default.pod.cluster.local',
  'WEB.Default.SVC.Cluster.Local',
  'www.example.com',
  'gone.example.com',
  '4.3.96.10.in-addr.arpa',
  '2.0.1.10.in-addr.arpa',
  '3.0.1.10.in-addr.arpa',
  '4.0.1.10.in-addr.arpa',
  `2.${'0.'.repeat(27)}0.0.d.f.ip6.arpa`,
]
const TYPES = ['A', 'AAAA', 'SRV', 'CNAME', 'TXT', 'PTR', 'MX', 'NS', 'SOA', 'HINFO', 'AXFR']

interface Difference {
  readonly why: string
  /** @param theirs and `ours`: lines of {@link formatMessage}, in the same order */
  is(name: string, type: string, theirs: readonly string[], ours: readonly string[]): boolean
}

const [NONE, THERE] = ['nxdomain aa rd', 'noerror aa rd']

const DIFFERENCES: readonly Difference[] = [
  {
    why: 'a name exists when there are others below it (RFC 8020)',
    is: (name, _, theirs, ours) => /^(_tcp|dns)\./.test(name) && theirs[0] === NONE && ours[0] === THERE,
  },
  {
    why: 'a name exists for all types, or for none (RFC 2308); CoreDNS is sure of it for addresses only',
    is: (name, type, theirs, ours) =>
      (type === 'TXT' || name === 'dns-version.cluster.local' ? theirs : type === 'SOA' ? ours : [])[0] === NONE &&
      theirs.slice(1).join() === ours.slice(1).join(),
  },
  {
    why: 'a pod has one name, and no ports',
    is: (name, type) =>
      name.endsWith('10-5-0-1.default.pod.cluster.local') && (name.startsWith('a.') || type === 'SRV'),
  },
  {
    why: 'a pod may have two addresses; CoreDNS knows that from 1.15 on',
    is: (name, _, theirs) => name.startsWith('fd05--1') && theirs[0] === NONE,
  },
  {
    why: 'reverse lookups of private addresses are not forwarded (RFC 6303)',
    is: (name, type, theirs, ours) =>
      name.endsWith('.arpa') && ours[0] === NONE && (type !== 'PTR' || theirs[0]!.startsWith('nxdomain')),
  },
  {
    why: 'transfers of other zones are not forwarded',
    is: (_, type, __, ours) => type === 'AXFR' && ours[0] === 'refused rd',
  },
  {
    why: 'CoreDNS does not report its name when it only listens on loopback',
    is: (name, type, theirs) => type === 'NS' && name.toLowerCase() === 'cluster.local' && theirs[0] === THERE,
  },
]

/** Returns the sorted response over TCP, where it is not truncated. */
async function query(port: number, name: string, type: string): Promise<string[]> {
  const queryMessage = buildQuery(name, type, { size: 1232 })
  const socket = connect(port, '127.0.0.1')
  socket.write(Buffer.concat([Buffer.from([queryMessage.length >> 8, queryMessage.length]), queryMessage]))
  let response = Buffer.alloc(0)
  for await (const piece of socket) {
    response = Buffer.concat([response, piece as Buffer])
    if (response.length >= 2 && response.length >= 2 + response.readUInt16BE(0)) break
  }
  // SOA serial numbers are timestamps, and the letter case of names in records can vary.
  const lines = formatMessage(response.subarray(2)).map((line) =>
    line.replace(/(SOA \S+ \S+) \d+/, '$1 N').toLowerCase(),
  )
  return [lines[0]!, ...lines.slice(1).sort((a, b) => (a < b ? -1 : 1))]
}

/** A server for other zones. */
async function upstream(): Promise<{ port: number; close(): void }> {
  const socket = createSocket('udp4')
  socket.on('message', (message, from) => {
    const { id = 0, questions = [] } = decode(message)
    const [{ name, type } = { name: '', type: 'A' }] = questions
    const responses =
      type === 'A' && name === 'www.example.com' ? [{ type: 'A' as const, name, ttl: 5, data: '192.0.2.7' }] : []
    const code = name === 'www.example.com' ? 0 : 3
    socket.send(
      encode({ type: 'response', id, flags: 0x180 | code, questions, answers: responses }),
      from.port,
      from.address,
    )
  })
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve))
  return { port: socket.address().port, close: () => socket.close() }
}

async function fill(client: Client): Promise<void> {
  const namespace = 'default'
  const create = (
    resource: (typeof resources)[keyof typeof resources],
    name: string,
    rest: object,
  ): Promise<KubeObject> => {
    const apiVersion = resource.group === '' ? resource.version : `${resource.group}/${resource.version}`
    return client.create(resource, { apiVersion, kind: resource.kind, metadata: { name, namespace }, ...rest })
  }
  for (const [name, spec] of SERVICES) await create(resources.services, name, { spec })
  for (const [i, [service, ports, ...endpoints]] of SLICES.entries()) {
    const addressType = JSON.stringify(endpoints).includes('fd00') ? 'IPv6' : 'IPv4'
    const metadata = { name: `${service}-${i}`, namespace, labels: { 'kubernetes.io/service-name': service } }
    await create(resources.endpointslices, '', { metadata, addressType, ports, endpoints })
  }
  await create(resources.serviceaccounts, 'default', {})
  for (const [i, phase] of ['Running', 'Succeeded'].entries()) {
    const name = phase.toLowerCase()
    await create(resources.pods, name, { spec: { containers: [{ name, image: name }] } })
    const podIPs = [{ ip: `10.5.0.${i + 1}` }, { ip: `fd05::${i + 1}` }]
    const body = { status: { phase, podIP: podIPs[0]!.ip, podIPs } }
    await client.patch(resources.pods, name, { type: 'merge', body }, { namespace, subresource: 'status' })
  }
}

const skip = skipWithout(findCoreDns(), 'CoreDNS')

test('responses match those of CoreDNS', { skip }, async (t) => {
  await using cluster = await createCluster({ controllers: 'none', nodes: 0 })
  await fill(cluster.client)
  const others = await upstream()
  t.after(() => others.close())
  await using coredns = await startCoreDns({ kubeconfig: cluster.kubeconfig, resolver: `127.0.0.1:${others.port}` })
  const warnings: string[] = []
  const all = new NameServers({
    resolvers: [{ address: '127.0.0.1', port: others.port }],
    // Record TTLs do not decrease.
    clock: () => 0,
    rate: Infinity,
    timeout: () => 600_000,
    log: { warn: (text) => void warnings.push(text) },
  })
  // Over the network, as for a dedicated control plane: the first query waits for the state.
  const server = all.add({ id: 'a', open: () => new HttpsClient(parseKubeconfig(cluster.kubeconfig)) })
  t.after(() => server.close())
  const own = await server.listen()

  const found = new Set<Difference>()
  const unknown: string[] = []
  for (const name of NAMES) {
    await Promise.all(
      TYPES.map(async (type) => {
        const both = () => Promise.all([query(coredns.port, name, type), query(own, name, type)])
        let [theirs, ours] = await both()
        // The server for other zones is this process, and may have been late.
        for (let again = 0; again < 3 && `${theirs[0]} ${ours[0]}`.includes('servfail'); again++)
          [theirs, ours] = await both()
        if (theirs.join('\n') === ours.join('\n')) return
        const known = DIFFERENCES.find(({ is }) => is(name, type, theirs, ours))
        if (known === undefined)
          unknown.push(
            `${name} ${type}\n  CoreDNS: ${theirs.join('\n           ')}\n  ours:    ${ours.join('\n           ')}`,
          )
        else found.add(known)
      }),
    )
  }
  assert.equal(unknown.length, 0, `${unknown.length} differences:\n${unknown.join('\n')}`)
  assert.deepEqual(
    DIFFERENCES.filter((each) => !found.has(each)).map(({ why }) => why),
    [],
    'these differ no more',
  )
  assert.deepEqual(warnings, [])
})
