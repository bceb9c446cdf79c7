/**
 * Compares cluster DNS with CoreDNS and its `kubernetes` plugin, in responses per CPU second. Each server runs in its
 * own process and serves the same objects.
 *
 * Usage: node bench/dns.ts [ANSWERS]
 */
import { spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { buildQuery } from '../src/dns/message-fixture.ts'
import { createCluster } from '../src/index.ts'
import { findCoreDns, startCoreDns } from '../test/support/coredns.ts'
import { fill, names } from './dns/cluster.ts'
import { compare, compareWithItself, pause, readCpuMs } from './report.ts'
import { interleave } from './rounds.ts'

const COUNT = Number(process.argv[2] ?? 100_000)
/** Warm-up queries, which fill caches and let the JIT compiler finish. */
const WARM = 50_000
const SOCKETS = 16
/** Queries in flight per socket. */
const AT_ONCE = 8
/** A query counts as lost after this many milliseconds. */
const LOST = 200

/** A and AAAA queries for each name, as resolvers send them. */
const queries = Array.from({ length: 1000 }, (_, i) => names(i))
  .flat()
  .flatMap((name) => ['A', 'AAAA'].map((type) => buildQuery(name, type)))

/** Sends queries as fast as responses arrive, and returns the responses per second of the server's CPU time. */
async function load(port: number, pid: number): Promise<number> {
  let [answers, next, isOver] = [0, 0, false]
  const sockets = Array.from({ length: SOCKETS }, () => {
    const socket = createSocket('udp4')
    let lastReplyAt = performance.now()
    const sendQuery = (): void => socket.send(queries[next++ % queries.length]!)
    const sendAll = (): void => {
      for (let i = 0; i < AT_ONCE; i++) sendQuery()
    }
    socket.on('message', () => {
      answers++
      lastReplyAt = performance.now()
      if (!isOver) sendQuery()
    })
    // The server starts listening a moment later.
    socket.on('error', () => undefined)
    const timer = setInterval(() => {
      if (performance.now() - lastReplyAt > LOST) sendAll()
    }, LOST)
    socket.connect(port, '127.0.0.1', sendAll)
    return () => {
      clearInterval(timer)
      socket.close()
    }
  })
  const until = async (count: number): Promise<number> => {
    while (answers < count) await pause(20)
    return readCpuMs(pid)
  }
  const before = await until(WARM)
  const first = answers
  const used = (await until(WARM + COUNT)) - before
  const rate = (1000 * (answers - first)) / used
  isOver = true
  for (const close of sockets) close()
  return rate
}

async function measureOwn(): Promise<number> {
  const prof = process.env['PROF']
  const flags = prof === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${prof}`]
  const child = spawn(process.execPath, [...flags, join(import.meta.dirname, 'dns/server.ts')], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const { value: port } = await createInterface({ input: child.stdout })[Symbol.asyncIterator]().next()
  const result = await load(Number(port), child.pid!)
  const gone = new Promise((resolve) => child.once('exit', resolve))
  child.stdin.end()
  await gone
  return result
}

async function measureCoreDns(): Promise<number> {
  await using cluster = await createCluster({ controllers: 'none', nodes: 0 })
  await fill(cluster.client)
  await using coredns = await startCoreDns({ kubeconfig: cluster.kubeconfig, resolver: '127.0.0.1:9' })
  return await load(coredns.port, coredns.pid)
}

if (findCoreDns() === undefined) throw new Error('CoreDNS is missing; run "node scripts/kubernetes.ts"')
const { references, values, control } = await interleave({
  references: measureCoreDns,
  values: measureOwn,
  control: measureCoreDns,
})
compare({ name: 'Responses per CPU second, for Services, endpoints and unknown names', unit: '/s', values, references })
compareWithItself('CoreDNS', '/s', control, references)
