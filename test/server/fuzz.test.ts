/**
 * Sends hostile requests to one of two packed clusters. Each request must get a clear response without an internal
 * error, a long event-loop stall or a memory leak, and the other cluster must keep serving. TENANTRY_FUZZ_ROUNDS sets
 * the number of requests per family, and TENANTRY_FUZZ_SEED the seed.
 */
import assert from 'node:assert/strict'
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, before, describe, it } from 'node:test'
import { connect } from 'node:tls'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { costly, type Costly } from './fuzz/costly.ts'
import { DEFINITION, HUGE, families, huge, type Hostile } from './fuzz/hostile.ts'
import { Random } from './fuzz/random.ts'
import { eventually } from '../support/eventually.ts'
import { Session, type SessionResponse } from '../support/session.ts'
import { readSeed } from '../support/seed.ts'

const ROUNDS = Number(process.env['TENANTRY_FUZZ_ROUNDS'] ?? 24)
const SEED = readSeed(1, 'TENANTRY_FUZZ_SEED')
/** The CPU milliseconds that one event-loop tick may take. The first requests of a family include compilation. */
const STALL = 50
const WARM = 5
/** MiB by which a family may grow the process. Caches are bounded, but stored data grows with the rounds. */
const GROWTH = 48 * Math.max(1, ROUNDS / 24)

/** The server answers 504 after 60 s, so a request or a message that takes this long is stuck. */
const DEADLINE_MS = 150_000

interface Stats {
  readonly longest: number
  readonly memory: number
  readonly failures: readonly string[]
}

describe(`hostile requests, ${ROUNDS} of each family`, () => {
  let child: ChildProcess
  let hostile: Session
  let other: Session
  let kubeconfig: string
  let keepAlive: NodeJS.Timeout | undefined

  before(async () => {
    child = fork(join(import.meta.dirname, 'fuzz/server.ts'), {
      stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
      execArgv: ['--expose-gc'],
    })
    const [line] = (await withDeadline('the start of the server', once(createInterface(child.stdout!), 'line'))) as [
      string,
    ]
    const both = JSON.parse(line) as { hostile: string; other: string }
    kubeconfig = both.hostile
    hostile = new Session(both.hostile)
    other = new Session(both.other)
    // The server closes a connection after 90 s without a request, and one round can take longer on a busy machine.
    keepAlive = setInterval(() => void other.send('/version').catch(() => undefined), 20_000)
    await withDeadline('the setup', Promise.all([setUp(hostile), setUp(other)]))
    await stats()
  })
  after(() => {
    clearInterval(keepAlive)
    child.kill('SIGKILL')
    hostile.close()
    other.close()
  })

  async function stats(): Promise<Stats> {
    assert.ok(child.connected, `the server ended with ${child.signalCode ?? child.exitCode}`)
    child.send('stats')
    const [message] = await withDeadline("the server's statistics", once(child, 'message'))
    return message as Stats
  }

  /**
   * Waits until the process is back to about its earlier size. Requests of disconnected clients may still be in flight.
   */
  async function letGo(start: Stats): Promise<void> {
    const failures: string[] = []
    await eventually('the memory of the requests is released', async () => {
      const now = await stats()
      failures.push(...now.failures)
      if (now.memory - start.memory <= GROWTH) return true
      throw new Error(`memory grew from ${start.memory.toFixed(0)} to ${now.memory.toFixed(0)} MiB`)
    })
    assert.deepEqual(failures, [])
  }

  const all: readonly (readonly [string, Costly])[] = [
    ...Object.entries(families).map(([name, request]) => [name, { request }] as const),
    ...Object.entries(costly),
  ]
  for (const [name, { before = [], request: family }] of all) {
    it(
      `${name} (seed ${SEED})`,
      { timeout: (huge.has(name) ? 600_000 : 300_000) * Math.max(1, ROUNDS / 24) },
      async () => {
        const random = new Random(SEED * 7919 + name.length)
        const one = async (request: Hostile): Promise<void> =>
          judge(request, await withDeadline(textOf(request), send(hostile, request)))
        /** Returns the longest event-loop stall while these requests are served. */
        const sendAll = async (requests: readonly Hostile[]): Promise<number> => {
          await Promise.all([...requests.map(one), probe(other)])
          const { longest, failures } = await stats()
          assert.deepEqual(failures, [])
          return longest
        }
        for (const request of before) await one(request)
        // Huge ones take a second each, costly ones too.
        const few = huge.has(name) ? 2 : Object.hasOwn(costly, name) ? 4 : 1
        const [warm, rounds] = few > 1 ? [2, Math.ceil(ROUNDS / few)] : [WARM, ROUNDS]
        for (let i = 0; i < warm; i++) await one(family(random, i))
        const start = await stats()
        for (let i = warm; i < warm + rounds; i += 4) {
          const requests = [i, i + 1, i + 2, i + 3].map((n) => family(random, n))
          let longest = await sendAll(requests)
          // A stall that does not recur with the same requests came from compilation or another cause.
          for (let again = 0; again < 4 && longest > STALL; again++) longest = await sendAll(requests)
          const about = () => requests.map(textOf).join('\n')
          assert.ok(longest <= STALL, `the loop did one thing for ${longest.toFixed(0)} ms, one of\n${about()}`)
        }
        await letGo(start)
      },
    )
  }

  it('slow bodies, torn connections and streams without end', { timeout: 300_000 }, async () => {
    const start = await stats()
    const { server, ca, clientCertificate, clientKey } = parseKubeconfig(kubeconfig)
    const { hostname, port } = new URL(server)
    const tls = { host: hostname, port: Number(port), ca, cert: clientCertificate, key: clientKey, servername: '' }
    const sockets = Array.from({ length: 100 }, (_, i) => {
      const socket = connect({ ...tls, ALPNProtocols: i % 2 === 0 ? ['http/1.1'] : ['h2'] })
      socket.on('error', () => undefined)
      const text =
        'POST /api/v1/namespaces/default/pods HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\ncontent-length: 1000\r\n\r\n{'
      socket.write(
        i % 2 === 0
          ? text
          : Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), new Random(i + 1).bytes(2000)]),
      )
      return socket
    })
    await probe(other)
    for (const socket of sockets) socket.destroy()
    for (let round = 0; round < 3; round++) {
      const session = connectHttp2(server, { ca, cert: clientCertificate, key: clientKey })
      session.on('error', () => undefined)
      const streams = Array.from({ length: 3000 }, () => {
        try {
          const stream = session.request({ ':path': '/api/v1/namespaces/default/pods?watch=1' })
          stream.on('error', () => undefined)
          return stream
        } catch {
          return undefined
        }
      })
      await probe(other)
      for (const stream of streams) stream?.close(8)
      await probe(other)
      session.destroy()
    }
    await letGo(start)
    await hostile.must('/api/v1/namespaces/default')
  })

  it('left the prototypes of JavaScript alone', { timeout: DEADLINE_MS }, async () => {
    const { text } = await other.must('/api/v1/namespaces/default', { keep: true })
    assert.ok(!text.includes('polluted'))
    assert.ok((await stats()).longest >= 0)
  })
})

function withDeadline<T>(what: string, work: Promise<T>): Promise<T> {
  const { promise: late, reject } = Promise.withResolvers<never>()
  const timer = setTimeout(() => reject(new Error(`${what}: no response after ${DEADLINE_MS} ms`)), DEADLINE_MS)
  return Promise.race([work, late]).finally(() => clearTimeout(timer))
}

async function setUp(session: Session): Promise<void> {
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } }
  const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'target' }, data: { a: 'b' } }
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'target' },
    spec: { containers: [{ name: 'c', image: 'i' }] },
  }
  const path = '/api/v1/namespaces/default'
  await session.send(`${path}/serviceaccounts`, { method: 'POST', body: JSON.stringify(account) })
  await session.must(`${path}/configmaps`, { method: 'POST', body: JSON.stringify(map) })
  await session.must(`${path}/pods`, { method: 'POST', body: JSON.stringify(pod) })
  const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  await session.must(definitions, { method: 'POST', body: DEFINITION })
  for (const [objects, body] of HUGE) {
    let created = await session.send(objects, { method: 'POST', body })
    // A CRD is served a moment later.
    for (let i = 0; created.status === 404 && i < 200; i++) {
      await new Promise((resolve) => setTimeout(resolve, 25))
      created = await session.send(objects, { method: 'POST', body })
    }
    assert.equal(created.status, 201, created.text.slice(0, 300))
  }
}

/** The result for requests that the client's or the server's protocol layer rejects before HTTP. */
const REJECTED: SessionResponse = { status: 400, size: 0, text: '400 ' }

function send(session: Session, { method, path, headers, body }: Hostile): Promise<SessionResponse> {
  return session
    .send(path, {
      method,
      keep: true,
      ...(headers === undefined ? {} : { headers }),
      ...(body === undefined ? {} : { body }),
    })
    .catch((error: Error) => {
      if (/PROTOCOL_ERROR|Invalid|must not contain/.test(error.message)) return REJECTED
      throw error
    })
}

async function probe(session: Session): Promise<void> {
  const { status } = await withDeadline(
    'the other cluster',
    session.send('/api/v1/namespaces/default/configmaps/target'),
  )
  assert.equal(status, 200)
}

/** Errors for which kube-apiserver also returns 500. */
const UPSTREAM =
  /does not contain declared merge key|but received a|failed to create typed patch object|failed to create manager|failed to convert new object|"resourceVersion: Invalid value: |"target\.name: Required value"|"\[?target\.name: Invalid value: /

const textOf = ({ method, path, headers, body }: Hostile): string =>
  `${method} ${path.slice(0, 200)} ${JSON.stringify(headers ?? {}).slice(0, 100)} ${body?.length ?? 0} ${body?.toString('utf8', 0, 300) ?? ''}`

/** A clear response is a success, or a Status that explains the error. */
function judge(request: Hostile, { status, text }: SessionResponse): void {
  const what = `${textOf(request)} → ${status} ${text.slice(0, 500)}`
  assert.ok(status >= 200 && (status !== 500 || UPSTREAM.test(text)), what)
  if (status < 400 || request.method === 'HEAD') return
  if (text.startsWith('{')) {
    const response = JSON.parse(text) as { kind: string; code: number; message: string; reason?: string }
    assert.equal(response.kind, 'Status', what)
    assert.equal(response.code, status, what)
    assert.ok(response.message.length > 0 || status === 401, what)
  } else if (!text.startsWith('k8s\0')) {
    assert.match(text, /^(404 page not found|406|.{0,200}not acceptable|kind: "?Status|apiVersion: |400 |405 )/is, what)
  }
}
