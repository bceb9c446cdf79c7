import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import type { UserInfo } from '../../apiserver/contract.ts'
import { DialedAgent, openStreamed } from '../../apiserver/dial/streamed.ts'
import type { Exchange } from '../../apiserver/exchange.ts'
import { Reply } from '../../apiserver/http/reply.ts'
import type { StatusError } from '../../machinery/status.ts'
import { reviewGrant } from './callbacks.ts'
import { Forwarder } from './forward.ts'

const ANN: UserInfo = { name: 'ann', groups: ['dev'] }

async function startForwarder(t: TestContext, listener: RequestListener) {
  const server = createServer(listener)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  const agent = new DialedAgent(async () => connect((server.address() as AddressInfo).port, '127.0.0.1'))
  const forwarder = new Forwarder({ open: (request) => openStreamed(agent, request) })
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
