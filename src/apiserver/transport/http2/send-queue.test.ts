import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { Writable } from 'node:stream'
import { test } from 'node:test'
import { TYPE } from './frame.ts'
import { SendQueue } from './send-queue.ts'

test('frames after GOAWAY do not discard in-flight data', async () => {
  const sent: number[] = []
  const socket = new Writable({
    write(chunk: Buffer, _, done) {
      sent.push(chunk.length)
      setImmediate(done)
    },
  })
  const outbox = new SendQueue(socket, () => assert.fail('the client reads'))
  for (let i = 0; i < 3; i++) {
    outbox.frame(TYPE.ping, 0, 0, new Uint8Array(8))
    outbox.flush()
  }
  socket.end()
  outbox.frame(TYPE.ping, 0, 0, new Uint8Array(8))
  for (let i = 0; i < 9; i++) await turn()
  assert.deepEqual([sent, socket.errored, socket.writableFinished], [[17, 17, 17], null, true])
})
