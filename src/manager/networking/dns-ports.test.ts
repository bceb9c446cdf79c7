import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DnsPorts, DnsPortsExhaustedError, parsePortRange } from './dns-ports.ts'

/** A manager process that starts with these EndpointSlices on the host and rewrites them as it binds ports. */
function startProcess(range, slices: Map<string, number>, busy: readonly number[] = []) {
  const ports = new DnsPorts([range], {
    portOf: (cluster) => slices.get(cluster),
    clustersAt: (port) => [...slices].filter(([, each]) => each === port).map(([cluster]) => cluster),
  })
  const bind = async (cluster: string) => {
    const port = await ports.bind(cluster, async (candidate) => {
      if (busy.includes(candidate)) throw Object.assign(new Error('in use'), { code: 'EADDRINUSE' })
    })
    const others = [...slices].filter(([other, each]) => other !== cluster && each === port)
    assert.deepEqual(others, [], `${cluster} got a port that receives the queries of another cluster`)
    slices.set(cluster, port)
    return port
  }
  return { ports, bind }
}

const clusters = Array.from({ length: 200 }, (_, i) => `teams/team-${i}`)
const RANGE = { first: 11_000, last: 11_249 }

test('DnsPorts gives each cluster the same port after a restart, in any start order', async () => {
  const slices = new Map<string, number>()
  const first = startProcess(RANGE, slices)
  for (const cluster of clusters) await first.bind(cluster)
  const before = new Map(slices)
  const second = startProcess(RANGE, slices)
  for (let i = 0; i < 50; i++) await second.bind(`teams/new-${i}`)
  for (const cluster of clusters.toReversed()) assert.equal(await second.bind(cluster), before.get(cluster))
})

test('DnsPorts moves random and duplicate ports of an earlier version into the range', async () => {
  const slices = new Map(clusters.map((cluster, i) => [cluster, 11_200 + (i % 150)]))
  const { bind } = startProcess(RANGE, slices)
  for (const cluster of clusters) await bind(cluster)
  assert.equal(new Set(slices.values()).size, clusters.length)
  assert.ok([...slices.values()].every((port) => port >= RANGE.first && port <= RANGE.last))
})

test('DnsPorts assigns distinct ports to clusters that start at the same time', async () => {
  const { bind } = startProcess({ first: 11_000, last: 11_009 }, new Map())
  assert.equal(new Set(await Promise.all(clusters.slice(0, 10).map(bind))).size, 10)
})

test('DnsPorts reuses the port of a deleted cluster last', async () => {
  const slices = new Map<string, number>()
  const { ports, bind } = startProcess({ first: 11_000, last: 11_009 }, slices)
  const freed = await bind('teams/deleted')
  ports.release(freed)
  slices.delete('teams/deleted')
  for (const cluster of clusters.slice(0, 9)) assert.notEqual(await bind(cluster), freed)
  assert.equal(await bind('teams/last'), freed)
})

test('DnsPorts skips ports of other programs and names the flag when the range is full', async () => {
  const { bind } = startProcess({ first: 11_000, last: 11_001 }, new Map([['teams/a', 11_000]]), [11_000])
  assert.equal(await bind('teams/a'), 11_001)
  await assert.rejects(bind('teams/b'), DnsPortsExhaustedError)
  await assert.rejects(bind('teams/b'), /teams\/b.*11000-11001.*--dns-port-range/)
})

test('parsePortRange accepts only ascending ranges of unprivileged ports', () => {
  assert.deepEqual(parsePortRange('5300-5300'), { first: 5300, last: 5300 })
  for (const text of ['', '5300', '53-5300', '6000-5000', '60000-70000', '5300-5400x', '5300:5400'])
    assert.equal(parsePortRange(text), undefined, text)
})
