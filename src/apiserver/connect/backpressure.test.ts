/** Each protocol queues a bounded number of frames for a peer that does not read. */
import assert from 'node:assert/strict'
import { Duplex } from 'node:stream'
import { test } from 'node:test'
import { setImmediate as tick } from 'node:timers/promises'
import { Tunnel } from '../../client/port-forward/tunnel.ts'
import { MAX_QUEUED_FRAMES } from '../../client/streams/frame-writer.ts'
import { SpdyClient } from '../../client/streams/spdy.ts'
import { maskedFrame } from '../../client/streams/websocket-frames.ts'
import { lines, WebSocketStream } from '../http/websocket/websocket.ts'
import { Channels } from './channels.ts'
import { joinTunnel } from './tunnel.ts'

const COUNT = 200
const NONE = Buffer.alloc(0)
const IGNORE = { data() {}, end() {}, close() {} }

/** Its peer reads nothing until `release`, which resolves with all writes. */
function createStalledSocket() {
  const written = []
  let proceed
  let isStalled = true
  const socket = new Duplex({
    read() {},
    write(chunk, _, done) {
      written.push(chunk)
      if (isStalled) proceed = done
      else done()
    },
  })
  const receive = async (build) => {
    for (let n = 1; n <= COUNT; n++) socket.push(build(n))
    await tick()
  }
  const release = async () => {
    isStalled = false
    proceed()
    await tick()
    return written
  }
  return { socket, receive, release }
}

const buildClientPing = (n) => maskedFrame(0x89, Buffer.from([n]))

for (const [name, start, buildPing] of [
  ['Channels', (socket) => new Channels(socket, 'head', IGNORE), buildClientPing],
  ['WebSocketStream', (socket) => new WebSocketStream(socket, 'head', lines), buildClientPing],
  ['joinTunnel', (socket) => joinTunnel(socket, createStalledSocket().socket), buildClientPing],
  ['Tunnel', (socket) => new Tunnel(socket, NONE), (n) => Buffer.from([0x89, 1, n])],
  [
    'SpdyClient',
    (socket) => new SpdyClient(socket, NONE, IGNORE),
    (n) => Buffer.from([0x80, 3, 0, 6, 0, 0, 0, 4, 0, 0, 0, n & ~1]),
  ],
] as const)
  test(`${name} bounds its queue of pongs, and replies to the last ping`, async () => {
    const { socket, receive, release } = createStalledSocket()
    start(socket)
    await receive(buildPing)
    const written = await release()
    assert.ok(written.length <= MAX_QUEUED_FRAMES + 2, `${written.length} frames were queued`)
    const last = written.at(-1)
    assert.equal(last.at(-1) ^ (name === 'Tunnel' ? last[2] : 0), COUNT)
  })

test('joinTunnel stops reading short and empty messages for a slow server, and loses none', async () => {
  for (const length of [0, 1]) {
    const [client, server] = [createStalledSocket(), createStalledSocket()]
    void joinTunnel(client.socket, server.socket)
    await client.receive((n) => maskedFrame(0x82, Buffer.alloc(length, n)))
    assert.ok(client.socket.isPaused())
    assert.equal(Buffer.concat(await server.release()).length, length * COUNT)
  }
})

test('SpdyClient closes a stream once, however often the client asks', async () => {
  const { socket, release } = createStalledSocket()
  const spdy = new SpdyClient(socket, NONE, IGNORE)
  for (let n = 0; n < COUNT; n++) spdy.end(1)
  assert.equal((await release()).length, 1)
})
