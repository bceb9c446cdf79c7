import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { Pool, type Dispatcher } from 'undici'
import type { UserInfo } from '../../apiserver/contract.ts'
import { DialedAgent, openStreamed } from '../../apiserver/dial/streamed.ts'
import type { Exchange } from '../../apiserver/exchange.ts'
import { Reply } from '../../apiserver/http/reply.ts'
import type { StatusError } from '../../machinery/status.ts'
import { reviewGrant } from './callbacks.ts'
import { Forwarder } from './forward.ts'
import { sendShort } from './short-request.ts'

const ANN: UserInfo = { name: 'ann', groups: ['dev'] }

async function startForwarder(t: TestContext, listener: RequestListener) {
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const agent = new DialedAgent(async () => connect((server.address() as AddressInfo).port, '127.0.0.1'))
  const pool = new Pool(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  t.after(() => pool.destroy())
  const forwarder = new Forwarder({
    open: (request) => openStreamed(agent, request),
    send: (request) => sendShort(pool, request),
  })
  const send = (request: Partial<Exchange>, user = ANN, isLongRunning = false) => {
    const body = new PassThrough()
    const stream = {
      write: (piece: Buffer | string) => void body.write(piece),
      buffered: 0,
      drained: async () => undefined,
      end: () => void body.end(),
      abort: () => void body.destroy(new Error('aborted')),
    }
    const exchange = {
      method: 'GET',
      path: '/',
      query: '',
      headers: {},
      remoteAddress: '192.0.2.1',
      signal: t.signal,
      respond: (_code: number, _headers: object, whole: Buffer | string) => void body.end(whole),
      stream: () => stream,
      ...request,
    } as Exchange
    return { body, done: forwarder.forward({ user, reply: new Reply(exchange), isLongRunning }) }
  }
  return { forwarder, send }
}

test("Forwarder replaces a client's credentials and identity headers with its user", async (t) => {
  const { send } = await startForwarder(t, ({ headers }, response) => void response.end(JSON.stringify(headers)))
  const names = [
    'x-remote-user',
    'x-remote-group',
    'x-remote-uid',
    'x-remote-extra-a',
    'impersonate-user',
    'authorization',
  ]
  const headers = { ...Object.fromEntries(names.map((name) => [name, 'forged'])), connection: 'x-remote-group' }
  const received = await text(send({ headers }).body)
  assert.doesNotMatch(received, /forged/)
  assert.partialDeepStrictEqual(JSON.parse(received), { 'x-remote-user': 'ann', 'x-remote-group': 'dev' })
})

test('Forwarder rejects a group that HTTP would turn into another', async (t) => {
  const { send } = await startForwarder(t, (_, response) => void response.end())
  for (const group of [' system:masters', 'system:masters\t', 'system:masters '])
    await assert.rejects(send({}, { name: 'ann', groups: [group] }).done, /cannot be passed to kube-apiserver/)
})

test('Forwarder asks for a retry after a lost connection only if the request is a read', async (t) => {
  const { send } = await startForwarder(t, ({ socket }) => void socket.destroy())
  const describe = (error: StatusError) => [error.code, error.status.details?.retryAfterSeconds]
  assert.deepEqual(await send({ method: 'GET' }).done.catch(describe), [503, 1])
  assert.deepEqual(await send({ method: 'POST' }).done.catch(describe), [504, undefined])
})

test('Forwarder sends a long response whole', async (t) => {
  const list = JSON.stringify('x'.repeat(1 << 20))
  const { send } = await startForwarder(
    t,
    (_, response) => void response.setHeader('content-type', 'application/json').end(list),
  )
  assert.equal(await text(send({}).body), list)
})

test('Forwarder passes on a request body of any length and method', async (t) => {
  const { send } = await startForwarder(t, (request, response) => void request.pipe(response))
  for (const method of ['POST', 'DELETE'])
    for (const length of [10, 100_000])
      for (const headers of [{}, { 'content-length': String(length) }] as Record<string, string>[]) {
        const bytes = Buffer.alloc(length, 'x')
        const request = { method, headers, body: async () => bytes, incoming: () => Readable.from([bytes]) }
        assert.equal(await text(send(request).body), bytes.toString())
      }
})

test('Forwarder aborts a long response that kube-apiserver has cut off', async (t) => {
  const { send } = await startForwarder(t, ({ socket }, response) => {
    response.setHeader('content-type', 'application/json').write('x'.repeat(1 << 20), () => socket.end())
  })
  await assert.rejects(text(send({}).body), /aborted/)
})

test('Forwarder sends each piece of a stream at once, and closes the connection when the client leaves', async (t) => {
  const closed = Promise.withResolvers<void>()
  const { send } = await startForwarder(t, (_, response) => void response.on('close', closed.resolve).write('line'))
  const client = new AbortController()
  const { body } = send({ signal: client.signal })
  assert.equal(String(await once(body, 'data')), 'line')
  body.on('error', () => undefined)
  client.abort()
  await closed.promise
})

test('sendShort stops reading a response that nobody consumes', async (t) => {
  let handler!: Required<Dispatcher.DispatchHandler>
  const pool = { dispatch: (_: unknown, given: typeof handler) => void (handler = given) } as unknown as Pool
  const pending = sendShort(pool, { method: 'GET', path: '/', headers: {}, body: undefined, signal: t.signal })
  let isPaused = false
  const controller = { pause: () => (isPaused = true), resume: () => (isPaused = false), abort() {} } as never
  handler.onRequestStart(controller, {})
  handler.onResponseStart(controller, 200, {})
  handler.onResponseData(controller, Buffer.alloc(200_000))
  assert.equal(isPaused, true)
  await (await pending)[Symbol.asyncIterator]().next()
  assert.equal(isPaused, false)
})

test('Forwarder.finishWatches ends a watch without an error', async (t) => {
  const { forwarder, send } = await startForwarder(t, (_, response) => void response.write('event\n'))
  const { body } = send({}, ANN, true)
  await once(body, 'readable')
  forwarder.finishWatches()
  assert.equal(await text(body), 'event\n')
})

test('reviewGrant allows only by the group of a limited kubeconfig', () => {
  const asked: UserInfo[] = []
  const authorizer = { authorize: ({ user }: { user: UserInfo }) => (asked.push(user), { allowed: true, reason: '' }) }
  const spec = { user: 'ann', nonResourceAttributes: { verb: 'get', path: '/' } }
  assert.deepEqual(reviewGrant({ ...spec, groups: ['dev'] }, authorizer), { allowed: false })
  assert.deepEqual(reviewGrant({ ...spec, groups: ['dev', 'tenantry:kubeconfig:a:b'] }, authorizer), { allowed: true })
  assert.deepEqual(asked, [{ name: '', groups: ['tenantry:kubeconfig:a:b'] }])
})
