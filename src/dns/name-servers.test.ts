import assert from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { Resolver as Client } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { networkInterfaces } from 'node:os'
import { after, before, test, type TestContext } from 'node:test'
import { decode, encode, type Answer, type DecodedPacket, type Packet } from 'dns-packet'
import { freePort } from '../../test/support/processes.ts'
import { resources } from '../client/resources.ts'
import { createZoneCluster, type ZoneCluster } from './fixture.ts'
import type { ListenOptions } from './name-server.ts'
import { NameServers, type NameServersOptions } from './name-servers.ts'
import type { Name } from './name.ts'
import { buildQuery, formatMessage, formatName, type QueryOptions } from './message-fixture.ts'

let cluster: ZoneCluster
const http = { name: 'http', port: 80, protocol: 'TCP' }
const WEB = 'web.default.svc.cluster.local'
/** Timeouts in milliseconds: one that outlasts any load on the machine, and one for servers that never respond. */
const [EVER, SOON] = [600_000, 100]

before(async () => {
  cluster = await createZoneCluster()
  await cluster.service('web', { clusterIP: '10.96.3.4', ports: [http] })
  await cluster.service('many', { clusterIP: 'None', ports: [http] })
  await cluster.slice(
    'many',
    Array.from({ length: 200 }, (_, i) => `10.1.0.${i}`),
    [http],
  )
  await cluster.service('out', { type: 'ExternalName', externalName: 'www.example.com' })
  await cluster.service('gone', { type: 'ExternalName', externalName: 'gone.example.com' })
})
after(() => cluster[Symbol.asyncDispose]())

/** Creates DNS servers and collects their warnings. */
function servers(t: TestContext, options: Partial<NameServersOptions> = {}) {
  const warnings: string[] = []
  const all = new NameServers({
    resolvers: [],
    timeout: () => EVER,
    log: { warn: (text) => void warnings.push(text) },
    ...options,
  })
  const start = async (id = 'a', open = cluster.open, where: ListenOptions = {}): Promise<number> => {
    const server = all.add({ id, open })
    t.after(() => server.close())
    return server.listen(where)
  }
  return { all, start, warnings }
}

/**
 * Sends queries over UDP and returns the responses in order of arrival.
 * @param milliseconds how long to wait
 * @param most how many responses to wait for
 */
async function sendQueries(
  port: number,
  questions: readonly Buffer[],
  milliseconds = EVER,
  most = questions.length,
): Promise<Buffer[]> {
  const socket = createSocket('udp4')
  const answers: Buffer[] = []
  await new Promise<void>((resolve, reject) => {
    const timer = setTimeout(resolve, milliseconds)
    socket.on('error', reject)
    socket.on('message', (answer) => {
      if (answers.push(answer) < most) return
      clearTimeout(timer)
      resolve()
    })
    for (const question of questions) socket.send(question, port, '127.0.0.1')
  })
  socket.close()
  return answers
}

async function resolveText(port: number, name: string, type = 'A', options: QueryOptions = {}): Promise<string> {
  const [answer] = await sendQueries(port, [buildQuery(name, type, options)])
  assert.ok(answer, `no answer to ${name}`)
  return formatMessage(answer).join('\n')
}

/** Sends messages over one TCP connection and half-closes it immediately. */
async function queryOverTcp(port: number, bytes: Buffer): Promise<string[]> {
  const socket = connect({ port, host: '127.0.0.1', allowHalfOpen: true })
  const pieces: Buffer[] = []
  socket.end(bytes)
  for await (const piece of socket) pieces.push(piece as Buffer)
  const all = Buffer.concat(pieces)
  const answers: string[] = []
  for (let at = 0; at < all.length; at += 2 + all.readUInt16BE(at))
    answers.push(formatMessage(all.subarray(at + 2, at + 2 + all.readUInt16BE(at))).join('\n'))
  return answers
}

const framed = (message: Buffer): Buffer => Buffer.concat([Buffer.from([message.length >> 8, message.length]), message])

const pause = (milliseconds: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, milliseconds))

const hasIpv6 = (): boolean =>
  Object.values(networkInterfaces()).some((all) => all?.some(({ family }) => family === 'IPv6'))

interface Upstream {
  readonly resolver: { readonly address: string; readonly port: number }
  /** Each received query with its transport. */
  readonly queries: string[]
}

/** Starts a fake upstream resolver. It does not respond if the handler returns `undefined`. */
async function upstream(
  t: TestContext,
  answer: (query: DecodedPacket, name: string, tcp: boolean) => Partial<Packet> | undefined,
): Promise<Upstream> {
  const requested: string[] = []
  const reply = (message: Buffer, tcp: boolean): Buffer | undefined => {
    const query = decode(message)
    const { name, type } = query.questions![0]!
    requested.push(`${tcp ? 'tcp' : 'udp'} ${name} ${type}`)
    const reply = answer(query, name, tcp)
    return reply && encode({ type: 'response', id: query.id!, flags: 0x80, questions: query.questions!, ...reply })
  }
  // The port is free for both UDP and TCP.
  const port = await freePort()
  const tcp = createServer((socket) => {
    socket.on('data', (bytes: Buffer) => {
      const message = reply(bytes.subarray(2), true)
      if (message !== undefined) socket.end(framed(message))
    })
  })
  await new Promise<void>((resolve) => tcp.listen(port, '127.0.0.1', resolve))
  const udp = createSocket('udp4')
  udp.on('message', (bytes, from) => {
    const message = reply(bytes, false)
    if (message !== undefined) udp.send(message, from.port, from.address)
  })
  await new Promise<void>((resolve) => udp.bind(port, '127.0.0.1', resolve))
  t.after(() => {
    udp.close()
    tcp.close()
  })
  return { resolver: { address: '127.0.0.1', port }, queries: requested }
}

const address = (name: string, data: string, ttl = 60): Answer => ({ type: 'A', name, ttl, data })

test("NameServer answers Node's resolver, over TCP for large responses", async (t) => {
  const client = new Client({ timeout: 5000, tries: 2 })
  client.setServers([`127.0.0.1:${await servers(t).start()}`])
  assert.deepEqual(await client.resolve4(WEB), ['10.96.3.4'])
  assert.equal((await client.resolve4('many.default.svc.cluster.local')).length, 200)
  assert.deepEqual(await client.reverse('10.96.3.4'), [WEB])
  await assert.rejects(client.resolve4('no.default.svc.cluster.local'), { code: 'ENOTFOUND' })
  await assert.rejects(client.resolve6(WEB), { code: 'ENODATA' })
})

test('NameServer reflects object changes and preserves the case of the query name', async (t) => {
  const port = await servers(t).start()
  assert.match(await resolveText(port, 'late.default.svc.cluster.local'), /^NXDOMAIN/)
  await cluster.service('late', { clusterIP: '10.96.3.9', ports: [http] })
  assert.match(
    await resolveText(port, 'LATE.default.svc.cluster.local'),
    /^LATE\.default\.svc\.cluster\.local 5 A 10\.96\.3\.9$/m,
  )
  const client = cluster.open()
  await client.delete(resources.services, 'late', { namespace: 'default' })
  await client.close()
  assert.match(await resolveText(port, 'late.default.svc.cluster.local'), /^NXDOMAIN/)
})

test('NameServer handles pipelined, fragmented TCP queries and responds after a half-close', async (t) => {
  const { resolver } = await upstream(t, (_, name) => ({ answers: [address(name, '192.0.2.1')] }))
  const port = await servers(t, { resolvers: [resolver] }).start()
  const names = Array.from({ length: 50 }, (_, i) => (i % 5 === 0 ? `n${i}.example.com` : WEB))
  const answers = await queryOverTcp(port, Buffer.concat(names.map((name) => framed(buildQuery(name, 'A')))))
  const count = (of: readonly string[]): number => of.filter((text) => text.includes('example.com')).length
  assert.deepEqual([answers.length, count(answers)], [names.length, count(names)])
  const socket = connect(port, '127.0.0.1')
  const bytes = framed(buildQuery(WEB, 'A'))
  for (const byte of bytes) socket.write(Buffer.of(byte))
  const [answer] = (await once(socket, 'data')) as [Buffer]
  assert.equal(formatMessage(answer.subarray(2))[0], 'NOERROR aa rd')
  socket.destroy()
  assert.deepEqual(await queryOverTcp(port, Buffer.from([0xff, 0xff, 1, 2])), [], 'too long: closed')
})

test('NameServer forwards external names and caches them per cluster for their TTL', async (t) => {
  let now = 0
  const { resolver, queries } = await upstream(t, (_, name) =>
    name.startsWith('gone')
      ? {
          flags: 0x83,
          authorities: [
            {
              type: 'SOA',
              name: 'com',
              ttl: 10,
              data: { mname: 'a', rname: 'b', serial: 1, refresh: 1, retry: 1, expire: 1, minimum: 9 },
            },
          ],
        }
      : { answers: [address(name, '192.0.2.1')] },
  )
  const { start } = servers(t, { resolvers: [resolver], clock: () => now })
  const [a, b] = [await start('a'), await start('b')]
  assert.equal(await resolveText(a, 'Www.example.com'), 'NOERROR rd ra\nwww.example.com 60 A 192.0.2.1')
  now += 20_000
  assert.equal(await resolveText(a, 'www.example.com'), 'NOERROR rd ra\nwww.example.com 40 A 192.0.2.1')
  assert.equal(
    await resolveText(b, 'www.example.com'),
    'NOERROR rd ra\nwww.example.com 60 A 192.0.2.1',
    'nothing shows of a',
  )
  assert.match(await resolveText(a, 'gone.example.com'), /^NXDOMAIN rd ra\nauthority com 10 SOA/)
  assert.match(await resolveText(a, 'gone.example.com'), /^NXDOMAIN/)
  assert.deepEqual(queries, ['udp www.example.com A', 'udp www.example.com A', 'udp gone.example.com A'])
  now += 40_000
  assert.match(await resolveText(a, 'www.example.com'), / 60 A /)
  assert.match(await resolveText(a, 'gone.example.com'), /^NXDOMAIN/)
  assert.equal(queries.length, 5)
})

test('NameServer resolves the external target of a CNAME', async (t) => {
  const { resolver } = await upstream(t, (_, name) =>
    name === 'gone.example.com'
      ? { flags: 0x83 }
      : {
          answers: [
            { type: 'CNAME', name, ttl: 9, data: 'cdn.example.net' },
            address('cdn.example.net', '192.0.2.7', 3),
          ],
        },
  )
  const port = await servers(t, { resolvers: [resolver] }).start()
  const name = 'out.default.svc.cluster.local'
  const whole = `NOERROR aa rd
${name} 5 CNAME www.example.com
www.example.com 9 CNAME cdn.example.net
cdn.example.net 3 A 192.0.2.7`
  assert.equal(await resolveText(port, name), whole)
  assert.equal(await resolveText(port, name), whole)
  const gone = 'gone.default.svc.cluster.local'
  assert.equal(await resolveText(port, gone), `NOERROR aa rd\n${gone} 5 CNAME gone.example.com`)
  const alone = await servers(t).start()
  assert.equal(await resolveText(alone, name), 'SERVFAIL aa rd')
})

test('Forwarder handles resolvers that time out, fail or truncate', async (t) => {
  const silent = await upstream(t, () => undefined)
  const wrong = await upstream(t, (query) => ({ id: query.id! ^ 1, answers: [address('x', '192.0.2.66')] }))
  const other = await upstream(t, () => ({
    questions: [{ type: 'A', name: 'other.test' }],
    answers: [address('x', '192.0.2.66')],
  }))
  const broken = await upstream(t, () => ({ flags: 0x82 }))
  const good = await upstream(t, (_, name, tcp) =>
    tcp ? { answers: Array.from({ length: 100 }, (_, i) => address(name, `192.0.2.${i}`)) } : { flags: 0x280 },
  )
  for (const bad of [silent, wrong, other, broken]) {
    const isMute = (port: number | undefined): boolean => bad !== broken && port === bad.resolver.port
    const timeout = ({ port }: { readonly port?: number }): number => (isMute(port) ? SOON : EVER)
    const { start } = servers(t, { resolvers: [bad.resolver, good.resolver], timeout })
    const port = await start()
    const answer = await resolveText(port, 'a.test', 'A', { size: 4096 })
    assert.match(answer, /^NOERROR tc rd ra\na\.test 60 A 192\.0\.2\.\d+\n/)
    assert.doesNotMatch(answer, /192\.0\.2\.66 /)
    // A resolver is tried last once its probe has failed. An error response counts as a response.
    let requested = 0
    for (let i = 0; bad.queries.length > requested && (bad !== broken || i < 3); i++) {
      requested = bad.queries.length
      await resolveText(port, `b${i}.test`)
    }
    assert.equal(bad.queries.includes('udp . NS'), bad !== broken)
  }
  assert.deepEqual(good.queries.slice(0, 2), ['udp a.test A', 'tcp a.test A'])
  const { start, warnings } = servers(t)
  assert.equal(await resolveText(await start(), 'a.test'), 'SERVFAIL rd ra')
  assert.match(warnings.join(), /no upstream DNS resolvers/)
})

test('Forwarder does not demote a resolver for names that never resolve', async (t) => {
  const first = await upstream(t, (_, name) =>
    name === 'void.test' ? undefined : { answers: name === '.' ? [] : [address(name, '192.0.2.1')] },
  )
  const second = await upstream(t, (_, name) => ({ answers: [address(name, '192.0.2.2')] }))
  const timeout = (_: unknown, name: Name): number => (formatName(name) === 'void.test.' ? SOON : EVER)
  const { start } = servers(t, { resolvers: [first.resolver, second.resolver], timeout })
  const [a, b] = [await start('a'), await start('b')]
  assert.match(await resolveText(a, 'void.test'), / 192\.0\.2\.2$/)
  assert.match(await resolveText(b, 'www.test'), / 192\.0\.2\.1$/)
  assert.deepEqual(first.queries, ['udp void.test A', 'udp . NS', 'udp www.test A'])
})

test('the upstream rate limit affects only the forwarded queries of the cluster that exceeds it', async (t) => {
  const { resolver, queries } = await upstream(t, (_, name) => ({ answers: [address(name, '192.0.2.1')] }))
  let now = 0
  const { start, warnings } = servers(t, { resolvers: [resolver], forwards: 50, clock: () => now })
  const [greedy, modest] = [await start('greedy'), await start('modest')]
  const flood = Array.from({ length: 120 }, (_, id) => buildQuery(`n${id}.test`, 'A', { id }))
  assert.equal(
    (await sendQueries(greedy, [...flood, buildQuery(WEB, 'A')], EVER, 51)).length,
    51,
    'cluster names still resolve',
  )
  assert.match(await resolveText(greedy, 'n0.test'), /^NOERROR/, 'known already')
  assert.match(await resolveText(modest, 'n0.test'), /^NOERROR/)
  assert.equal(queries.length, 51)
  assert.match(warnings.join(), /exceeded its rate limit/)
  now += 1000
  assert.match(await resolveText(greedy, 'n119.test'), /^NOERROR/)
})

test('NameServer serves IPv4 and IPv6 on one port', { skip: !hasIpv6() && 'no IPv6 here' }, async (t) => {
  await cluster.service('both', { clusterIP: 'None', ports: [http] })
  await cluster.slice('both', ['10.1.2.7'], [http])
  await cluster.slice('both', ['web=fd00::7'], [http])
  const { start } = servers(t, { rate: 200, window: 200 })
  const port = await start('a', cluster.open, { address: '::' })
  const client = (server: string): Client => {
    const resolver = new Client({ timeout: 500, tries: 10 })
    resolver.setServers([server])
    return resolver
  }
  const name = 'both.default.svc.cluster.local'
  for (const server of [`127.0.0.1:${port}`, `[::1]:${port}`]) {
    assert.deepEqual(await client(server).resolve4(name), ['10.1.2.7'])
    assert.deepEqual(await client(server).resolve6(name), ['fd00::7'])
    assert.equal((await client(server).resolve4('many.default.svc.cluster.local')).length, 200, 'over TCP')
    // The server resumes reading after a flood.
    await sendQueries(
      port,
      Array.from({ length: 100 }, () => buildQuery(WEB, 'A')),
      100,
    )
    assert.deepEqual(await client(server).reverse('fd00::7'), [`web.${name}`])
  }
})

test('NameServer does not forward reverse lookups of private addresses', async (t) => {
  const { resolver, queries } = await upstream(t, (_, name) => ({
    answers: [{ type: 'PTR', name, ttl: 1, data: 'neighbour' }],
  }))
  const port = await servers(t, { resolvers: [resolver], withheld: ['host.local'] }).start()
  for (const name of ['7.0.96.10.in-addr.arpa', '1.1.20.172.in-addr.arpa', `${'0.'.repeat(30)}d.f.ip6.arpa`])
    assert.match(await resolveText(port, name, 'PTR'), /^NXDOMAIN aa rd\nauthority /, name)
  assert.match(await resolveText(port, 'web.team-b.svc.host.local'), /^NXDOMAIN/)
  assert.deepEqual(queries, [])
  assert.match(await resolveText(port, '1.2.0.192.in-addr.arpa', 'PTR'), /PTR neighbour/)
})

test('Forwarder detects a forwarding loop', async (t) => {
  const resolvers: { address: string; port: number }[] = []
  const { start, warnings } = servers(t, { resolvers })
  const port = await start()
  resolvers.push({ address: '127.0.0.1', port })
  assert.equal(await resolveText(port, 'www.example.com'), 'REFUSED rd')
  assert.match(warnings.join(), /forwarding loop/)
})

test('the rate limit throttles a flooding cluster and no other', async (t) => {
  let now = 0
  const { start } = servers(t, { rate: 2000, window: 200, clock: () => now })
  const [greedy, modest] = [await start('greedy'), await start('modest')]
  let answers = 0
  // Several sockets are needed, because the kernel buffers only about 250 responses for each.
  const sockets = Array.from({ length: 10 }, () => createSocket('udp4').on('message', () => answers++))
  t.after(() => sockets.forEach((socket) => socket.close()))
  for (let round = 0; round < 100; round++) {
    for (const socket of sockets) socket.send(buildQuery(WEB, 'A'), greedy, '127.0.0.1')
    assert.match(await resolveText(modest, WEB), /^NOERROR/)
  }
  // One window's budget and 512 queued queries are answered; the rest are dropped.
  for (const all of [400, 800, 912]) {
    for (let i = 0; i < 1000 && answers < all; i++) await pause(10)
    assert.equal(answers, all)
    now += 200
  }
  const client = new Client({ timeout: 500, tries: 10 })
  client.setServers([`127.0.0.1:${greedy}`])
  assert.deepEqual(await client.resolve4(WEB), ['10.96.3.4'])
})

test('NameServer holds no client while its cluster is idle', async (t) => {
  let [opened, closed] = [0, 0]
  const open = () => {
    opened++
    const client = cluster.open()
    const close = client.close.bind(client)
    client.close = async () => {
      closed++
      await close()
    }
    return client
  }
  let now = 0
  const { resolver } = await upstream(t, (_, name) => ({ answers: [address(name, '192.0.2.1')] }))
  const port = await servers(t, { idle: 100, clock: () => now, resolvers: [resolver] }).start('a', open)
  assert.match(await resolveText(port, 'www.example.com'), /^NOERROR/)
  assert.equal(opened, 0, 'other names need no state')
  for (const round of [1, 2]) {
    assert.match(await resolveText(port, WEB), /^NOERROR/)
    assert.deepEqual([opened, closed], [round, round - 1])
    await pause(80)
    assert.equal(closed, round - 1, 'queries just now')
    now += 1000
    for (let i = 0; i < 1000 && closed < round; i++) await pause(10)
    assert.equal(closed, round)
  }
})

test("NameServer logs a warning if it cannot read the cluster's objects", async (t) => {
  const { start, warnings } = servers(t)
  const port = await start('a', () => {
    throw new Error('it has ended')
  })
  assert.equal(await resolveText(port, WEB), 'SERVFAIL aa rd')
  assert.match(warnings.join(), /cannot answer a DNS query/)
})

test('only a pod itself resolves its FQDN without a Service and before it is ready', async (t) => {
  await using own = await createZoneCluster()
  const client = own.open()
  t.after(() => client.close())
  const pod = async (name: string, ip: string, spec: object): Promise<void> => {
    const containers = [{ name: 'c', image: 'registry.example/c:1' }]
    const where = { namespace: 'default' }
    const created = await client.create(
      resources.pods,
      { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers, ...spec } },
      where,
    )
    const status = { phase: 'Running', podIP: ip, podIPs: [{ ip }] }
    await client.update(resources.pods, { ...created, status }, { ...where, subresource: 'status' })
  }
  await client.create(resources.serviceaccounts, { metadata: { name: 'default' } }, { namespace: 'default' })
  await own.service('ring', { clusterIP: 'None', ports: [http] })
  await pod('a-0', '127.0.0.1', { hostname: 'first', subdomain: 'ring' })
  await pod('b-0', '127.0.0.2', { subdomain: 'nowhere' })
  const port = await servers(t).start('a', own.open)
  const from = async (source: string, name: string, type = 'A'): Promise<string[]> => {
    const socket = createSocket('udp4')
    t.after(() => socket.close())
    await new Promise<void>((resolve) => socket.bind(0, source, resolve))
    socket.send(buildQuery(`${name}.default.svc.cluster.local`, type), port, '127.0.0.1')
    const [message] = (await once(socket, 'message')) as [Buffer]
    return formatMessage(message).filter((line) => !line.startsWith('authority'))
  }
  assert.deepEqual(await from('127.0.0.1', 'first.ring'), [
    'NOERROR aa rd',
    'first.ring.default.svc.cluster.local 5 A 127.0.0.1',
  ])
  assert.deepEqual(await from('127.0.0.1', 'first.ring', 'AAAA'), ['NOERROR aa rd'])
  assert.deepEqual(await from('127.0.0.2', 'first.ring'), ['NXDOMAIN aa rd'])
  assert.deepEqual(await from('127.0.0.2', 'b-0.nowhere'), [
    'NOERROR aa rd',
    'b-0.nowhere.default.svc.cluster.local 5 A 127.0.0.2',
  ])
  assert.deepEqual(await from('127.0.0.1', 'b-0.nowhere'), ['NXDOMAIN aa rd'])
  assert.deepEqual(await from('127.0.0.2', 'b-0.ring'), ['NXDOMAIN aa rd'])
})
