import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { Pools } from './pools.ts'

test('Pools.destroy closes a connection whose TLS handshake has not finished', async (t) => {
  // The connect timeout would close it too.
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const server = createServer()
  t.after(() => server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const options = { connections: 1, timeout: 60_000, multiplex: false }
  const pools = new Pools({ server: `https://127.0.0.1:${server.address().port}` }, {}, options)
  const rejected = assert.rejects(pools.calls.request({ method: 'GET', path: '/' }))
  const [socket] = await once(server, 'connection')
  t.after(() => socket.destroy())
  await once(socket, 'data')
  await Promise.all([once(socket, 'close', { signal: AbortSignal.timeout(30_000) }), pools.destroy(), rejected])
})
