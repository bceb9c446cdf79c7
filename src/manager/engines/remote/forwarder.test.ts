import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { systemClock } from '../../../client/clock.ts'
import { PeerServer } from '../../ports/peer-link.ts'
import { createRelayPool } from '../../ports/splicing/fixture.ts'
import { Forwarder } from './forwarder.ts'
import { Link } from './link.ts'

/** Returns a forwarder with one established connection, and the two outer ends of that. */
async function forward(t, { isRelayed, ...proxy }) {
  const accepted = Promise.withResolvers()
  const server = new PeerServer(async (_request, socket, accept) => (accept(), accepted.resolve(socket), true))
  const link = new Link(new PassThrough(), systemClock, 'pipe')
  const peer = await server.listen('127.0.0.1', '127.0.0.1')
  const splicer = isRelayed ? createRelayPool(t).pool : undefined
  const forwarder = new Forwarder(link, peer, { port: 443, mayServe: () => true, ...proxy }, { splicer })
  const front = createServer({ pauseOnConnect: true }, (socket) => forwarder.accept(socket.on('error', () => {})))
  await once(front.listen(0, '127.0.0.1'), 'listening')
  const client = connect(front.address().port, '127.0.0.1')
  t.after(() => (server.close(), front.close(), client.destroy()))
  client.write('request')
  const pod = await accepted.promise
  await once(pod.resume(), 'data')
  await forwarder.waitForArrivals()
  t.mock.timers.enable({ apis: ['setTimeout'] })
  return { forwarder, client, pod, closeLink: () => (link.destroy('the pod has closed it'), link.closed) }
}

for (const isRelayed of [false, true]) {
  const where = isRelayed ? 'in a relay' : 'in its process'

  test(`Forwarder passes nothing from a pod whose link has failed, ${where}`, async (t) => {
    const { client, pod, closeLink } = await forward(t, { isRelayed })
    await closeLink()
    pod.end('stale')
    assert.equal(await text(client), '')
  })

  test(`Forwarder passes the end of a response that arrives after a stopped pod has closed its link, ${where}`, async (t) => {
    const { forwarder, client, pod, closeLink } = await forward(t, { isRelayed })
    forwarder.markStopped()
    await closeLink()
    client.write('window update')
    pod.once('data', () => pod.end('rest'))
    assert.equal(await text(client), 'rest')
  })

  test(`Forwarder closes a connection that a stopped pod leaves open, ${where}`, async (t) => {
    const { forwarder, client, closeLink } = await forward(t, { isRelayed })
    forwarder.markStopped()
    await closeLink()
    t.mock.timers.runAll()
    assert.equal(await text(client), '')
  })

  test(`Forwarder passes no request of a replica that may no longer serve, ${where}`, async (t) => {
    let mayServe = true
    const { forwarder, client, pod } = await forward(t, { isRelayed, mayServe: () => mayServe, readServeMs: () => 50 })
    t.mock.timers.reset()
    mayServe = false
    await forwarder.waitForFence()
    client.write('late')
    assert.deepEqual(await Promise.all([text(pod), text(client)]), ['', ''])
  })
}

test('Forwarder closes the link of a process that neither accepts a connection nor responds to a call', async (t) => {
  const server = new PeerServer(async () => false)
  t.after(() => server.close())
  const expiresAtOnce = { after: (_delayMs, run) => (run(), () => {}) }
  const link = new Link(new PassThrough(), expiresAtOnce, 'pipe')
  const peer = await server.listen('127.0.0.1', '127.0.0.1')
  new Forwarder(link, peer, { port: 443, mayServe: () => true }).accept(new Socket())
  assert.match(await link.closed, /has not responded to getRevision for 30 s/)
})
