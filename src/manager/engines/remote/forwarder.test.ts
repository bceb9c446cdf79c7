import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { systemClock } from '../../../client/clock.ts'
import { PeerServer } from '../../ports/peer-link.ts'
import { Forwarder } from './forwarder.ts'
import { Link } from './link.ts'

/** Returns a forwarder with one established connection, and the two outer ends of that. */
async function forward(t) {
  const accepted = Promise.withResolvers()
  const server = new PeerServer(async (_request, socket, accept) => (accept(), accepted.resolve(socket), true))
  const link = new Link(new PassThrough(), systemClock, 'pipe')
  const peer = await server.listen('127.0.0.1', '127.0.0.1')
  const forwarder = new Forwarder(link, peer, { port: 443, mayServe: () => true }, () => undefined)
  const front = createServer({ pauseOnConnect: true }, (socket) => forwarder.accept(socket.on('error', () => {})))
  await once(front.listen(0, '127.0.0.1'), 'listening')
  const client = connect(front.address().port, '127.0.0.1')
  t.after(() => (server.close(), front.close(), client.destroy()))
  client.write('request')
  const pod = await accepted.promise
  await once(pod.resume(), 'data')
  t.mock.timers.enable({ apis: ['setTimeout'] })
  return { forwarder, client, pod, closeLink: () => (link.destroy('the pod has closed it'), link.closed) }
}

test('Forwarder passes nothing from a pod whose link has failed', async (t) => {
  const { client, pod, closeLink } = await forward(t)
  await closeLink()
  pod.end('stale')
  assert.equal(await text(client), '')
})

test('Forwarder passes the end of a response that arrives after a stopped pod has closed its link', async (t) => {
  const { forwarder, client, pod, closeLink } = await forward(t)
  forwarder.markStopped()
  await closeLink()
  client.write('window update')
  pod.once('data', () => pod.end('rest'))
  assert.equal(await text(client), 'rest')
})

test('Forwarder closes a connection that a stopped pod leaves open', async (t) => {
  const { forwarder, client, closeLink } = await forward(t)
  forwarder.markStopped()
  await closeLink()
  t.mock.timers.runAll()
  assert.equal(await text(client), '')
})

test('Forwarder closes the link of a process that neither accepts a connection nor responds to a call', async (t) => {
  const server = new PeerServer(async () => false)
  t.after(() => server.close())
  const expiresAtOnce = { after: (_delayMs, run) => (run(), () => {}) }
  const link = new Link(new PassThrough(), expiresAtOnce, 'pipe')
  const peer = await server.listen('127.0.0.1', '127.0.0.1')
  new Forwarder(link, peer, { port: 443, mayServe: () => true }, () => undefined).accept(new Socket())
  assert.match(await link.closed, /has not responded to getRevision for 30 s/)
})
