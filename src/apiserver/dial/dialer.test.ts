import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer as createPlain } from 'node:http'
import { createSecureServer } from 'node:http2'
import { connect as connectTcp, createServer as createTcp } from 'node:net'
import type { Duplex } from 'node:stream'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TLSSocket } from 'node:tls'
import { closedPort } from '../../../test/support/processes.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { createCa, issueCertificate } from '../../machinery/pki/certificate.ts'
import type { Address, CallOptions, Dialer } from './contract.ts'
import { addressOf, DialPools } from './dialer.ts'
import type { DialPoolOptions } from './dialer.ts'
import { httpsServer } from './fixture.ts'
import { createEgressPolicy } from './egress-policy.ts'

const services: Record<string, Address> = {}

function pools(options: DialPoolOptions = {}) {
  const shared = new DialPools(options)
  return (t: TestContext, cluster = 'a'): Dialer => {
    const dialer = shared.createDialer({
      cluster,
      services: {
        resolve(namespace, name) {
          const found = services[`${namespace}/${name}`]
          if (found === undefined) throw new Error(`service ${JSON.stringify(name)} not found`)
          return found
        },
      },
    })
    t.after(() => dialer.close())
    return dialer
  }
}

const post = (options: Partial<CallOptions> & Pick<CallOptions, 'destination'>): CallOptions => ({
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: '{}',
  timeout: 60_000,
  ...options,
})

test('a URL is called with its path and query, and connections are kept', async (t) => {
  const seen: string[] = []
  const sockets = new Set<unknown>()
  const server = await httpsServer(t, (request, response, body) => {
    sockets.add(request.socket)
    seen.push(`${request.method} ${request.url} ${request.headers.host} ${body.toString()}`)
    response.writeHead(201, { 'x-a': 'b' }).end('done')
  })
  const dialer = pools()(t)
  for (let i = 0; i < 3; i++) {
    const response = await dialer.call(
      post({ destination: { url: `${server.url}/a%20b/` }, caBundle: server.ca, query: 'timeout=10s' }),
    )
    assert.equal(response.status, 201)
    assert.equal(response.headers['x-a'], 'b')
    assert.equal(response.body.toString(), 'done')
  }
  assert.equal(seen[0], `POST /a%20b/?timeout=10s 127.0.0.1:${server.port} {}`)
  // An immediate next call may find the connection still finishing the previous one.
  assert.ok(sockets.size <= 2)
})

test('a Service is reached at its address under its own name', async (t) => {
  let name: string | false | null | undefined
  let host: string | undefined
  const server = await httpsServer(
    t,
    (request, response) => {
      name = (request.socket as TLSSocket).servername
      host = request.headers.host
      response.end()
    },
    { dns: ['hook.system.svc'], ips: [] },
  )
  services['system/hook'] = { host: '127.0.0.1', port: server.port }
  const dialer = pools()(t)
  const destination = { service: { namespace: 'system', name: 'hook', path: '/x' } }
  await dialer.call(post({ destination, caBundle: server.ca }))
  assert.equal(name, 'hook.system.svc')
  assert.equal(host, 'hook.system.svc')
  assert.equal(addressOf(destination, 'timeout=1s'), 'https://hook.system.svc:443/x?timeout=1s')
  const missing = { service: { namespace: 'system', name: 'other' } }
  await assert.rejects(dialer.call(post({ destination: missing })), { message: 'service "other" not found' })
})

test('a Service that is not dialed directly is reached through its tunnel', async (t) => {
  const server = await httpsServer(t, (request, response) => response.end(request.url), { dns: ['hook.system.svc'] })
  let routed = 0
  // This address cannot be dialed.
  const far = { host: 'nowhere.invalid', port: 1 }
  const through = (): Promise<Duplex> => {
    routed++
    return Promise.resolve(connectTcp(server.port, '127.0.0.1'))
  }
  services['system/hook'] = { ...far, through }
  const dialer = pools()(t)
  const destination = { service: { namespace: 'system', name: 'hook', path: '/x' } }
  assert.equal((await dialer.call(post({ destination, caBundle: server.ca }))).body.toString(), '/x')
  ;(await dialer.connect({ destination, caBundle: server.ca, timeout: 5000 })).destroy()
  ;(await dialer.dial({ ...far, through, insecure: true, timeout: 5000 })).destroy()
  assert.equal(routed, 3)
  await assert.rejects(dialer.connect({ destination, timeout: 5000 }), /certificate signed by unknown authority/)
  services['system/hook'] = { ...far, through: () => Promise.reject(new Error('the node has no tunnel')) }
  await assert.rejects(dialer.connect({ destination, timeout: 5000 }), { message: 'the node has no tunnel' })
})

test('the dialer uses HTTP/1.1 with a server that also supports HTTP/2', async (t) => {
  const authority = createCa({ commonName: 'ca', now: Date.now() })
  const leaf = { commonName: 's', usage: 'server', ips: ['127.0.0.1'], now: Date.now() } as const
  const { certificate: cert, key } = issueCertificate(authority, leaf)
  const server = createSecureServer({ cert, key, allowHTTP1: true }, (request, response) =>
    response.end(request.httpVersion),
  )
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  t.after(() => server.close())
  const url = `https://127.0.0.1:${(server.address() as { port: number }).port}`
  const dialer = pools()(t)
  const result = await dialer.call(post({ destination: { url }, caBundle: authority.certificate }))
  assert.equal(result.body.toString(), '1.1')
})

test('certificates are verified as in Go, with its error messages', async (t) => {
  const server = await httpsServer(t, (_, response) => response.end('ok'))
  const old = await httpsServer(t, (_, response) => response.end('ok'), { now: Date.parse('2020-01-01'), days: 1 })
  const other = createCa({ commonName: 'other', now: Date.now() }).certificate
  const dialer = pools()(t)
  const call = (url: string, more: Partial<CallOptions> = {}) => dialer.call(post({ destination: { url }, ...more }))
  const unknown = { message: 'tls: failed to verify certificate: x509: certificate signed by unknown authority' }
  await assert.rejects(call(server.url), unknown)
  await assert.rejects(call(server.url, { caBundle: other }), unknown)
  // The server's own certificate in the bundle is enough, without its issuer.
  assert.equal((await call(server.url, { caBundle: server.certificate })).status, 200)
  await assert.rejects(
    call(old.url, { caBundle: old.ca }),
    /^Error: tls: failed to verify certificate: x509: certificate has expired or is not yet valid: current time \S+Z is after 2020-01-02T00:00:00Z$/,
  )
  services['system/hook'] = { host: '127.0.0.1', port: server.port }
  const destination = { service: { namespace: 'system', name: 'hook' } }
  await assert.rejects(dialer.call(post({ destination, caBundle: server.ca })), {
    message: 'tls: failed to verify certificate: x509: certificate is valid for localhost, not hook.system.svc',
  })
  await assert.rejects(call(server.url, { caBundle: 'nonsense' }), {
    message: 'unable to load root certificates: unable to parse bytes as PEM block',
  })
  assert.equal((await call(server.url, { insecure: true })).status, 200)
  // A verified call must not reuse a connection that was opened without verification.
  await assert.rejects(call(server.url), unknown)
})

test('the dialer presents a client certificate', async (t) => {
  const clients = createCa({ commonName: 'clients', now: Date.now() })
  const server = await httpsServer(
    t,
    (request, response) => response.end((request.socket as TLSSocket).getPeerCertificate().subject.CN),
    { clientCa: clients.certificate },
  )
  const client = issueCertificate(clients, { commonName: 'proxy', usage: 'client', now: Date.now() })
  const dialer = pools()(t)
  const result = await dialer.call(post({ destination: { url: server.url }, caBundle: server.ca, client }))
  assert.equal(result.body.toString(), 'proxy')
  await assert.rejects(dialer.call(post({ destination: { url: server.url }, caBundle: server.ca })))
})

test('connection failures have the messages of Go', async (t) => {
  const dialer = pools({ lookup: () => Promise.reject(new Error('lookup nowhere.invalid: no such host')) })(t)
  const call = (url: string) => dialer.call(post({ destination: { url } }))
  using closed = await closedPort()
  const { port } = closed
  await assert.rejects(call(`https://127.0.0.1:${port}/`), {
    message: `dial tcp 127.0.0.1:${port}: connect: connection refused`,
  })
  await assert.rejects(call('https://nowhere.invalid/'), {
    message: 'dial tcp: lookup nowhere.invalid: no such host',
  })
  const plain = createPlain((_, response) => response.end())
  await new Promise<void>((done) => plain.listen(0, '127.0.0.1', done))
  t.after(() => plain.close())
  await assert.rejects(call(`https://127.0.0.1:${(plain.address() as { port: number }).port}`), {
    message: 'http: server gave HTTP response to HTTPS client',
  })
  await assert.rejects(call('http://127.0.0.1/'), { message: 'unsupported protocol scheme "http"' })
})

test('the timeout covers the whole call: connecting, queueing and an endless response', async (t) => {
  const silent = createTcp(() => undefined)
  await new Promise<void>((done) => silent.listen(0, '127.0.0.1', done))
  t.after(() => silent.close())
  const drip = await httpsServer(t, (_, response) => {
    response.write('{')
    const timer = setInterval(() => response.write(' '), 20)
    response.on('close', () => clearInterval(timer))
  })
  const never = await httpsServer(t, () => undefined)
  const dialer = pools()(t)
  const urls = [`https://127.0.0.1:${(silent.address() as { port: number }).port}`, drip.url, never.url]
  await Promise.all(
    urls.map(async (url) => {
      const started = performance.now()
      await assert.rejects(
        dialer.call(post({ destination: { url }, timeout: 300, insecure: true })),
        { message: 'context deadline exceeded' },
        url,
      )
      const took = performance.now() - started
      // The upper bound only detects a call that would wait forever.
      assert.ok(took > 250 && took < 15_000, `${took} ms`)
    }),
  )
  const own = new AbortController()
  setTimeout(() => own.abort(new Error('gone')), 50)
  const gone = dialer.call(post({ destination: { url: never.url }, insecure: true, signal: own.signal }))
  await assert.rejects(gone, { message: 'gone' })
})

test('responses are limited in size and in total memory per cluster', async (t) => {
  let sent = 0
  let open = 0
  const flood = await httpsServer(t, (_, response) => {
    open++
    response.on('close', () => open--)
    const chunk = Buffer.alloc(65536, 'a')
    const more = () => {
      while (!response.destroyed && response.write(chunk)) sent += chunk.length
      if (!response.destroyed) response.once('drain', more)
    }
    more()
  })
  const createDialer = pools({ memory: { own: 100_000, each: 200_000, shared: 100_000 } })
  const dialer = createDialer(t)
  const call = (maxResponseBytes: number) =>
    dialer.call(post({ destination: { url: flood.url }, insecure: true, maxResponseBytes }))
  await assert.rejects(call(150_000), /the response is larger than \d+ bytes/)
  await assert.rejects(call(1e9), /the response is larger than \d+ bytes/)
  await eventually('the connections are closed', () => open === 0)
  assert.ok(sent < 20e6)
  const headers = await httpsServer(t, (_, response) => response.writeHead(200, { 'x-a': 'a'.repeat(64_000) }).end())
  const destination = { url: headers.url }
  await assert.rejects(dialer.call(post({ destination, insecure: true })), /server response headers exceeded/)
})

test('a response that is not HTTP is an error', async (t) => {
  const server = await httpsServer(t, (request) => request.socket.end('garbage\r\n\r\n'))
  const shut = await httpsServer(t, (request) => request.socket.destroy())
  const dialer = pools()(t)
  const call = (url: string) => dialer.call(post({ destination: { url }, insecure: true }))
  await assert.rejects(call(server.url), /malformed HTTP response/)
  await assert.rejects(call(shut.url), /EOF|connection reset by peer/)
})

test('a connection that the server closed meanwhile is replaced', async (t) => {
  const used = new Set<unknown>()
  let lost = 0
  const server = await httpsServer(t, (request, response) => {
    // The second request on a connection finds it closed.
    if (used.has(request.socket) && lost++ === 0) request.socket.destroy()
    else response.end('ok')
    used.add(request.socket)
  })
  const dialer = pools()(t)
  const call = () =>
    dialer.call({
      destination: { url: server.url },
      insecure: true,
      method: 'GET',
      headers: {},
      timeout: 60_000,
    })
  // An immediate next call may find the connection still finishing the previous one, and then opens its own.
  while (lost === 0) assert.equal((await call()).body.toString(), 'ok')
})

test('a cluster whose calls all hang does not block other clusters', async (t) => {
  const held: (() => void)[] = []
  let holds = true
  const never = await httpsServer(t, (_, response) => {
    if (holds) held.push(() => response.end())
    else response.end()
  })
  const good = await httpsServer(t, (_, response) => response.end('ok'))
  const createDialer = pools({ lanes: { own: 1, each: 5, shared: 6, queue: 3 } })
  const hostile = [createDialer(t, 'h1'), createDialer(t, 'h2')]
  const hanging = hostile.flatMap((dialer) =>
    Array.from({ length: 12 }, () =>
      dialer.call(post({ destination: { url: never.url }, insecure: true, timeout: 60_000 })).catch(String),
    ),
  )
  await sleep(50)
  // This call would hang if it queued behind the others, which stay blocked until they are released.
  const result = await createDialer(t, 'good').call(post({ destination: { url: good.url }, caBundle: good.ca }))
  assert.equal(result.status, 200)
  holds = false
  for (const end of held) end()
  const ends = await Promise.all(hanging)
  const rejected = ends.filter((end) => typeof end === 'string')
  assert.ok(rejected.length > 0 && rejected.length < ends.length)
  for (const text of rejected) assert.match(text, /too many calls of this cluster are waiting/)
})

test('addresses are checked after names are resolved, for URLs and for Services', async (t) => {
  const server = await httpsServer(t, (_, response) => response.end('ok'))
  let calls = 0
  const denied = await httpsServer(t, () => calls++, { host: '127.0.0.2', ips: ['127.0.0.2'] })
  services['ns/denied'] = { host: '127.0.0.2', port: denied.port }
  const lookup = (name: string) => Promise.resolve(name === 'two.example' ? ['127.0.0.2', '127.0.0.1'] : ['127.0.0.2'])
  const shared = new DialPools({ lookup })
  const dialer = shared.createDialer({
    cluster: 'tenant',
    services: { resolve: (namespace, name) => services[`${namespace}/${name}`]! },
    policy: createEgressPolicy({ denied: ['127.0.0.2/32'] }),
  })
  t.after(() => dialer.close())
  const rejected = /may not connect to this address/
  const call = (destination: CallOptions['destination']) => dialer.call(post({ destination, insecure: true }))
  for (const host of ['127.0.0.2', '[::ffff:127.0.0.2]', '2130706434', 'denied.example'])
    await assert.rejects(call({ url: `https://${host}:${denied.port}/` }), rejected)
  await assert.rejects(call({ service: { namespace: 'ns', name: 'denied' } }), rejected)
  assert.equal(calls, 0)
  // Only the allowed addresses of a name are used.
  assert.equal((await call({ url: `https://two.example:${server.port}/` })).status, 200)
})

test('simulated addresses are not dialed, and local-only calls reach this machine', async (t) => {
  const server = await httpsServer(t, (_, response) => response.end('ok'))
  const shared = new DialPools()
  const bounds = { cluster: 'tenant', services: { resolve: () => ({ host: '127.0.0.1', port: server.port }) } }
  const empty = shared.createDialer({ ...bounds, vacant: (address) => address === '127.0.0.1' })
  const localOnly = shared.createDialer({
    ...bounds,
    cluster: 'home',
    policy: createEgressPolicy({ denied: [], outside: false }),
  })
  t.after(() => Promise.all([empty.close(), localOnly.close()]))
  const message = `dial tcp 127.0.0.1:${server.port}: connect: connection refused`
  const service = { service: { namespace: 'ns', name: 'any' } }
  for (const destination of [{ url: server.url }, service]) {
    await assert.rejects(empty.call(post({ destination, insecure: true })), { message })
    assert.equal((await localOnly.call(post({ destination, insecure: true }))).status, 200)
  }
  await assert.rejects(empty.dial({ host: '127.0.0.1', port: server.port, timeout: 1000 }), { message })
})

test('connect returns a connection for spliced traffic', async (t) => {
  const server = await httpsServer(t, (request, response) => response.end(request.url))
  const shared = new DialPools({ streams: 1 })
  const dialer = shared.createDialer({ cluster: 'a', services: { resolve: () => ({ host: '', port: 0 }) } })
  const options = { destination: { url: server.url }, caBundle: server.ca, timeout: 60_000 }
  const socket = await dialer.connect(options)
  await assert.rejects(dialer.connect(options), { message: 'too many connections of this cluster are open' })
  socket.write('GET /hello HTTP/1.1\r\nhost: a\r\nconnection: close\r\n\r\n')
  const closed = once(socket, 'close')
  let text = ''
  for await (const chunk of socket) text += String(chunk)
  assert.match(text, /^HTTP\/1.1 200[^]*\/hello/)
  await closed
  const again = await dialer.connect(options)
  await dialer.close()
  assert.equal(again.destroyed, true)
  await assert.rejects(dialer.connect({ ...options, caBundle: server.ca }), { message: 'the cluster is stopped' })
})

test('a connection that times out before its call does fails with Go’s message', async (t) => {
  const silent = createTcp((socket) => socket.resume()).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  t.after(() => silent.close())
  const timeout = AbortSignal.timeout.bind(AbortSignal)
  t.mock.method(AbortSignal, 'timeout', () => timeout(50))
  const destination = { url: `https://127.0.0.1:${silent.address().port}` }
  await assert.rejects(pools()(t).call(post({ destination })), { message: 'dial tcp: i/o timeout' })
})
