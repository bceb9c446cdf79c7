import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { PeerServer } from './peer-link.ts'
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

const BURST_SIZE = 10

/** Returns the largest number of connections that control planes accept in one tick, if each exhausts the budget. */
async function countAcceptsPerTick(t, { isForwarded, isDormant, needsTlsContext }) {
  const address = '127.0.0.78'
  const accepted = Promise.withResolvers()
  let [total, inTick, most] = [0, 0, 0]
  const accept = () => {
    if (inTick++ === 0) setImmediate(() => (inTick = 0))
    most = Math.max(most, inTick)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
    if (++total === BURST_SIZE) accepted.resolve()
  }
  let route = { to: 'wait' }
  const waiting = new Set()
  const router = new Router({
    address,
    route(cluster) {
      if (!waiting.has(cluster) && waiting.add(cluster).size === BURST_SIZE) setImmediate(start)
      return route
    },
  })
  function start() {
    route = { to: 'local', plane: { isDormant, connections: { needsTlsContext, accept } } }
    router.wake()
  }
  t.after(() => (router.destroyConnections(), router.closePorts()))
  router.open()
  async function forward(cluster) {
    while (!(await router.acceptForwarded(new Socket(), { cluster }, () => {})));
  }
  for (let i = 0, port = 1100; i < BURST_SIZE; i++) {
    if (isForwarded) void forward(`teams/${i}`)
    else {
      while (!(await router.listen(++port, `teams/${i}`)));
      connect(port, address).on('error', () => {})
    }
  }
  await accepted.promise
  return most
}

for (const isForwarded of [false, true]) {
  const kind = isForwarded ? 'forwarded' : 'direct'
  for (const { state, ...plane } of [
    { state: 'are dormant', isDormant: true },
    { state: 'have no TLS context', needsTlsContext: true },
  ])
    test(`Router spreads ${kind} connections over ticks if their clusters ${state}`, async (t) => {
      assert.ok((await countAcceptsPerTick(t, { isForwarded, ...plane })) <= 2)
    })

  test(`Router delays no ${kind} connection to a cluster that is in use`, async (t) => {
    assert.equal(await countAcceptsPerTick(t, { isForwarded }), BURST_SIZE)
  })
}

for (const isEvicted of [false, true])
  test(`Router ${isEvicted ? 'retries a connection that an evicted replica refuses' : 'ends a forwarded connection to a stopped cluster at once'}`, async (t) => {
    const address = '127.0.0.79'
    const routes = [
      { to: 'nowhere', isEvicted },
      {
        to: 'local',
        plane: { connections: { accept: (socket) => socket.once('data', () => socket.end('served')).resume() } },
      },
    ]
    let attempts = 0
    const holder = new Router({ route: () => routes[attempts - 1] })
    const server = new PeerServer((request, socket, accept) => {
      attempts++
      return holder.acceptForwarded(socket, request, accept)
    })
    const peer = await server.listen(address, address)
    const router = new Router({ address, route: () => ({ to: 'peer', peer }) })
    t.after(() => (server.close(), router.closePorts()))
    router.open()
    let port = 1100
    while (!(await router.listen(++port, 'teams/red')));
    const client = connect(port, address)
    client.write('hello')
    assert.equal(await text(client), isEvicted ? 'served' : '')
  })
