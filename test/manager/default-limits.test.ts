/** No default ends before the largest installation that the manual describes, in which every cluster has pods. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { DEFAULT_SERVICE_CIDR } from '../../src/apiserver/bootstrap/entries.ts'
import { Registry } from '../../src/apiserver/metrics/registry.ts'
import { API_PORT_RANGES, countPorts, hasPort } from '../../src/cluster/startup/ports.ts'
import { networkPolicy } from '../../src/install/workload.ts'
import { POD_PORTS } from '../../src/manager/engines/remote/protocol.ts'
import { budgetMetrics, syncerMetrics } from '../../src/manager/metrics.ts'
import { DEFAULT_DNS_PORT_RANGES, DnsPorts } from '../../src/manager/networking/dns-ports.ts'
import { DNS_LINK_PORT } from '../../src/manager/networking/installation.ts'
import { ApiPorts } from '../../src/manager/ports/api-ports.ts'
import { POD_LOCAL_METRICS_PORT, POD_METRICS_PORT, POD_PROBE_PORT } from '../../src/serving/pod.ts'

const readPage = (path: string): string => readFileSync(join(import.meta.dirname, '../../docs', path), 'utf8')
const toNumber = (text: string): number => Number(text.replaceAll(',', ''))

const LARGEST = toNumber(/defaults hold ([\d,]+) virtual clusters/.exec(readPage('operations/sizing.md'))![1])
const clusters = Array.from({ length: LARGEST }, (_, i) => `team/t-${i}`)
const RANGES = [...DEFAULT_DNS_PORT_RANGES, ...API_PORT_RANGES]

test('the sizing table ends at the size that the defaults hold', () => {
  const table = readPage('reference/benchmarks.md').split('## Sizing')[1]
  assert.equal(Math.max(...table.matchAll(/^\| ([\d,]+) \|/gm).map(([, count]) => toNumber(count))), LARGEST)
})

test('the default port ranges overlap with no other ports, and the NetworkPolicy and the manual have them', () => {
  const fixed = [POD_PROBE_PORT, POD_METRICS_PORT, POD_LOCAL_METRICS_PORT, DNS_LINK_PORT, ...Object.values(POD_PORTS)]
  const [nodePorts, ephemeralPorts] = [
    { first: 30_000, last: 32_767 },
    { first: 32_768, last: 60_999 },
  ]
  const all = [...RANGES, nodePorts, ephemeralPorts, ...fixed.map((port) => ({ first: port, last: port }))]
  const sorted = all.toSorted((a, b) => a.first - b.first)
  for (const [i, range] of sorted.slice(1).entries()) assert.ok(range.first > sorted[i].last, `${range.first}`)

  const listRanges = (text: string, pattern: RegExp) =>
    [...text.matchAll(pattern)].map(([, first, last]) => ({ first: Number(first), last: Number(last) }))
  const allowed = listRanges(JSON.stringify(networkPolicy), /"port":(\d+),"endPort":(\d+)/g)
  const documented = listRanges(readPage('guides/install-and-upgrade.md'), /TCP (\d+)–(\d+)/g)
  for (const port of RANGES.flatMap(({ first, last }) => [first, last]))
    assert.ok(hasPort(allowed, port) && hasPort(documented, port), `${port}`)
})

test('ApiPorts fills the first range before the second, although other programs have some ports', async () => {
  const entries = new Map()
  let notify
  const registry = {
    follow: (listener) => (notify = listener),
    async update(compute) {
      for (const [key, value] of compute((one) => entries.get(one))) notify(key, entries.set(key, value).get(key))
    },
  }
  const ports = new ApiPorts({ registry, isShared: false, announce: async () => undefined })
  ports.router.listen = async (port) => port % 400 !== 0
  const opened = []
  for (const cluster of clusters) opened.push((await ports.open(cluster, async () => 0)).port)
  assert.equal(new Set(opened).size, LARGEST)
  assert.ok(opened.every((port) => hasPort(API_PORT_RANGES, port)))
  assert.ok(opened.slice(0, 9900).every((port) => port <= API_PORT_RANGES[0].last))
  assert.equal((await ports.open(clusters.at(-1), async () => 0)).port, opened.at(-1))
  const activatorPort = await ports.openForTraffic(clusters[0], { used: new Set(), listen: async (p) => p % 400 !== 0 })
  assert.ok(hasPort(API_PORT_RANGES, activatorPort))
})

test('DnsPorts fills the first range before the second, and a cluster keeps its port in either', async () => {
  const published = new Map()
  const create = () =>
    new DnsPorts(DEFAULT_DNS_PORT_RANGES, { portOf: (one) => published.get(one), clustersAt: () => [] })
  const [ports, restarted] = [create(), create()]
  for (const cluster of clusters) published.set(cluster, await ports.bind(cluster, async () => undefined))
  assert.equal(new Set(published.values()).size, LARGEST)
  const [first] = DEFAULT_DNS_PORT_RANGES
  assert.ok([...published.values()].slice(0, countPorts(first)).every((port) => hasPort([first], port)))
  for (const cluster of [clusters.at(-1), clusters[0]])
    assert.equal(await restarted.bind(cluster, async () => undefined), published.get(cluster))
})

test("the embedded host's Service CIDR has addresses for two own and two tenant Services of each cluster", () => {
  assert.ok(2 ** (32 - Number(DEFAULT_SERVICE_CIDR.split('/')[1])) > 4 * LARGEST)
})

test("the syncer's metrics have a series for each cluster", () => {
  const registry = new Registry()
  const metrics = syncerMetrics(registry)
  for (const name of clusters) metrics.observeWait('down', { namespace: 'team', name }, 1)
  assert.equal(
    registry.renderInPieces().reduce((sum, piece) => sum + Number(piece.includes('_count{')), 0),
    LARGEST,
  )
})

test("the budget's metrics have a series for each cluster, and read one cluster for each piece of a scrape", () => {
  const registry = new Registry()
  let reads = 0
  const count = (name) => ({ namespace: 'team', name, storedBytes: ++reads, limitBytes: 1 })
  const accounts = { values: () => clusters.values().map(count) }
  budgetMetrics(registry, () => ({ accounts, budgetBytes: 0, totalBytes: 0, waitingCount: 0 }))
  let series = 0
  for (const piece of registry.renderInPieces()) {
    assert.ok(reads <= 1, `one piece has read ${reads} clusters`)
    reads = 0
    if (piece.startsWith('tenantry_store_limit_bytes{')) series++
  }
  assert.equal(series, LARGEST)
})
