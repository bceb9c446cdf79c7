import assert from 'node:assert/strict'
import { request } from 'node:http'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { silentLog } from '../../cluster/log.ts'
import { BackupServer, sha256Hex } from './server.ts'

async function download(t, file) {
  const server = new BackupServer({ log: silentLog })
  t.after(() => server.close())
  const transfer = { verb: 'backup', of: 'teams/red', authorize: async () => {}, download: async () => file }
  const { port } = await server.expect(sha256Hex('token'), transfer, '')
  return fetch(`http://127.0.0.1:${port}`, { headers: { authorization: 'Bearer token' } })
}

for (const [kind, wrap] of [
  ['generator', (pieces) => pieces],
  ['stream', (pieces) => Readable.from(pieces)],
] as const) {
  async function* failAfter(pieces, gate?) {
    yield* pieces
    await gate
    throw new Error('the process has exited')
  }

  test(`BackupServer tells the client why a ${kind} has failed before its first byte`, async (t) => {
    const response = await download(t, wrap(failAfter([])))
    assert.deepEqual([response.status, await response.json()], [500, { message: 'the process has exited', fields: [] }])
  })

  test(`BackupServer aborts the response if a ${kind} fails later`, async (t) => {
    const { promise, resolve } = Promise.withResolvers<void>()
    const response = await download(t, wrap(failAfter([Buffer.from('first')], promise)))
    resolve()
    await assert.rejects(response.arrayBuffer(), /terminated/)
  })

  test(`BackupServer closes a ${kind} whose client has left`, async (t) => {
    const closed = Promise.withResolvers<void>()
    async function* repeat() {
      try {
        for (;;) yield Buffer.alloc(1 << 16)
      } finally {
        closed.resolve()
      }
    }
    const response = await download(t, wrap(repeat()))
    assert.equal(response.status, 200)
    await response.body.cancel()
    await closed.promise
  })
}

for (const [verb, method] of [
  ['backup', 'GET'],
  ['restore', 'PUT'],
] as const)
  test(`BackupServer disconnects the stalled ${verb} of one cluster only`, { timeout: 30_000 }, async (t) => {
    const server = new BackupServer({ log: silentLog })
    t.after(() => server.close())
    for (const cluster of ['teams/red', 'teams/blue']) {
      const file = new Readable({ read() {} })
      const transfer = { verb, of: cluster, async authorize() {}, download: async () => file, upload: buffer }
      const { port } = await server.expect(sha256Hex(cluster), transfer, '')
      const client = request({ host: '127.0.0.1', port, method, headers: { authorization: `Bearer ${cluster}` } })
      client.on('error', () => undefined).flushHeaders()
    }
    while (server.listRunning().length < 2) await delay(5, undefined, { signal: t.signal })
    server.disconnect('teams/red')
    while (server.listRunning().length === 2) await delay(5, undefined, { signal: t.signal })
    assert.deepEqual(server.listRunning(), ['teams/blue'])
  })
