import assert from 'node:assert/strict'
import { Duplex, PassThrough } from 'node:stream'
import { test, type TestContext } from 'node:test'
import { JumpingClock } from '../../../client/clock-fixture.ts'
import { StoreError } from '../../../store/error.ts'
import { HEARTBEAT_INTERVAL_MS, Link, MAX_FRAME_BYTES, MAX_SILENT_HEARTBEATS } from './link.ts'

interface Calls {
  echo(text: string): string
  fail(): void
  toString(): string
}

/** Returns a link, and the streams from and to it. */
function createLink(t: TestContext, input = new PassThrough(), output = new PassThrough()) {
  const clock = new JumpingClock(0)
  const socket = new Duplex({ read() {}, write: (chunk, _, done) => void output.write(chunk, done) })
  input.on('data', (chunk) => socket.push(chunk))
  const link = new Link<Calls>(socket, clock)
  t.after(() => link.destroy('the test has ended'))
  return { link, clock, input, output }
}

function encodeFrame(text: string, length = text.length): Buffer {
  const header = Buffer.alloc(4)
  header.writeUInt32BE(length)
  return Buffer.concat([header, Buffer.from(text)])
}

test('Link returns the results and errors of calls, and has no inherited methods', async (t) => {
  const { link, input, output } = createLink(t)
  createLink(t, output, input).link.serve({ echo: (text: string) => text, fail: () => assert.fail('broken') })
  const long = 'é'.repeat(1 << 20)
  assert.deepEqual(await Promise.all([link.call('echo', long), link.call('echo', '')]), [long, ''])
  await assert.rejects(link.call('fail', undefined), /broken/)
  await assert.rejects(link.call('toString', undefined), /has no method toString/)
})

test('Link keeps the code of a full store', async (t) => {
  const { link, input, output } = createLink(t)
  createLink(t, output, input).link.serve({ fail: () => Promise.reject(new StoreError('full', 'no space')) })
  await assert.rejects(link.call('fail', undefined), { name: 'StoreError', code: 'full', message: 'no space' })
})

test('Link finds the frames however the bytes are split', async (t) => {
  const bytes = Buffer.concat(['{"message":{"n":1}}', '', '{"message":{"n":2}}'].map((text) => encodeFrame(text)))
  for (let size = 1; size <= bytes.length; size++) {
    const { link, input } = createLink(t)
    const messages: unknown[] = []
    const done = new Promise((resolve) => link.on('message', (message) => messages.push(message) === 2 && resolve(0)))
    for (let at = 0; at < bytes.length; at += size) input.write(bytes.subarray(at, at + size))
    await done
    assert.deepEqual(messages, [{ n: 1 }, { n: 2 }])
  }
})

test('Link closes on a malformed or oversized frame', async (t) => {
  const frames = ['{', 'null', '{}', '{"message":1}'].map((text) => encodeFrame(text))
  for (const frame of [...frames, encodeFrame('', MAX_FRAME_BYTES)]) {
    const { link, input } = createLink(t)
    input.write(frame)
    assert.match(await link.closed, /a message is invalid/)
  }
})

test('Link closes after missed heartbeats, but not after a stall of its own process', async (t) => {
  const { link, clock } = createLink(t)
  clock.jump(100 * HEARTBEAT_INTERVAL_MS)
  assert.equal(link.connected, true)
  const call = link.call('echo', '')
  for (let i = 0; i < MAX_SILENT_HEARTBEATS; i++) clock.jump(HEARTBEAT_INTERVAL_MS)
  await assert.rejects(call, /has stopped responding/)
})

test('Link closes when the other side does not read', async (t) => {
  const { link } = createLink(t)
  const message = { text: 'x'.repeat(8 << 20) }
  for (let i = 0; i < 12; i++) link.send(message)
  assert.match(await link.closed, /does not read/)
})
