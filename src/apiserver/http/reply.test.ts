import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Seat } from '../contract.ts'
import type { ResponseStream, Exchange } from '../exchange.ts'
import { Reply } from './reply.ts'

test('a large response that fails midway is aborted, so that the client does not wait', async () => {
  const did: string[] = []
  const stream: ResponseStream = {
    buffered: 0,
    write: (piece) => did.push(`write ${piece.length}`),
    drained: async () => undefined,
    end: () => did.push('end'),
    abort: () => did.push('abort'),
  }
  const exchange = { method: 'GET', headers: {}, signal: new AbortController().signal, stream: () => stream }
  const reply = new Reply(exchange as unknown as Exchange)
  const rejected = async (): Promise<never> => {
    throw new Error('too many wait')
  }
  reply.seat = { without: rejected, yieldIfDue: () => undefined, pack: (work) => work() } satisfies Seat
  await assert.rejects(reply.bytes(200, Buffer.alloc(200_000)), /too many wait/)
  assert.deepEqual(did, ['write 65536', 'abort'])
})
