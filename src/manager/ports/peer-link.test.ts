import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { callPeer, PeerServer, type PeerRequest } from './peer-link.ts'
import { spliceToPeer } from './splicing/splice.ts'

test('PeerServer handles only requests that are signed with its key', async (t) => {
  const received: PeerRequest[] = []
  const server = new PeerServer(async (request) => (received.push(request), request.type === 'sync'))
  const peer = await server.listen('127.0.0.1', '127.0.0.1')
  t.after(() => server.close())
  const call = async (request: PeerRequest, key = peer.key) =>
    (await callPeer({ ...peer, key }, request, { connectMs: 60_000, responseMs: 60_000 }))?.destroy() !== undefined
  assert.equal(await call({ type: 'sync' }, 'another key'), false)
  assert.deepEqual(received, [])
  assert.equal(await call({ type: 'sync' }), true)
  assert.equal(await call({ type: 'drain', from: 'a' }), false)
  assert.equal(received.length, 2)
})

/** Returns the two outer ends of a forwarded connection. */
async function forward(t: TestContext, yieldIfDue?: () => Promise<void>): Promise<[client: Socket, pod: Socket]> {
  const pod = Promise.withResolvers<Socket>()
  const server = new PeerServer(async (_request, socket, accept) => (accept(), pod.resolve(socket), true))
  const front = createServer({ pauseOnConnect: true })
  t.after(() => (server.close(), front.close()))
  await once(front.listen(0, '127.0.0.1'), 'listening')
  const client = connect(front.address().port, '127.0.0.1')
  const [accepted] = await once(front, 'connection')
  const peer = await server.listen('127.0.0.1', '127.0.0.1')
  const upstream = await callPeer(peer, { type: 'forward' }, { connectMs: 60_000, responseMs: 60_000 })
  spliceToPeer(
    accepted.on('error', () => undefined),
    upstream,
    { yieldIfDue },
  )
  return [client, await pod.promise]
}

test('spliceToPeer overwrites no chunk that a slow client has yet to get, and loses none at the close', async (t) => {
  const [client, pod] = await forward(t)
  // This exceeds the kernel's buffers.
  const sent = randomBytes(24 << 20)
  pod.end(sent)
  await delay(200)
  assert.ok((await buffer(client)).equals(sent))
})

test('spliceToPeer reads no chunk while it waits for a time slice', async (t) => {
  const events: string[] = []
  const [client, pod] = await forward(t, () => (events.push('chunk'), delay(1).then(() => void events.push('slice'))))
  pod.end(Buffer.alloc(1 << 20))
  assert.equal((await buffer(client)).length, 1 << 20)
  assert.match(events.join(' '), /^(chunk slice ?){16,}$/)
})

test('spliceToPeer passes a request, and closes the peer when the client has gone', async (t) => {
  const [client, pod] = await forward(t)
  client.write('request')
  assert.equal(String((await once(pod.resume(), 'data'))[0]), 'request')
  pod.write(Buffer.alloc(24 << 20))
  await once(client, 'readable')
  client.destroy()
  await new Promise((resolve) => pod.once('close', resolve))
})

test('spliceToPeer does not reset a client that writes while it reads the end of a response', async (t) => {
  const [client, pod] = await forward(t)
  // The default buffers of Linux hold this, so the peer closes before the client reads.
  await Promise.race([once(pod.resume().end(Buffer.alloc(512 << 10)), 'close'), delay(500)])
  let bytes = 0
  client.on('data', (chunk) => ((bytes += chunk.length), client.write('window update')))
  await once(client, 'end')
  assert.equal(bytes, 512 << 10)
})
