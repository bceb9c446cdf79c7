/** Port forwarding through the API server to Kubernetes' streaming server, with load balancer faults. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { after, before, suite, test } from 'node:test'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { Forwarder, type ForwardTarget } from '../../src/client/port-forward/forward.ts'
import { listenForward, type ListenOptions } from '../../src/client/port-forward/listen.ts'
import { Streams, type StreamRequest } from '../../src/client/streams/streams.ts'
import { StatusError } from '../../src/machinery/status.ts'
import { startNode, type NodeWorld } from './connect/node.ts'
import { Balancer } from '../support/balancer.ts'
import { eventually } from '../support/eventually.ts'
import { skipWithout } from '../support/kubernetes.ts'
import { goProgram } from '../support/programs.ts'

const program = goProgram('streaming-kubelet')
/** A port without a listener. */
const CLOSED = 1
/** No waiting notice or timeout occurs, however busy the machine is. */
const PATIENT = { notice: 600_000, giveUp: 600_000 }

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

/** Writes to a stream and returns the echo. */
async function exchange(stream: NodeJS.ReadWriteStream, sent: string): Promise<string> {
  stream.end(sent)
  let out = ''
  for await (const piece of stream) out += String(piece)
  return out
}

suite('port-forward', { skip: skipWithout(program, 'test/clients/kubelet') }, () => {
  let world: NodeWorld
  let balancer: Balancer
  let echo: Server
  let target: ForwardTarget
  const connection = () => {
    const { port } = balancer
    return { ...parseKubeconfig(world.host.kubeconfig), server: `https://127.0.0.1:${port}` }
  }
  before(async () => {
    world = await startNode(program!)
    await world.run('x', 'web')
    balancer = new Balancer(Number(world.admin.url.port))
    await balancer.start()
    echo = createServer({ allowHalfOpen: true }, (socket) => socket.on('error', () => undefined).pipe(socket))
    target = { namespace: 'x', pod: 'web', port: await listening(echo) }
  })
  after(async () => {
    echo.close()
    await balancer.stop()
    await world[Symbol.asyncDispose]()
  })

  /** A listener that ends with the test. */
  async function listen(t: import('node:test').TestContext, options: Partial<ListenOptions> = {}) {
    const logged: string[] = []
    const log = (line: string) => void logged.push(line)
    const usual = { connection: connection(), resolve: async () => target, notify: log, times: PATIENT }
    const listener = await listenForward({ ...usual, ...options })
    t.after(() => listener[Symbol.asyncDispose]())
    return { logged, port: listener.port, listener }
  }

  /** An API server that predates tunnelling: requests go to its kubelets, which speak only SPDY. */
  const old = (streams: Streams) => ({
    open: ({ headers, ...rest }: StreamRequest) => {
      const protocol = headers['sec-websocket-protocol'] === undefined ? {} : { 'sec-websocket-protocol': 'v4.x' }
      return streams.open({ ...rest, headers: { ...headers, ...protocol } })
    },
  })

  for (const age of ['new', 'old'] as const) {
    test(`bytes flow in both directions, ${age} servers`, async (t) => {
      const streams = new Streams(connection())
      t.after(() => streams.close())
      const forwarder = new Forwarder(age === 'new' ? streams : old(streams))
      const texts = ['a', 'b', 'c'].map((letter) => letter.repeat(3_000_000))
      const received = await Promise.all(texts.map(async (text) => exchange(await forwarder.open(target), text)))
      assert.ok(received.every((text, i) => text === texts[i]))
    })
  }

  test("a failed connection reports the node's error", async () => {
    const stream = await forward(connection(), { ...target, port: CLOSED })
    await assert.rejects(exchange(stream, 'x'), /^Error: error forwarding port 1 to pod web.*connection refused/)
  })

  test('a missing pod and an unauthorized user are reported', async () => {
    await assert.rejects(forward(connection(), { ...target, pod: 'none' }), (error) => {
      return error instanceof StatusError && error.message === 'pods "none" not found'
    })
    const { clientCertificate: _, clientKey: __, ...anonymous } = connection()
    await assert.rejects(forward(anonymous, target), (error) => {
      return error instanceof StatusError && error.code === 403 && /pods "web" is forbidden/.test(error.message)
    })
  })

  test('a stalled reader applies backpressure in both directions', async (t) => {
    const { port } = await listen(t)
    const total = 300_000_000
    const piece = Buffer.alloc(1_000_000)
    /** Writes until backpressure blocks the socket for a while. */
    const pour = async (socket: Socket): Promise<number> => {
      for (let sent = 0; sent < total; sent += piece.length) {
        if (socket.write(piece)) continue
        const late = new Promise((resolve) => setTimeout(resolve, 1000, 'late'))
        if ((await Promise.race([once(socket, 'drain'), late])) === 'late') return sent
      }
      return total
    }
    const deaf = createServer({ pauseOnConnect: true })
    const loud = createServer((socket) => {
      socket.on('error', () => undefined)
      void pour(socket).then((sent) => loud.emit('sent', sent))
    })
    const [quiet, flood] = [await listening(deaf), await listening(loud)]
    t.after(() => {
      deaf.close()
      loud.close()
    })
    const usual = target
    t.after(() => (target = usual))
    target = { ...usual, port: quiet }
    const up = connect(port, '127.0.0.1').on('error', () => undefined)
    const sent = await pour(up)
    assert.ok(sent < total / 2, `${sent} bytes went to who does not read`)
    const { port: other } = await listen(t, { resolve: async () => ({ ...usual, port: flood }) })
    const down = connect(other, '127.0.0.1').on('error', () => undefined)
    down.write('x')
    down.pause()
    const [came] = (await once(loud, 'sent')) as [number]
    assert.ok(came < total / 2, `${came} bytes came to who does not read`)
    up.destroy()
    down.destroy()
  })

  test('a load balancer that cuts ends connections, not the port', async (t) => {
    const { port, logged } = await listen(t)
    for (let i = 0; i < 5; i++) {
      const socket = connect(port, '127.0.0.1')
      socket.write('x')
      assert.equal(String((await once(socket, 'data'))[0]), 'x')
      // A cut is no proper end.
      const ended = assert.rejects(once(socket, 'end'), { code: 'ECONNRESET' })
      balancer.cut()
      await ended
    }
    assert.deepEqual(logged, [])
  })

  test('connections wait for an unavailable server, and the wait is reported', async (t) => {
    const { port, logged } = await listen(t, { times: { ...PATIENT, notice: 300 } })
    assert.equal(await exchange(connect(port, '127.0.0.1'), 'one'), 'one')
    logged.length = 0
    await balancer.stop()
    const waiting = Promise.all(['two', 'three'].map((text) => exchange(connect(port, '127.0.0.1'), text)))
    await eventually('the failure is logged', () => logged.length > 0)
    assert.match(logged[0]!, /^waiting for https:\/\/127\.0\.0\.1:\d+: (connect ECONNREFUSED|no response yet)/)
    balancer = new Balancer(Number(world.admin.url.port))
    balancer.port = Number(new URL(/https:\S+\d/.exec(logged[0]!)![0]).port)
    await balancer.start()
    assert.deepEqual(await waiting, ['two', 'three'])
    // One connection may succeed so much later than the other that the wait is reported again.
    for (const [i, line] of logged.entries())
      assert.match(line, i % 2 === 0 ? /^waiting for / : /^port forwarding works again$/)
    assert.equal(logged.length % 2, 0)
  })

  test('a pod that was replaced is looked for, and the client knows nothing of it', async (t) => {
    await world.run('x', 'next')
    const ways = [
      { ...target, pod: 'none' },
      { ...target, port: CLOSED },
      { ...target, pod: 'next' },
    ]
    let requests = 0
    const resolve = async () => ways[Math.min(requests++, 2)]!
    const { port, logged } = await listen(t, { resolve })
    assert.equal(await exchange(connect(port, '127.0.0.1'), 'hello'), 'hello')
    assert.equal(await exchange(connect(port, '127.0.0.1'), 'again'), 'again')
    assert.equal(requests, 3)
    assert.deepEqual(logged, [])
  })

  test('what cannot get better is given up at once, and the rest after a while', async (t) => {
    const { clientCertificate: _, clientKey: __, ...anonymous } = connection()
    const { port, logged } = await listen(t, { connection: anonymous })
    await assert.rejects(exchange(connect(port, '127.0.0.1'), 'x'), { code: 'ECONNRESET' })
    await assert.rejects(exchange(connect(port, '127.0.0.1'), 'x'), { code: 'ECONNRESET' })
    assert.equal(logged.length, 1)
    assert.match(logged[0]!, /^dropped a connection: pods "web" is forbidden/)
    const never = async () => Promise.reject(new Error('no pod'))
    const other = await listen(t, { resolve: never, times: { notice: 100, giveUp: 500 } })
    await assert.rejects(exchange(connect(other.port, '127.0.0.1'), 'x'), { code: 'ECONNRESET' })
    assert.match(other.logged.at(-1)!, /^dropped a connection: no pod/)
  })

  test('closing a listener closes its connections', async (t) => {
    const { port, listener } = await listen(t)
    const socket = connect(port, '127.0.0.1').on('error', () => undefined)
    socket.write('x')
    await once(socket, 'data')
    const closed = once(socket, 'close')
    await listener[Symbol.asyncDispose]()
    await closed
    await assert.rejects(once(connect(port, '127.0.0.1'), 'connect'), { code: 'ECONNREFUSED' })
  })
})

function forward(connection, target, options?) {
  return new Forwarder(new Streams(connection)).open(target, options)
}
