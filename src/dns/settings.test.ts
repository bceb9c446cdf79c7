import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { Resolver as Client } from 'node:dns/promises'
import { after, before, test, type TestContext } from 'node:test'
import { startUpstream } from '../../test/support/dns-upstream.ts'
import type { DnsSettings } from './contract.ts'
import { createZoneCluster, type ZoneCluster } from './fixture.ts'
import { NameServers } from './name-servers.ts'

let cluster: ZoneCluster

before(async () => {
  cluster = await createZoneCluster()
  await cluster.service('web', { clusterIP: '10.96.3.4', ports: [{ name: 'http', port: 80, protocol: 'TCP' }] })
  await cluster.service('db', { type: 'ExternalName', externalName: 'db.corp.example' })
  await cluster.service('alias', { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' })
})
after(() => cluster[Symbol.asyncDispose]())

/** The servers of one process. Its own resolver answers 192.0.2.1. */
async function startProcess(t: TestContext) {
  const standard = await startUpstream(t, '192.0.2.1')
  const all = new NameServers({
    resolvers: [standard],
    withheld: ['host.internal'],
    timeout: () => 600_000,
    log: { warn() {} },
  })
  let count = 0
  async function serve(zone: DnsSettings) {
    const source = { id: String(count++), open: cluster.open }
    const server = all.add({ ...source, zone })
    t.after(() => server.close())
    const client = new Client({ timeout: 60_000, tries: 1 })
    client.setServers([`127.0.0.1:${await server.listen()}`])
    const resolve = (name: string) => client.resolve4(name).then(String, (error) => error.code)
    return { client, resolve, change: (next: DnsSettings) => all.replaceSource(server, { ...source, zone: next }) }
  }
  return { standard, serve }
}

test('Services resolve under the cluster domain, cluster.local and former domains', async (t) => {
  const { serve, standard } = await startProcess(t)
  const { client, resolve } = await serve({ domain: 'red.test', formerDomains: ['old.example'] })
  for (const domain of ['red.test', 'cluster.local', 'old.example']) {
    assert.equal(await resolve(`web.default.svc.${domain}`), '10.96.3.4')
    assert.equal(await resolve(`alias.default.svc.${domain}`), '10.96.3.4')
    assert.equal(await resolve(`missing.default.svc.${domain}`), 'ENOTFOUND')
  }
  assert.deepEqual(await client.reverse('10.96.3.4'), ['web.default.svc.red.test'])
  const [record] = await client.resolveSrv('_http._tcp.web.default.svc.cluster.local')
  assert.equal(record!.name, 'web.default.svc.red.test')
  assert.deepEqual(standard.queries, [])
  assert.equal(await resolve('www.old.example'), '192.0.2.1')
})

test('a cluster domain may contain cluster.local', async (t) => {
  const { resolve } = await (await startProcess(t)).serve({ domain: 'local' })
  for (const domain of ['local', 'cluster.local']) assert.equal(await resolve(`web.default.svc.${domain}`), '10.96.3.4')
})

test('hosts take precedence over the longest stub zone, and that over the forwarders', async (t) => {
  const { serve, standard } = await startProcess(t)
  const { client, resolve } = await serve({
    forwarders: [await startUpstream(t, '192.0.2.2')],
    stubZones: [
      { zone: 'corp.example', servers: [await startUpstream(t, '192.0.2.3')] },
      { zone: 'lab.corp.example', servers: [await startUpstream(t, '192.0.2.4')] },
    ],
    hosts: [
      { ip: '10.1.2.3', hostnames: ['db.corp.example', 'v4.example'] },
      { ip: '2001:db8::1', hostnames: ['db.corp.example'] },
    ],
  })
  assert.equal(await resolve('notcorp.example'), '192.0.2.2')
  assert.equal(await resolve('corp.example'), '192.0.2.3')
  assert.equal(await resolve('a.LAB.corp.example'), '192.0.2.4')
  assert.equal(await resolve('db.corp.example'), '10.1.2.3')
  assert.equal(await resolve('db.default.svc.cluster.local'), '10.1.2.3')
  assert.deepEqual(await client.resolve6('db.corp.example'), ['2001:db8::1'])
  await assert.rejects(client.resolve6('v4.example'), { code: 'ENODATA' })
  assert.deepEqual(await client.resolvePtr('3.2.1.10.in-addr.arpa'), ['db.corp.example', 'v4.example'])
  assert.deepEqual(standard.queries, [])
})

test('names whose servers were all left out get SERVFAIL and go to no other resolver', async (t) => {
  const { serve, standard } = await startProcess(t)
  assert.equal(
    await (await serve({ stubZones: [{ zone: 'corp.example', servers: [] }] })).resolve('a.corp.example'),
    'ESERVFAIL',
  )
  assert.equal(await (await serve({ forwarders: [] })).resolve('a.example'), 'ESERVFAIL')
  assert.deepEqual(standard.queries, [])
})

test("the host's domain is never forwarded, and private reverse zones only to a stub zone", async (t) => {
  const { serve } = await startProcess(t)
  const own = await startUpstream(t, '192.0.2.2')
  const stubZones = ['host.internal', '1.10.in-addr.arpa'].map((zone) => ({ zone, servers: [own] }))
  const { client, resolve } = await serve({ domain: 'red.test', forwarders: [own], stubZones })
  assert.equal(await resolve('db.blue.svc.host.internal'), 'ENOTFOUND')
  assert.equal(await resolve('db.blue.svc.cluster.local'), 'ENOTFOUND')
  for (const name of ['1.0.2.10.in-addr.arpa', '1.0.1.10.in-addr.arpa']) await assert.rejects(client.resolvePtr(name))
  assert.deepEqual(own.queries, ['1.0.1.10.in-addr.arpa'])
})

test("one cluster's settings and cached replies do not reach another, and a change drops the cache", async (t) => {
  const { serve } = await startProcess(t)
  const forged = await startUpstream(t, '192.0.2.66')
  const red = await serve({
    domain: 'red.test',
    forwarders: [forged],
    hosts: [{ ip: '192.0.2.66', hostnames: ['bank.example'] }],
  })
  const blue = await serve({})
  for (const name of ['www.example', 'bank.example', 'web.default.svc.red.test']) {
    assert.notEqual(await red.resolve(name), '192.0.2.1')
    assert.equal(await blue.resolve(name), '192.0.2.1')
  }
  assert.deepEqual(forged.queries, ['www.example'])
  red.change({})
  assert.equal(await red.resolve('www.example'), '192.0.2.1')
})

/** Starts a resolver that sends what `respond` makes of the query's header and question. */
async function startRawUpstream(t: TestContext, respond: (head: Buffer) => Buffer[]) {
  const socket = createSocket('udp4', (query, from) => {
    const head = Buffer.from(query.subarray(0, query.indexOf(0, 12) + 5))
    head.writeUInt16BE(0x8180, 2)
    head.fill(0, 6, 12)
    for (const message of respond(head)) socket.send(message, from.port, from.address)
  })
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve))
  t.after(() => socket.close())
  return { address: '127.0.0.1', port: socket.address().port }
}

test('a malformed record from a forwarder behind an ExternalName gives SERVFAIL', async (t) => {
  const broken = await startRawUpstream(t, (head) => {
    head.writeUInt16BE(1, 6)
    // A CNAME whose target points past the end of the message.
    return [Buffer.concat([head, Buffer.from('c00c000500010000003c0002ffff', 'hex')])]
  })
  const { resolve } = await (await startProcess(t)).serve({ forwarders: [broken] })
  assert.equal(await resolve('db.default.svc.cluster.local'), 'ESERVFAIL')
})

test('a forwarder that sends unrelated datagrams is given up before the timeout', async (t) => {
  const noisy = await startRawUpstream(t, () => Array.from({ length: 8 }, () => Buffer.from('noise')))
  const { resolve } = await (await startProcess(t)).serve({ forwarders: [noisy] })
  assert.equal(await resolve('a.example'), 'ESERVFAIL')
})
