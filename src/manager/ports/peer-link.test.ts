import assert from 'node:assert/strict'
import { test } from 'node:test'
import { callPeer, PeerServer, type PeerRequest } from './peer-link.ts'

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
