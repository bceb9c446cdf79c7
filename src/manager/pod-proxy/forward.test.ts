import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import type { IncomingMessage } from 'node:http'
import type { Reply } from '../../apiserver/http/reply.ts'
import { StatusError } from '../../machinery/status.ts'
import { forwardStream } from './forward.ts'

/** Returns what a client receives if the host sends this response instead of an upgrade. */
async function forwardError(statusCode: number, text: string): Promise<readonly [number, string]> {
  const response = Object.assign(Readable.from([text]), { statusCode, headers: {}, headersDistinct: {} })
  const streams = { open: async () => ({ response: response as unknown as IncomingMessage, head: Buffer.alloc(0) }) }
  let out: readonly [number, string] | undefined
  const reply = {
    exchange: { method: 'GET', headers: { upgrade: 'SPDY/3.1' }, signal: new AbortController().signal },
    raw: (code: number, _type: string, body: string) => void (out = [code, body]),
  } as unknown as Reply
  try {
    await forwardStream(
      { streams: streams as never, path: '/', readErrorBody: async () => `host error: ${text}` },
      reply,
    )
  } catch (error) {
    if (!(error instanceof StatusError)) throw error
    return [error.status.code, error.status.message ?? '']
  }
  return out!
}

test('forwardStream relays host errors, except rejections of the manager itself', async () => {
  assert.deepEqual(await forwardError(400, 'container x is not valid'), [400, 'host error: container x is not valid'])
  for (const code of [401, 403]) {
    const text = `Internal error occurred: the host rejected the manager's request for the connection with status ${code}`
    assert.deepEqual(await forwardError(code, 'User "manager" cannot create resource "pods/exec"'), [500, text])
  }
  assert.deepEqual(await forwardError(200, ''), [500, 'invalid upgrade response: status code 200'])
})
