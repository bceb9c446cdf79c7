import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { test } from 'node:test'
import { Router } from './router.ts'

test('Router logs a port of another program once, and counts it until it can listen there', async (t) => {
  // No outgoing connection has this address, so the port stays free after the close.
  const address = '127.0.0.77'
  const other = createServer()
  await once(other.listen(0, address), 'listening')
  const { port } = other.address()
  const warnings = []
  const router = new Router({ address, isShared: true, log: { warn: (message) => warnings.push(message) } })
  t.after(() => (other.close(), router.closePorts()))
  router.open()
  for (let i = 0; i < 3; i++) assert.equal(await router.listen(port, 'teams/red'), false)
  assert.deepEqual([router.blockedPorts, warnings.length], [1, 1])
  assert.match(warnings[0], new RegExp(`teams/red is unreachable.*EADDRINUSE.*free port ${port}`))
  await once(other.close(), 'close')
  assert.equal(await router.listen(port, 'teams/red'), true)
  assert.equal(router.blockedPorts, 0)
})
