import assert from 'node:assert/strict'
import { createServer as createPlain } from 'node:http'
import { createServer } from 'node:https'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createSecureServer, type Http2ServerResponse } from 'node:http2'
import { createServer as createBalancer, type AddressInfo } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { test } from 'node:test'
import type { TestContext } from 'node:test'
import { eventually } from '../../test/support/eventually.ts'
import { freePort } from '../../test/support/processes.ts'
import { createCa, issueCertificate, subjectOf } from '../machinery/pki/certificate.ts'
import { isReason, StatusError } from '../machinery/status.ts'
import { ConnectionError } from './errors.ts'
import { HttpsClient } from './https.ts'
import type { HttpsClientOptions } from './https.ts'
import { resources } from './resources.ts'

type Handler = (request: IncomingMessage, response: ServerResponse, body: string) => void

interface RecordedRequest {
  readonly method: string
  readonly url: string
  readonly body: string
  readonly type: string | undefined
}

const json = (response: ServerResponse, value: unknown, code = 200, headers: Record<string, string> = {}): void => {
  response.writeHead(code, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(value))
}

/** Starts a server on the given port or a free one, and returns a client for it. */
async function serve(t: TestContext, handler: Handler, options: HttpsClientOptions = {}, at = 0) {
  const requests: RecordedRequest[] = []
  const server = createPlain((request, response) => {
    const chunks: Buffer[] = []
    request.on('data', (chunk: Buffer) => chunks.push(chunk))
    request.on('end', () => {
      const body = Buffer.concat(chunks).toString()
      const { method = '', url = '' } = request
      requests.push({ method, url, body, type: request.headers['content-type'] })
      handler(request, response, body)
    })
  })
  await new Promise<void>((done) => server.listen(at, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const client = new HttpsClient({ server: `http://127.0.0.1:${port}/base/`, token: 'secret' }, options)
  t.after(async () => {
    await client.close()
    server.closeAllConnections()
    server.close()
  })
  return { client, requests, server, port }
}

const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'ns' } }

test('HttpsClient sends impersonation headers', async (t) => {
  const seen: string[] = []
  const actAs = { name: 'ann', groups: ['a', 'b'] }
  const { client } = await serve(
    t,
    ({ rawHeaders }, response) => {
      for (let i = 0; i < rawHeaders.length; i += 2)
        if (/^impersonate-/i.test(rawHeaders[i]!)) seen.push(`${rawHeaders[i]!}=${rawHeaders[i + 1]!}`)
      json(response, object)
    },
    { actAs },
  )
  await client.get(resources.configmaps, 'a', { namespace: 'ns' })
  assert.deepEqual(seen, ['impersonate-user=ann', 'impersonate-group=a', 'impersonate-group=b'])
})

test('HttpsClient maps each method to its API request', async (t) => {
  const { client, requests } = await serve(t, (request, response) => {
    assert.equal(request.headers.authorization, 'Bearer secret')
    if (request.method === 'DELETE') json(response, { kind: 'Status', apiVersion: 'v1', status: 'Success' })
    else
      json(response, { ...object, items: null, kind: request.url!.includes('?limit') ? 'ConfigMapList' : 'ConfigMap' })
  })
  const { configmaps, pods, namespaces } = resources
  await client.get(configmaps, 'a', { namespace: 'ns' })
  await client.get(namespaces, 'a', { namespace: 'ignored', subresource: 'status' })
  await client.create(configmaps, { metadata: { name: 'a', namespace: 'ns' } }, { dryRun: true, fieldManager: 'me' })
  await client.create(
    pods,
    { apiVersion: 'v1', kind: 'Binding', metadata: {} },
    { namespace: 'ns', name: 'p', subresource: 'binding' },
  )
  await client.update(configmaps, object)
  await client.patch(configmaps, 'a', { type: 'apply', body: {}, force: true }, { namespace: 'ns', fieldManager: 'me' })
  await client.patch(configmaps, 'a', { type: 'json', body: [] }, { namespace: 'ns' })
  const gone = await client.delete(configmaps, 'a', {
    namespace: 'ns',
    gracePeriodSeconds: 0,
    preconditions: { uid: 'u' },
  })
  assert.equal(gone, undefined)
  await client.deleteCollection(configmaps, { namespace: 'ns', labelSelector: 'a=b' })
  const list = await client.list(configmaps, { limit: 2, labelSelector: 'a in (b, c)' })
  assert.deepEqual(list.items, [])
  const options = (fields: object) => JSON.stringify({ kind: 'DeleteOptions', apiVersion: 'v1', ...fields })
  assert.deepEqual(
    requests.map(({ method, url, body, type }) => [method, url, body, type ?? ''].join(' ').trim()),
    [
      'GET /base/api/v1/namespaces/ns/configmaps/a',
      'GET /base/api/v1/namespaces/a/status',
      'POST /base/api/v1/namespaces/ns/configmaps?dryRun=All&fieldManager=me {"metadata":{"name":"a","namespace":"ns"},"apiVersion":"v1","kind":"ConfigMap"} application/json',
      'POST /base/api/v1/namespaces/ns/pods/p/binding {"apiVersion":"v1","kind":"Binding","metadata":{}} application/json',
      `PUT /base/api/v1/namespaces/ns/configmaps/a ${JSON.stringify(object)} application/json`,
      'PATCH /base/api/v1/namespaces/ns/configmaps/a?fieldManager=me&force=true {} application/apply-patch+yaml',
      'PATCH /base/api/v1/namespaces/ns/configmaps/a [] application/json-patch+json',
      `DELETE /base/api/v1/namespaces/ns/configmaps/a ${options({ gracePeriodSeconds: 0, preconditions: { uid: 'u' } })} application/json`,
      `DELETE /base/api/v1/namespaces/ns/configmaps?labelSelector=a%3Db ${options({})} application/json`,
      'GET /base/api/v1/configmaps?limit=2&labelSelector=a+in+%28b%2C+c%29',
    ],
  )
})

test('HttpsClient escapes names in the path', async (t) => {
  const { client, requests } = await serve(t, (_, response) => json(response, object))
  await client.get(resources.configmaps, 'a/../b?c', { namespace: 'x%2f' })
  assert.equal(requests[0]!.url, '/base/api/v1/namespaces/x%252f/configmaps/a%2F..%2Fb%3Fc')
  for (const name of ['', '.', '..']) await assert.rejects(async () => client.get(resources.nodes, name), TypeError)
})

test('HttpsClient preserves integers beyond 2^53', async (t) => {
  const { client, requests } = await serve(t, (_, response) => {
    response.writeHead(200).end('{"metadata":{"name":"a"},"spec":{"n":9007199254740993}}')
  })
  const read = await client.get(resources.nodes, 'a')
  await client.update(resources.nodes, read)
  assert.match(requests[1]!.body, /"n":9007199254740993/)
})

test('HttpsClient throws StatusError for API errors', async (t) => {
  const { client } = await serve(t, (request, response) => {
    if (request.url!.includes('plain')) response.writeHead(502).end('bad gateway')
    else {
      const status = {
        kind: 'Status',
        apiVersion: 'v1',
        metadata: {},
        status: 'Failure',
        message: 'no',
        reason: 'NotFound',
      }
      json(response, status, 404)
    }
  })
  await assert.rejects(client.get(resources.nodes, 'a'), (error) => isReason(error, 'NotFound') && error.code === 404)
  await assert.rejects(
    client.get(resources.nodes, 'plain'),
    (error) => error instanceof StatusError && error.code === 502 && error.message.endsWith('bad gateway'),
  )
})

test('HttpsClient detects a server that is not a Kubernetes API', async (t) => {
  const responses = ['<html><body>Please log in</body></html>', '{"message":"hello"}', '[]', 'null', '"text"', '']
  const { client } = await serve(t, (_, response) => response.end(responses.shift()))
  const patterns = [/"<html><body>Please log in/, /hello/, /"\[\]"/, /"null"/, /text/, /it returned nothing$/]
  for (const message of patterns) await assert.rejects(client.list(resources.nodes), { name: 'ForeignAnswer', message })
})

test('HttpsClient retries after Retry-After, up to a limit', async (t) => {
  const left = new Map<string, number>()
  const { client, requests } = await serve(t, (request, response) => {
    const key = request.method!
    const n = left.get(key) ?? 0
    left.set(key, n - 1)
    const code = request.url!.includes('busy') ? 429 : 503
    if (n > 0) json(response, {}, code, { 'retry-after': '0' })
    else json(response, object)
  })
  const count = async (method: string, failures: number, run: () => Promise<unknown>) => {
    left.set(method, failures)
    requests.length = 0
    const ok = await run().then(
      () => true,
      () => false,
    )
    return [ok, requests.length]
  }
  assert.deepEqual(await count('GET', 2, () => client.get(resources.nodes, 'a')), [true, 3])
  assert.deepEqual(await count('GET', 9, () => client.get(resources.nodes, 'a')), [false, 4])
  assert.deepEqual(await count('POST', 2, () => client.create(resources.nodes, { metadata: { name: 'a' } })), [
    false,
    1,
  ])
  const patch = () => client.patch(resources.nodes, 'busy', { type: 'merge', body: {} })
  assert.deepEqual(await count('PATCH', 2, patch), [true, 3])
})

test('HttpsClient throws ConnectionError for an unreachable cluster', async () => {
  const client = new HttpsClient({ server: 'https://127.0.0.1:1' })
  await assert.rejects(client.get(resources.nodes, 'a'), (error) => {
    assert.ok(error instanceof ConnectionError)
    assert.equal(error.code, 'ECONNREFUSED')
    assert.match(error.message, /^https:\/\/127\.0\.0\.1:1 does not answer/)
    return true
  })
  await client.close()
})

test('HttpsClient aborts a request with its signal', async (t) => {
  const { client } = await serve(t, () => {})
  const signal = AbortSignal.timeout(20)
  await assert.rejects(client.get(resources.nodes, 'a', { signal }), { name: 'TimeoutError' })
})

const event = (type: string, name: string, resourceVersion: string, annotations?: object) =>
  `${JSON.stringify({ type, object: { ...object, metadata: { name, namespace: 'ns', uid: name, resourceVersion, annotations } } })}\n`

test('a watch streams events, ends with its signal, and reports a broken connection', async (t) => {
  const { client, requests } = await serve(t, (request, response) => {
    response.writeHead(200)
    response.write(event('ADDED', 'a', '1'))
    response.write(event('MODIFIED', 'a', '2').slice(0, 20))
    setTimeout(() => {
      response.write(event('MODIFIED', 'a', '2').slice(20))
      if (request.url!.includes('a%3Db')) setTimeout(() => request.socket.destroy(), 5)
      else if (request.url!.includes('timeoutSeconds')) response.end()
    }, 5)
  })
  const types: string[] = []
  for await (const one of client.watch(resources.configmaps, { timeoutSeconds: 5, sendInitialEvents: true }))
    types.push(one.type)
  assert.deepEqual(types, ['ADDED', 'MODIFIED'])
  assert.equal(
    requests[0]!.url,
    '/base/api/v1/configmaps?watch=true&timeoutSeconds=5&sendInitialEvents=true&resourceVersionMatch=NotOlderThan',
  )
  const stop = new AbortController()
  for await (const one of client.watch(resources.configmaps, { signal: stop.signal })) {
    if (one.type === 'MODIFIED') setTimeout(() => stop.abort(), 5)
  }
  await assert.rejects(async () => {
    for await (const _ of client.watch(resources.configmaps, { labelSelector: 'a=b' }));
  }, ConnectionError)
})

test('an informer survives a server restart', async (t) => {
  const objects = new Map([['a', '1']])
  const open = new Set<ServerResponse>()
  let version = 10
  const handler: Handler = (request, response) => {
    response.writeHead(200)
    const from = new URL(request.url!, 'http://x').searchParams.get('resourceVersion')
    if (from === null) {
      for (const [name, rv] of objects) response.write(event('ADDED', name, rv))
      response.write(event('BOOKMARK', '', String(version), { 'k8s.io/initial-events-end': 'true' }))
    } else {
      for (const [name, rv] of objects) if (Number(rv) > Number(from)) response.write(event('ADDED', name, rv))
    }
    open.add(response)
  }
  const port = await freePort()
  const { client, server } = await serve(t, handler, { reflector: { backoff: [5, 20] } }, port)
  const informer = client.informer(resources.configmaps, { namespace: 'ns' })
  assert.equal(informer, client.informer(resources.configmaps, { namespace: 'ns' }))
  assert.notEqual(informer, client.informer(resources.configmaps))
  const seen: string[] = []
  informer.onEvent(({ type, object: { metadata } }) => seen.push(`${type} ${metadata.name}`))
  await informer.ready()
  assert.equal(informer.synced, true)
  assert.equal(informer.get('ns', 'a')?.metadata.resourceVersion, '1')

  server.closeAllConnections()
  await new Promise((done) => server.close(done))
  objects.set('b', String(++version))
  await new Promise((done) => setTimeout(done, 30))
  await new Promise<void>((done) => server.listen(port, '127.0.0.1', done))
  await eventually('the informer has the new objects', () => informer.get('ns', 'b'))
  assert.deepEqual(seen, ['add a', 'add b'])
})

test('HttpsClient presents client certificates and rejects an untrusted server', async (t) => {
  const now = Date.now()
  const ca = createCa({ commonName: 'ca', now })
  const mine = issueCertificate(ca, { commonName: 'server', usage: 'server', ips: ['127.0.0.1'], now })
  const admin = issueCertificate(ca, { commonName: 'admin', organizations: ['system:masters'], usage: 'client', now })
  const server = createServer(
    { cert: mine.certificate, key: mine.key, ca: ca.certificate, requestCert: true, rejectUnauthorized: true },
    (request, response) => {
      json(response, {
        metadata: { name: 'me' },
        ...subjectOf((request.socket as TLSSocket).getPeerX509Certificate()!.raw),
      })
    },
  )
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const connection = {
    server: `https://127.0.0.1:${port}`,
    ca: ca.certificate,
    clientCertificate: admin.certificate,
    clientKey: admin.key,
  }
  const client = new HttpsClient(connection)
  const stranger = new HttpsClient({ ...connection, ca: createCa({ commonName: 'other', now }).certificate })
  t.after(async () => {
    await client.close()
    await stranger.close()
    server.closeAllConnections()
    server.close()
  })
  const me = await client.get(resources.nodes, 'me')
  assert.equal(me['commonName'], 'admin')
  assert.deepEqual(me['organizations'], ['system:masters'])
  await assert.rejects(stranger.get(resources.nodes, 'me'), ConnectionError)
})

test('multiplexed watches share a connection and end independently', async (t) => {
  const now = Date.now()
  const ca = createCa({ commonName: 'ca', now })
  const { certificate: cert, key } = issueCertificate(ca, { commonName: 's', usage: 'server', ips: ['127.0.0.1'], now })
  let connections = 0
  const responses: Http2ServerResponse[] = []
  const server = createSecureServer({ cert, key, settings: { maxConcurrentStreams: 8 } }, (_, response) => {
    responses.push(response)
    response.write(`${JSON.stringify({ type: 'ADDED', object: { metadata: { name: 'first' } } })}\n`)
  })
  server.on('secureConnection', () => connections++)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  const client = new HttpsClient({ server: url, ca: ca.certificate }, { multiplex: true })
  t.after(() => client.close().then(() => void server.close()))
  const watch = () => client.watch(resources.pods)
  const watches = Array.from({ length: 8 }, watch)
  await Promise.all(watches.map((one) => one.next()))
  assert.equal(connections, 1)
  // No watch waits for another to end.
  assert.equal((await watch().next()).value?.object.metadata.name, 'first')
  assert.equal(connections, 2)
  responses[0]!.end()
  responses[1]!.write(`${JSON.stringify({ type: 'ADDED', object: { metadata: { name: 'second' } } })}\n`)
  assert.equal((await watches[0]!.next()).done, true)
  assert.equal((await watches[1]!.next()).value?.object.metadata.name, 'second')
})

test('a closed HttpsClient rejects requests', async (t) => {
  const { client } = await serve(t, () => {})
  const informer = client.informer(resources.pods)
  const waiting = assert.rejects(informer.ready(), /the client is closed/)
  await client.close()
  await waiting
  assert.throws(() => client.informer(resources.pods), /the client is closed/)
  for await (const _ of client.watch(resources.pods)) assert.fail()
})

test('HttpsClient neither waits for a long Retry-After nor retries early', async (t) => {
  const { client, requests } = await serve(t, (_, response) => json(response, {}, 429, { 'retry-after': '11' }))
  await assert.rejects(client.get(resources.nodes, 'a'), (error) => {
    assert.ok(error instanceof StatusError)
    assert.equal(error.status.details?.retryAfterSeconds, 11)
    return true
  })
  assert.equal(requests.length, 1)
})

test('HttpsClient retries idempotent requests after a broken connection', async (t) => {
  let left = 0
  let lose: 'before' | 'after' | 502 | 503 | 504 = 'before'
  const done = new Set<string>()
  const paused: number[] = []
  const sleep = async (milliseconds: number) => void paused.push(milliseconds)
  const { client, requests } = await serve(
    t,
    (request, response) => {
      const lost = left-- > 0
      const gone = request.method === 'DELETE' && done.has(request.url!)
      if (!lost || lose === 'after') done.add(request.url!)
      if (lost && typeof lose === 'number') response.writeHead(lose).end('<html>')
      else if (lost) request.socket.destroy()
      else
        json(response, gone ? { ...object, kind: 'Status', code: 404, reason: 'NotFound' } : object, gone ? 404 : 200)
    },
    { sleep },
  )
  const { nodes } = resources
  const node = { metadata: { name: 'a' } }
  const calls: Record<string, () => Promise<unknown>> = {
    get: () => client.get(nodes, 'a'),
    list: () => client.list(nodes),
    update: () => client.update(nodes, node),
    merge: () => client.patch(nodes, 'a', { type: 'merge', body: {} }),
    'delete of one object': () => client.delete(nodes, 'a', { preconditions: { uid: 'u' } }),
    create: () => client.create(nodes, node),
    'JSON patch': () => client.patch(nodes, 'a', { type: 'json', body: [] }),
    'delete of a name': () => client.delete(nodes, 'a'),
    'delete of many': () => client.deleteCollection(nodes),
  }
  const once = ['create', 'JSON patch', 'delete of a name', 'delete of many']
  for (lose of ['before', 'after', 502, 503, 504] as const) {
    for (const [name, call] of Object.entries(calls)) {
      for (const [times, good] of [
        [1, !once.includes(name)],
        [3, !once.includes(name)],
        [4, false],
      ] as const) {
        done.clear()
        requests.length = 0
        left = times
        const ok = await call().then(
          () => true,
          () => false,
        )
        const expected = once.includes(name) ? 1 : Math.min(times + 1, 4)
        assert.deepEqual([ok, requests.length], [good, expected], `${name}, ${lose}, ${times} times`)
        left = 0
      }
    }
  }
  // The pauses grow. The first retry is immediate, because the server may have closed an idle connection.
  paused.length = 0
  lose = 502
  left = 3
  await client.get(nodes, 'a')
  lose = 'before'
  left = 3
  await client.get(nodes, 'a')
  assert.deepEqual(paused, [200, 600, 1800, 200, 600])
})

test('HttpsClient retries any request that a load balancer closed before it was sent', async (t) => {
  const now = Date.now()
  const ca = createCa({ commonName: 'ca', now })
  const { certificate: cert, key } = issueCertificate(ca, {
    commonName: 'server',
    usage: 'server',
    ips: ['127.0.0.1'],
    now,
  })
  let requests = 0
  const server = createServer({ cert, key }, (_, response) => {
    requests++
    json(response, object)
  })
  let unusedId = 3
  const balancer = createBalancer((socket) => {
    if (unusedId-- > 0) socket.resetAndDestroy()
    else server.emit('connection', socket)
  })
  await new Promise<void>((done) => balancer.listen(0, '127.0.0.1', done))
  const { port } = balancer.address() as { port: number }
  const client = new HttpsClient(
    { server: `https://127.0.0.1:${port}`, ca: ca.certificate },
    { sleep: async () => undefined },
  )
  t.after(async () => {
    await client.close()
    balancer.close()
  })
  await client.create(resources.nodes, { metadata: { name: 'a' } })
  assert.equal(requests, 1)
})

test('HttpsClient accepts a date in Retry-After', async (t) => {
  const now = Date.parse('Tue, 01 Dec 2026 10:00:00 GMT')
  const paused: number[] = []
  const { client, requests } = await serve(
    t,
    (_, response) => {
      if (requests.length > 1) json(response, object)
      else json(response, {}, 429, { 'retry-after': 'Tue, 01 Dec 2026 10:00:07 GMT' })
    },
    { clock: { now: () => now, steady: () => now }, sleep: async (milliseconds) => void paused.push(milliseconds) },
  )
  await client.create(resources.nodes, { metadata: { name: 'a' } })
  assert.deepEqual(paused, [7000])
})

test('an unshared informer and its watch stop with their signal', async (t) => {
  const open = new Set<ServerResponse>()
  const { client } = await serve(t, (_, response) => {
    open.add(response)
    response.on('close', () => open.delete(response))
    response.writeHead(200).write(event('BOOKMARK', '', '1', { 'k8s.io/initial-events-end': 'true' }))
  })
  const ended = new AbortController()
  const informer = client.informer(resources.configmaps, { signal: ended.signal })
  assert.notEqual(informer, client.informer(resources.configmaps))
  await Promise.all([informer.ready(), client.informer(resources.configmaps).ready()])
  assert.equal(open.size, 2)
  ended.abort()
  while (open.size > 1) await new Promise((done) => setTimeout(done, 5))
})

test('a request can be aborted while it waits for a connection or a retry', async (t) => {
  const enough = new AbortController()
  const { client, requests } = await serve(
    t,
    (request, response) => {
      if (!request.url!.endsWith('busy')) return
      json(response, {}, 429, { 'retry-after': '10' })
      setTimeout(() => enough.abort(new Error('enough')), 50)
    },
    { connections: 1 },
  )
  await assert.rejects(client.get(resources.nodes, 'busy', { signal: enough.signal }), { message: 'enough' })
  const hanging = assert.rejects(client.get(resources.nodes, 'hangs'))
  await eventually('the request is pending', () => requests.length === 2)
  const waits = client.get(resources.nodes, 'waits', { signal: AbortSignal.timeout(50) })
  await assert.rejects(waits, { name: 'TimeoutError' })
  assert.deepEqual(
    requests.map(({ url }) => url.slice(url.lastIndexOf('/'))),
    ['/busy', '/hangs'],
  )
  await client.close()
  await hanging
})

test('delete returns the object only if it still exists', async (t) => {
  let metadata: object = {}
  const { client } = await serve(t, (_, response) => json(response, { ...object, metadata }))
  const respondWith = async (value: object) => {
    metadata = value
    return (await client.delete(resources.pods, 'a', { namespace: 'ns' })) !== undefined
  }
  const deletionTimestamp = '2026-01-01T00:00:00Z'
  assert.equal(await respondWith({}), false)
  assert.equal(await respondWith({ deletionTimestamp, deletionGracePeriodSeconds: 0 }), false)
  assert.equal(await respondWith({ deletionTimestamp, deletionGracePeriodSeconds: 30 }), true)
  assert.equal(await respondWith({ deletionTimestamp, deletionGracePeriodSeconds: 0, finalizers: ['a/b'] }), true)
  // A namespace has its finalizers in its spec, and no grace period.
  assert.equal(await respondWith({ deletionTimestamp }), true)
})

test('HttpsClient keeps its connection after a delete', async (t) => {
  const { client, server } = await serve(t, (_, response) => json(response, object), { connections: 1 })
  let connections = 0
  server.on('connection', () => connections++)
  for (const name of ['a', 'b', 'c']) await client.delete(resources.configmaps, name, { namespace: 'ns' })
  assert.equal(connections, 1)
})

test('HttpsClient spreads responses and watch events across ticks once their budget is used up', async (t) => {
  const COUNT = 8
  const held: ServerResponse[] = []
  const respond: Handler = ({ url }, response) => {
    if (url!.includes('watch')) response.end(`${JSON.stringify({ type: 'ADDED', object })}\n`.repeat(COUNT))
    else if (held.push(response) === COUNT) for (const one of held) json(one, object)
  }
  const { client } = await serve(t, respond, { tickBudgetMs: 1 })
  let tick = 0
  let next = setImmediate(function count() {
    tick++
    next = setImmediate(count)
  })
  t.after(() => clearImmediate(next))
  const ticks = new Set<number>()
  const work = () => {
    ticks.add(tick)
    for (const end = performance.now() + 2; performance.now() < end;);
  }
  await Promise.all(Array.from({ length: COUNT }, () => client.get(resources.nodes, 'a').then(work)))
  assert.ok(ticks.size >= COUNT / 2, `responses took ${ticks.size} ticks`)
  ticks.clear()
  for await (const _ of client.watch(resources.configmaps)) work()
  assert.ok(ticks.size >= COUNT / 2, `events took ${ticks.size} ticks`)
})
