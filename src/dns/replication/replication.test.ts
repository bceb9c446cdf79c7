import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { test, type TestContext } from 'node:test'
import { connect as connectTls } from 'node:tls'
import { eventually } from '../../../test/support/eventually.ts'
import { resources } from '../../client/resources.ts'
import type { ZoneService } from '../contract.ts'
import { createZoneCluster } from '../fixture.ts'
import { parseName } from '../name.ts'
import { CODE, TYPE } from '../record.ts'
import { ClusterView } from '../view.ts'
import { Zone } from '../zone.ts'
import { ClusterContent } from './cluster-content.ts'
import { dial, listen } from './link.ts'
import type { ZoneContent, ZoneHeader, ZoneRecord } from './protocol.ts'
import { ZoneReceiver } from './receiver.ts'
import { ZoneReplica } from './replica.ts'
import { ZoneSender, type PublishedZone } from './sender.ts'

const KEY = randomBytes(32)

async function startReceiver(t: TestContext, maxBytes = 1 << 30) {
  const receiver = new ZoneReceiver({ maxBytes, log: { warn() {} }, onZone() {}, onPublisher() {} })
  const accepted: Socket[] = []
  const listener = await listen(
    { address: '127.0.0.1', port: 0 },
    () => KEY,
    (socket) => {
      accepted.push(socket)
      receiver.accept(socket)
    },
  )
  t.after(() => listener.close())
  const target = { address: '127.0.0.1', port: listener.port }
  async function open(role: 'manager' | 'dns', address = '10.0.0.1') {
    const responses = new Map<string, string>()
    const socket = await dial(target, KEY)
    const sender = new ZoneSender(socket, [], {
      identity: { role, addresses: [address] },
      // Rejected zones are not sent again.
      clock: { after: () => () => undefined },
      onResponse: (id, reason) => responses.set(id, reason ?? 'accepted'),
      onClose() {},
    })
    const publish = (zone: PublishedZone) => {
      responses.delete(zone.header.id)
      sender.publish(zone)
      return eventually('a response', () => responses.get(zone.header.id))
    }
    return { sender, socket, responses, publish }
  }
  return { receiver, target, accepted, open }
}

const buildHeader = (id: string, port: number, epoch = 1): ZoneHeader => ({
  id,
  cluster: `ns/${id}`,
  port,
  epoch,
  addresses: [],
  ownsKubeDns: false,
})

/** A zone of namespaces with these names. */
function buildZone(header: ZoneHeader, names: readonly string[]): PublishedZone {
  const content: ZoneContent = {
    listKeys: () => names.map((name) => `Namespace//${name}`),
    read: (key) => ({ kind: 'Namespace', metadata: { name: key.split('/')[2]! } }),
  }
  return { header, content }
}
const listNames = (count: number) => Array.from({ length: count }, (_, i) => `n${i}`)

test('a replica gives the same answers as its cluster, after the snapshot and after changes', async (t) => {
  await using cluster = await createZoneCluster()
  const client = cluster.open()
  const { receiver, open } = await startReceiver(t)
  const ports = [{ name: 'http', port: 80, protocol: 'TCP' }]
  const { spec } = await cluster.service('web', { ports })
  await cluster.service('alias', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' })
  const hostNameOf = ({ metadata }: ZoneService) => `${metadata.name}-x.host`
  const content = new ClusterContent(client, hostNameOf)
  const { sender, publish } = await open('manager')
  content.onChange((key) => sender.markChanged('a', key))
  assert.equal(await publish({ header: buildHeader('a', 1), content }), 'accepted')

  const original = new ClusterView(cluster.open(), () => 0, hostNameOf)
  const copy = new ClusterView(
    receiver.zones.get('a')!,
    () => 0,
    (service) => (service as ZoneRecord).hostName!,
  )
  const zone = new Zone()
  const names = [
    'web.default.svc',
    'alias.default.svc',
    'db.default.svc',
    'db-0.db.default.svc',
    'db-1.db.default.svc',
    '_http._tcp.db.default.svc',
    'db-0.db-x.host.svc',
    '10-1-0-9.default.pod',
    'default.svc',
    'other.svc',
  ]
    .map((name) => `${name}.cluster.local`)
    .concat(
      [spec.clusterIP, '10.1.0.1', '10.1.0.2'].map((ip) => `${ip.split('.').toReversed().join('.')}.in-addr.arpa`),
    )
  const answerAll = (view: ClusterView) =>
    names.flatMap((name) =>
      [TYPE.A, TYPE.SRV, TYPE.PTR].map((type) => zone.answer({ name: parseName(name)!, type }, view)),
    )
  const assertSame = () =>
    eventually('the same answers', () => (assert.deepEqual(answerAll(copy), answerAll(original)), true))
  const getCode = (name: string) => zone.answer({ name: parseName(`${name}.cluster.local`)!, type: TYPE.A }, copy)!.code
  await assertSame()

  await cluster.service('db', { clusterIP: 'None', ports })
  await cluster.slice('db', ['db-0=10.1.0.1', 'db-1=10.1.0.2!'], ports)
  const where = { namespace: 'default' }
  await client.create(resources.serviceaccounts, { metadata: { name: 'default' } }, where)
  await client.create(
    resources.pods,
    { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }] } },
    where,
  )
  const setStatus = (status: object) =>
    client.patch(resources.pods, 'p', { type: 'merge', body: { status } }, { ...where, subresource: 'status' })
  await setStatus({ phase: 'Running', podIP: '10.1.0.9', podIPs: [{ ip: '10.1.0.9' }] })
  await assertSame()
  assert.deepEqual(['db-0.db-x.host.svc', '10-1-0-9.default.pod'].map(getCode), [CODE.OK, CODE.OK])

  await setStatus({ phase: 'Succeeded' })
  await client.delete(resources.services, 'web', where)
  await assertSame()
  assert.deepEqual(['web.default.svc', '10-1-0-9.default.pod'].map(getCode), [CODE.NO_NAME, CODE.NO_NAME])
})

test("a slice's record is bounded, and keeps the first address of every endpoint", async () => {
  await using cluster = await createZoneCluster()
  const client = cluster.open()
  const endpoints = Array.from({ length: 1000 }, (_, i) => ({
    addresses: Array.from({ length: 6 }, (__, j) => `10.${j}.${i >> 8}.${i & 255}`),
  }))
  await client.create(resources.endpointslices, {
    metadata: { name: 's', namespace: 'default' },
    addressType: 'IPv4',
    endpoints,
  })
  const record = new ClusterContent(client, () => '').read('EndpointSlice/default/s')!
  assert.deepEqual(
    record['endpoints'].map(({ addresses }: { addresses: string[] }) => addresses),
    endpoints.map(({ addresses }) => addresses.slice(0, 4)),
  )
})

test('the link rejects a client with another key, with certificates only, or without TLS', async (t) => {
  const { target, accepted } = await startReceiver(t)
  await assert.rejects(dial(target, randomBytes(32)))
  await assert.rejects(
    once(connectTls({ host: target.address, port: target.port, rejectUnauthorized: false }), 'secureConnect'),
  )
  const plain = connect(target.port, target.address)
    .on('error', () => undefined)
    .resume()
  plain.write('{"type":"hello","role":"manager","addresses":[]}\n')
  await new Promise((resolve) => plain.once('close', resolve))
  assert.equal(accepted.length, 0)
})

test('idle connections do not lock out a publisher', async (t) => {
  const { target, open } = await startReceiver(t)
  const idle = Array.from({ length: 40 }, () =>
    connect(target.port, target.address)
      .on('error', () => undefined)
      .resume(),
  )
  await eventually('the oldest are closed', () => idle.filter(({ closed }) => closed).length >= 32)
  assert.equal(await (await open('manager')).publish(buildZone(buildHeader('a', 1), [])), 'accepted')
})

test('several managers publish side by side, and the later holder of a zone wins', async (t) => {
  const { receiver, open } = await startReceiver(t)
  const [first, second, sibling] = [await open('manager'), await open('manager', '10.0.0.2'), await open('dns')]
  const getKeys = (id: string) => receiver.zones.get(id)!.listKeys()
  assert.equal(await first.publish(buildZone(buildHeader('a', 1), ['first'])), 'accepted')
  assert.equal(await second.publish(buildZone(buildHeader('b', 1), [])), 'superseded', 'the port is taken')
  assert.equal(await second.publish(buildZone(buildHeader('b', 2), ['b'])), 'accepted')
  assert.equal(await second.publish(buildZone(buildHeader('a', 1, 2), ['second'])), 'accepted')
  await eventually('the first holder is notified', () => first.responses.get('a') === 'superseded')
  assert.equal(await first.publish(buildZone(buildHeader('a', 1), ['first'])), 'superseded')
  assert.deepEqual(getKeys('a'), ['Namespace//second'])

  sibling.sender.publish(buildZone(buildHeader('a', 1, 3), ['sibling']))
  sibling.sender.publish(buildZone(buildHeader('c', 3), ['c']))
  await eventually('the missing zone is copied', () => receiver.zones.has('c'))
  second.sender.close()
  await eventually('the manager is gone', () => !receiver.isConnected('manager', '10.0.0.2'))
  assert.deepEqual([getKeys('a'), getKeys('b')], [['Namespace//second'], ['Namespace//b']])
})

test('the previous copy stays if a snapshot is not completed', async (t) => {
  const { receiver, open } = await startReceiver(t)
  const { sender, socket, publish } = await open('manager')
  await publish(buildZone(buildHeader('a', 1), ['old']))
  const { header, content } = buildZone(buildHeader('a', 1), listNames(2000))
  const read: ZoneContent['read'] = (key) => (key.endsWith('/n1000') && socket.end(), content.read(key))
  sender.publish({ header, content: { ...content, read } })
  await eventually('the manager is gone', () => !receiver.isConnected('manager', '10.0.0.1'))
  assert.deepEqual(receiver.zones.get('a')!.listKeys(), ['Namespace//old'])
})

test('a receiver at its memory limit drops the largest zone', async (t) => {
  const { receiver, open } = await startReceiver(t, 400_000)
  const { publish, responses } = await open('manager')
  assert.equal(await publish(buildZone(buildHeader('huge', 1), listNames(2000))), 'too-large')
  assert.equal(await publish(buildZone(buildHeader('largest', 2), listNames(1150))), 'accepted')
  for (const port of [3, 4, 5, 6])
    assert.equal(await publish(buildZone(buildHeader(`z${port}`, port), listNames(1000))), 'accepted')
  assert.equal(responses.get('largest'), 'too-large')
  assert.deepEqual([...receiver.zones.keys()], ['z3', 'z4', 'z5', 'z6'])
})

test('a sender buffers one batch for a receiver that does not read, and catches up later', async (t) => {
  const { receiver, accepted, open } = await startReceiver(t)
  const { sender, socket, publish } = await open('manager')
  let version = 0
  const read = (): ZoneRecord => ({ kind: 'Namespace', metadata: { name: 'n' }, version, padding: 'x'.repeat(100_000) })
  await publish({ header: buildHeader('a', 1), content: { listKeys: () => [], read } })
  accepted[0]!.pause()
  for (; version < 1000; version++) {
    sender.markChanged('a', 'Namespace//n')
    await new Promise(setImmediate)
  }
  assert.ok(socket.writableNeedDrain && socket.writableLength < 300_000, String(socket.writableLength))
  accepted[0]!.resume()
  await eventually(
    'the last change arrives',
    () => receiver.zones.get('a')!.read('Namespace//n')?.['version'] === version,
  )
})

test('the sender reports a DNS pod of an earlier release that accepts a zone with settings', async (t) => {
  const { target, receiver } = await startReceiver(t)
  const earlier = await listen(
    { address: '127.0.0.1', port: 0 },
    () => KEY,
    (socket) => {
      socket.on('error', () => undefined).once('data', () => socket.write('{"type":"accepted","id":"a"}\n'))
    },
  )
  t.after(() => earlier.close())
  const zone = buildZone({ ...buildHeader('a', 1), settings: { domain: 'red.test' } }, [])
  async function publish(port: number): Promise<string[]> {
    const [ignored, response] = [[] as string[], Promise.withResolvers<void>()]
    const sender = new ZoneSender(await dial({ ...target, port }, KEY), [zone], {
      identity: { role: 'manager', addresses: [] },
      clock: { after: () => () => undefined },
      onResponse: () => response.resolve(),
      onSettingsIgnored: ({ cluster }) => ignored.push(cluster),
      onClose() {},
    })
    await response.promise
    sender.close()
    return ignored
  }
  assert.deepEqual(await publish(earlier.port), ['ns/a'])
  assert.deepEqual(await publish(target.port), [])
  assert.ok(receiver.zones.get('a')!.bytes > new ZoneReplica(buildHeader('a', 1)).bytes, 'settings count as memory')
})
