/**
 * Compares a virtual cluster that has `spec.kubernetes.version` with the same kube-apiserver on etcd. Each round starts
 * both afresh, and the reference twice.
 *
 * The objects are ConfigMaps and PodTemplates. A pod would also measure the syncer and the host, which the reference lacks.
 *
 * Usage: node bench/upstream.ts [--scale 1]
 */
import { parseArgs } from 'node:util'
import { eventually } from '../test/support/eventually.ts'
import { compare, compareWithItself, format, pause, readCpuMs, readRss } from './report.ts'
import { interleave } from './rounds.ts'
import { Client } from './server/client.ts'
import { pod, rateOf } from './server/work.ts'
import { startOnEtcd, startOnTenantry, type ControlPlane } from './upstream/servers.ts'

const { values } = parseArgs({
  options: { scale: { type: 'string', default: '1' } },
})
const scale = (count: number): number => Math.ceil(count * Number(values.scale))
const OBJECTS = scale(1000)
const CREATES = scale(2000)
const GETS = scale(5000)
const LISTS = scale(32)
/** The CPU time per second below which a control plane counts as idle, and the longest wait for that. */
const IDLE_CPU_MS = 150
const MAX_SETTLE_SECONDS = 10
const DEFAULT_NAMESPACE = '/api/v1/namespaces/default'

/** Cost ratios, by the unit of the measurement. */
const GOALS = { '/s': 1 / 0.8, MiB: 1.3, ms: 1.5 } as const

interface Measurement {
  readonly name: string
  readonly value: number
  readonly unit: keyof typeof GOALS
}

const KINDS = [
  { kind: 'ConfigMap', buildFields: (): object => ({ data: { text: 'x'.repeat(700) } }) },
  {
    kind: 'PodTemplate',
    buildFields: (): object => ({ template: { spec: (JSON.parse(pod(0)) as { spec: object }).spec } }),
  },
] as const

/** Returns the requests for the objects of a kind in a namespace. */
function buildRequests({ kind, buildFields }: (typeof KINDS)[number], namespace: string) {
  const path = `/api/v1/namespaces/${namespace}/${kind.toLowerCase()}s`
  const fields = buildFields()
  const buildBody = (i: number) => JSON.stringify({ apiVersion: 'v1', kind, metadata: { name: `o-${i}` }, ...fields })
  return {
    create: (i: number) => [path, { method: 'POST', body: buildBody(i) }] as const,
    get: (i: number) => [`${path}/o-${i % CREATES}`, {}] as const,
    list: () => [path, {}] as const,
  }
}

async function measure(title: string, start: () => Promise<ControlPlane>): Promise<Measurement[]> {
  process.stderr.write(`kube-apiserver on ${title}\n`)
  await using plane = await start()
  using parts = new DisposableStack()
  const client = parts.adopt(new Client(plane.kubeconfig), (one) => one.close())
  const pids = [...Object.values(plane.pids), ...plane.sharedPids]
  const sumCpuMs = (): number => pids.reduce((sum, pid) => sum + readCpuMs(pid), 0)
  const log = (text: string) => process.stderr.write(`  ${text}\n`)
  async function settle(): Promise<void> {
    for (let seconds = 0; seconds < MAX_SETTLE_SECONDS; seconds++) {
      const beforeMs = sumCpuMs()
      await pause(1000)
      if (sumCpuMs() - beforeMs < IDLE_CPU_MS) return
    }
  }
  async function measureRate(name: string, count: number, request: Parameters<typeof rateOf>[2]): Promise<Measurement> {
    const before = pids.map(readCpuMs)
    const value = await rateOf(client, count, request)
    const names = [...Object.keys(plane.pids), 'manager']
    const costs = pids.map((pid, i) => `${names[i]!} ${format((readCpuMs(pid) - before[i]!) / count)}`)
    log(`${name}: ${format(value)} /s; CPU ms for each: ${costs.join(', ')}`)
    return { name, value, unit: '/s' }
  }

  await eventually('the controllers run', () => client.must(`${DEFAULT_NAMESPACE}/serviceaccounts/default`))
  await rateOf(client, OBJECTS, buildRequests(KINDS[0], 'default').create)
  await settle()
  const startMs = await plane.measureStart(`${DEFAULT_NAMESPACE}/configmaps/o-${OBJECTS - 1}`)
  log(`start: ${format(startMs)} ms`)
  await client.must('/api/v1/namespaces', { method: 'POST', body: JSON.stringify({ metadata: { name: 'load' } }) })
  const measurements: Measurement[] = []
  for (const one of KINDS) {
    const { create, get, list } = buildRequests(one, 'load')
    await settle()
    measurements.push(
      await measureRate(`${one.kind} creates`, CREATES, create),
      await measureRate(`${one.kind} gets`, GETS, get),
      await measureRate(`Lists of ${format(CREATES)} ${one.kind}s`, LISTS, list),
    )
  }
  await settle()
  const sizes = Object.entries(plane.pids).map(([name, pid]) => ({ name, size: readRss(pid) }))
  log(`resident MiB: ${sizes.map(({ name, size }) => `${name} ${format(size)}`).join(', ')}`)
  return [
    ...measurements,
    { name: 'Resident memory afterwards', value: sizes.reduce((sum, { size }) => sum + size, 0), unit: 'MiB' },
    { name: `Fork of ${format(OBJECTS)} objects, against an empty start`, value: startMs, unit: 'ms' },
  ]
}

const { reference, subject, control } = await interleave({
  reference: () => measure('etcd', startOnEtcd),
  subject: () => measure('Tenantry', startOnTenantry),
  control: () => measure('etcd', startOnEtcd),
})
const read = (rounds: readonly Measurement[][], row: number): number[] => rounds.map((round) => round[row]!.value)
for (const [row, { name, unit }] of subject[0]!.entries())
  compare({ name, unit, values: read(subject, row), references: read(reference, row), goal: GOALS[unit] })
compareWithItself('ConfigMap creates on etcd', '/s', read(control, 0), read(reference, 0))
