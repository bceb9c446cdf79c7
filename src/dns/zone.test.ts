import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { resources } from '../client/resources.ts'
import type { ZoneOptions } from './contract.ts'
import { encode } from './encode.ts'
import { createZoneCluster, type ZoneCluster } from './fixture.ts'
import { readQuery, type Query } from './query.ts'
import { render } from './reply.ts'
import { buildQuery, formatMessage } from './message-fixture.ts'
import { ClusterView } from './view.ts'
import { Zone } from './zone.ts'
import { runWithBudget, WorkBudget } from '../machinery/work-budget.ts'
import { MAX_QUERY_STEPS } from './answerer.ts'

let cluster: ZoneCluster
let view: ClusterView
const http = { name: 'http', port: 80, protocol: 'TCP' }
const web = { name: 'http', port: 8080, protocol: 'TCP' }

before(async () => {
  cluster = await createZoneCluster()
  const { service, slice } = cluster
  await service('kubernetes', { clusterIP: '10.96.0.1', ports: [{ name: 'https', port: 443, protocol: 'TCP' }] })
  await service('web', { clusterIP: '10.96.3.4', ports: [http, { port: 81, name: 'x', protocol: 'UDP' }] })
  await service('plain', { clusterIP: '10.96.3.5', ports: [{ port: 80 }] })
  await service('headless', { clusterIP: 'None', ports: [http] })
  await slice('headless', ['my-pet=10.3.0.100', '10.3.0.1', '10.3.0.2!'], [web])
  await slice('headless', ['my-pet=fd00::64', 'fd00:1::'], [web])
  await service('none-ready', { clusterIP: 'None', ports: [http] })
  await slice('none-ready', ['10.3.0.3!'], [web])
  await service('foo', { type: 'ExternalName', externalName: 'www.example.com' })
  await service('inner', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' })
  await service('second', { type: 'ExternalName', externalName: 'inner.default.svc.cluster.local.' })
  await service('circle', { type: 'ExternalName', externalName: 'round.default.svc.cluster.local' })
  await service('round', { type: 'ExternalName', externalName: 'circle.default.svc.cluster.local' })
  await service('number', { type: 'ExternalName', externalName: '192.0.2.1' })
  view = new ClusterView(cluster.open(), () => 1_700_000_000_000)
})
after(async () => {
  await view.close()
  await cluster[Symbol.asyncDispose]()
})

function resolveText(name: string, type: string, options?: ZoneOptions): string {
  const queryBytes = buildQuery(name, type)
  const query = readQuery(queryBytes) as Query
  const answer = new Zone(options).answer(query, view)
  if (answer === undefined) return 'forwarded'
  const message = render(encode(query, answer), query, { queryBytes, tcp: true, age: 0, rotation: 0 })
  return [
    ...formatMessage(message),
    ...(answer.externalTarget === undefined ? [] : [`rest ${JSON.stringify(answer.externalTarget)}`]),
  ].join('\n')
}

const SOA = 'authority cluster.local 5 SOA ns.dns.cluster.local hostmaster.cluster.local 1700000000 7200 1800 86400 5'
const NONE = `NXDOMAIN aa rd\n${SOA}`
const EMPTY = `NOERROR aa rd\n${SOA}`

test('Zone answers the examples of the Kubernetes DNS specification', () => {
  const examples: readonly (readonly [name: string, type: string, ...records: string[]])[] = [
    ['dns-version.cluster.local', 'TXT', 'dns-version.cluster.local 28800 TXT "1.1.0"'],
    ['kubernetes.default.svc.cluster.local', 'A', 'kubernetes.default.svc.cluster.local 5 A 10.96.0.1'],
    [
      '_https._tcp.kubernetes.default.svc.cluster.local',
      'SRV',
      '_https._tcp.kubernetes.default.svc.cluster.local 5 SRV 0 100 443 kubernetes.default.svc.cluster.local',
      'additional kubernetes.default.svc.cluster.local 5 A 10.96.0.1',
    ],
    ['1.0.96.10.in-addr.arpa', 'PTR', '1.0.96.10.in-addr.arpa 5 PTR kubernetes.default.svc.cluster.local'],
    [
      'headless.default.svc.cluster.local',
      'A',
      'headless.default.svc.cluster.local 5 A 10.3.0.100',
      'headless.default.svc.cluster.local 5 A 10.3.0.1',
    ],
    [
      'headless.default.svc.cluster.local',
      'AAAA',
      'headless.default.svc.cluster.local 5 AAAA fd00::64',
      'headless.default.svc.cluster.local 5 AAAA fd00:1::',
    ],
    ['my-pet.headless.default.svc.cluster.local', 'A', 'my-pet.headless.default.svc.cluster.local 5 A 10.3.0.100'],
    ['my-pet.headless.default.svc.cluster.local', 'AAAA', 'my-pet.headless.default.svc.cluster.local 5 AAAA fd00::64'],
    ['10-3-0-1.headless.default.svc.cluster.local', 'A', '10-3-0-1.headless.default.svc.cluster.local 5 A 10.3.0.1'],
    [
      '_http._tcp.headless.default.svc.cluster.local',
      'SRV',
      ...['my-pet', '10-3-0-1', 'fd00-1--0'].map(
        (host) =>
          `_http._tcp.headless.default.svc.cluster.local 5 SRV 0 25 8080 ${host}.headless.default.svc.cluster.local`,
      ),
      'additional my-pet.headless.default.svc.cluster.local 5 A 10.3.0.100',
      'additional 10-3-0-1.headless.default.svc.cluster.local 5 A 10.3.0.1',
      'additional my-pet.headless.default.svc.cluster.local 5 AAAA fd00::64',
      'additional fd00-1--0.headless.default.svc.cluster.local 5 AAAA fd00:1::',
    ],
    ['100.0.3.10.in-addr.arpa', 'PTR', '100.0.3.10.in-addr.arpa 5 PTR my-pet.headless.default.svc.cluster.local'],
    ['foo.default.svc.cluster.local', 'CNAME', 'foo.default.svc.cluster.local 5 CNAME www.example.com'],
  ]
  for (const [name, type, ...records] of examples)
    assert.equal(resolveText(name, type), ['NOERROR aa rd', ...records].join('\n'))
  const reverse = `${'0'.repeat(28)}1000`.split('').reverse().join('.')
  assert.equal(resolveText(`${reverse}.ip6.arpa`, 'PTR'), 'forwarded')
  assert.match(
    resolveText(`${'4600000000000000000000000000'.split('').join('.')}.0.0.d.f.ip6.arpa`, 'PTR'),
    /PTR my-pet\.headless/,
  )
})

test('Zone distinguishes NXDOMAIN from names without records of the queried type', () => {
  for (const name of ['cluster.local', 'svc.cluster.local', 'pod.cluster.local', 'default.svc.cluster.local'])
    assert.equal(resolveText(name, 'A'), EMPTY, name)
  for (const name of ['dns.cluster.local', 'default.pod.cluster.local', '_tcp.web.default.svc.cluster.local'])
    assert.equal(resolveText(name, 'A'), EMPTY, name)
  assert.equal(resolveText('web.default.svc.cluster.local', 'AAAA'), EMPTY)
  assert.equal(resolveText('web.default.svc.cluster.local', 'MX'), EMPTY)
  assert.equal(resolveText('foo.default.svc.cluster.local', 'TXT'), EMPTY)
  for (const name of [
    'x.cluster.local',
    'missing.svc.cluster.local',
    'web.missing.svc.cluster.local',
    'missing.default.svc.cluster.local',
    '*.default.svc.cluster.local',
    '*.*.svc.cluster.local',
    'x.web.default.svc.cluster.local',
    '_sctp.web.default.svc.cluster.local',
    '_http._udp.web.default.svc.cluster.local',
    '_x._http._tcp.web.default.svc.cluster.local',
    'a.dns-version.cluster.local',
    '10-3-0-2.headless.default.svc.cluster.local',
    'none-ready.default.svc.cluster.local',
    'number.default.svc.cluster.local',
    '_http._tcp.foo.default.svc.cluster.local',
  ])
    for (const type of ['A', 'SRV', 'TXT', 'NS']) assert.equal(resolveText(name, type), NONE, `${name} ${type}`)
})

test("Zone serves an unnamed port only under its Service's name", () => {
  const host = 'plain.default.svc.cluster.local'
  assert.equal(resolveText(`_tcp.${host}`, 'SRV'), NONE)
  assert.equal(
    resolveText(host, 'SRV'),
    `NOERROR aa rd\n${host} 5 SRV 0 100 80 ${host}\nadditional ${host} 5 A 10.96.3.5`,
  )
})

test('Zone follows CNAMEs within the zone', () => {
  const name = 'second.default.svc.cluster.local'
  assert.equal(
    resolveText(name, 'A'),
    `NOERROR aa rd
${name} 5 CNAME inner.default.svc.cluster.local
inner.default.svc.cluster.local 5 CNAME web.default.svc.cluster.local
web.default.svc.cluster.local 5 A 10.96.3.4`,
  )
  assert.equal(resolveText(name, 'AAAA'), EMPTY)
  assert.equal(resolveText('circle.default.svc.cluster.local', 'A'), EMPTY)
  assert.equal(
    resolveText('foo.default.svc.cluster.local', 'A'),
    `NOERROR aa rd\nfoo.default.svc.cluster.local 5 CNAME www.example.com\nrest "\\u0003www\\u0007example\\u0003com\\u0000"`,
  )
})

test('Zone resolves the dashed addresses of running pods', async () => {
  const name = '10-9-0-1.default.pod.cluster.local'
  assert.equal(resolveText(name, 'A'), NONE)
  const client = cluster.open()
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: 'default' } }
  await client.create(resources.serviceaccounts, account)
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', namespace: 'default' } }
  const spec = { containers: [{ name: 'a', image: 'a' }] }
  await client.create(resources.pods, { ...pod, spec })
  const status = { phase: 'Running', podIP: '10.9.0.1', podIPs: [{ ip: '10.9.0.1' }, { ip: 'fd09::' }] }
  const patch = (body: object) =>
    client.patch(resources.pods, 'a', { type: 'merge', body }, { namespace: 'default', subresource: 'status' })
  await patch({ status })
  assert.equal(resolveText(name, 'A'), `NOERROR aa rd\n${name} 5 A 10.9.0.1`)
  assert.equal(resolveText(name, 'AAAA'), EMPTY)
  assert.equal(
    resolveText('fd09--0.default.pod.cluster.local', 'AAAA').split('\n')[1],
    'fd09--0.default.pod.cluster.local 5 AAAA fd09::',
  )
  assert.equal(resolveText('10-9-0-1.kube-system.pod.cluster.local', 'A'), NONE)
  assert.equal(resolveText('a.10-9-0-1.default.pod.cluster.local', 'A'), NONE)
  await patch({ status: { phase: 'Succeeded' } })
  assert.equal(resolveText(name, 'A'), NONE)
  await client.close()
})

test('Zone serves its own SOA, NS and server address records', () => {
  const options = { domain: 'Example.test.', ttl: 600, addresses: ['10.96.0.10', 'fd00::a'] }
  assert.equal(
    resolveText('example.test', 'NS', options),
    `NOERROR aa rd
example.test 600 NS ns.dns.example.test
additional ns.dns.example.test 600 A 10.96.0.10
additional ns.dns.example.test 600 AAAA fd00::a`,
  )
  assert.equal(
    resolveText('ns.dns.example.test', 'AAAA', options),
    'NOERROR aa rd\nns.dns.example.test 600 AAAA fd00::a',
  )
  assert.equal(
    resolveText('example.test', 'SOA', options),
    'NOERROR aa rd\nexample.test 300 SOA ns.dns.example.test hostmaster.example.test 1700000000 7200 1800 86400 600',
  )
  assert.match(resolveText('cluster.local', 'A', options), /^NOERROR aa/)
  assert.equal(resolveText('other.test', 'A', options), 'forwarded')
  assert.throws(() => new Zone({ domain: 'a..b' }), /the cluster domain "a..b" is not a valid domain name/)
})

test('Zone matches whole labels, not string suffixes', () => {
  assert.equal(resolveText('xcluster.local', 'A'), 'forwarded')
  const queryBytes = buildQuery('x', 'A')
  const label = Buffer.from('x\u0007cluster')
  const name = Buffer.concat([Buffer.from([label.length]), label, Buffer.from('\u0005local\u0000')])
  const query = readQuery(Buffer.concat([queryBytes.subarray(0, 12), name, queryBytes.subarray(-4)])) as Query
  assert.equal(new Zone().answer(query, view), undefined)
})

test('Zone charges the product of the endpoints and the ports of a Service to the budget of the query', async () => {
  await cluster.service('wide', { clusterIP: 'None', ports: [http] })
  const ports = Array.from({ length: 1000 }, (_, i) => ({ name: `p${i}`, port: 80, protocol: 'TCP' }))
  await cluster.slice(
    'wide',
    Array.from({ length: 1000 }, (_, i) => `same=10.4.${i >> 8}.${i & 255}`),
    ports,
  )
  const resolve = (type: string) =>
    runWithBudget(new WorkBudget('the query', MAX_QUERY_STEPS), () =>
      resolveText('wide.default.svc.cluster.local', type),
    )
  assert.match(resolve('A'), /10\.4\.0\.1/)
  assert.throws(() => resolve('SRV'), /reading the ports and endpoints of a Service/)
})
