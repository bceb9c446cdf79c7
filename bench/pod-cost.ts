/**
 * Compares the manager's CPU time per pod and its memory with those of an earlier commit. Both managers run at the same
 * moment, each on a host of its own, and get each request together, so other load on the machine reaches them alike.
 *
 * A pod's CPU time covers its start, its deletion, and the collection of its garbage in the idle manager.
 *
 * With three or more busy tenants, a manager before commit 30f80605 can starve one. It then spins, or a request times out.
 *
 * Usage: node bench/pod-cost.ts [--real-host] [PODS/TENANTS]     The default is 1000/2. BENCH_BASE names another commit.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { extractCommit, LAST_RELEASE } from '../test/support/earlier-commit.ts'
import { eventually } from '../test/support/eventually.ts'
import { startSubject, TIMEOUT_MS, type Subject, type Usage } from './pod-cost/subject.ts'
import type { PodTarget } from './pod-target.ts'
import { compare, pause } from './report.ts'
import { countRounds } from './rounds.ts'

const GOAL = 1.05
const CONCURRENT_REQUESTS = 32
const IDLE_INTERVAL_MS = 1500
const IDLE_UTILIZATION = 0.02
/** An idle manager collects its garbage within two checks of src/cluster/runtime/idle-gc.ts. */
const COLLECTED_MS = 12_000

interface Cost {
  readonly cpuMsPerPod: number
  readonly emptyMiB: number
  readonly peakMiB: number
  readonly runningMiB: number
}

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'real-host': { type: 'boolean', default: false } },
})
const [pods = 0, tenants = 1] = (positionals[0] ?? '1000/2').split('/').map(Number)
const base = process.env['BENCH_BASE'] ?? LAST_RELEASE.slice(0, 8)

using directory = mkdtempDisposableSync(join(tmpdir(), 'tenantry-pod-cost-'))
const programs = [extractCommit(base, join(directory.path, 'tree')), join(import.meta.dirname, '..')].map((tree) => {
  execFileSync(process.execPath, [join(tree, 'scripts/tested.ts')])
  return join(tree, '.tests/program/bin/tenantry.js')
})

const rounds: Cost[][] = []
for (let round = 0; round < countRounds(); round++)
  // The side that gets a request first changes with each round.
  rounds.push(round % 2 === 0 ? await measure(programs) : (await measure(programs.toReversed())).toReversed())

const size = `${pods.toLocaleString('en-US')} pods in ${tenants} ${tenants === 1 ? 'tenant' : 'tenants'}`
for (const [what, unit, key] of [
  ['CPU per pod', 'ms', 'cpuMsPerPod'],
  ['memory before the pods', 'MiB', 'emptyMiB'],
  ['peak memory of their start', 'MiB', 'peakMiB'],
  ['memory while they run', 'MiB', 'runningMiB'],
] as const) {
  const select = (side: number): number[] => rounds.map((costs) => costs[side]![key])
  compare({ name: `${size}: ${what}, against ${base}`, unit, values: select(1), references: select(0), goal: GOAL })
}

async function measure(managers: readonly string[]): Promise<Cost[]> {
  await using stack = new AsyncDisposableStack()
  const setup = { hostProgram: programs[1]!, isRealHost: flags['real-host'], tenants, pods }
  const subjects: Subject[] = []
  for (const manager of managers) subjects.push(stack.use(await startSubject(manager, setup)))
  const empty = await waitUntilCollected(subjects)

  await sendToAll(subjects, (target, name) => target.create(name))
  for (const { targets } of subjects)
    await Promise.all(targets.map((target, i) => target.seen(Math.ceil((pods - i) / tenants))))
  const running = await waitUntilCollected(subjects)

  await sendToAll(subjects, (target, name) => target.delete(name))
  for (const subject of subjects)
    await eventually('the host has no pods', async () => !(await subject.hasHostPods()), TIMEOUT_MS)
  const deleted = await waitUntilCollected(subjects)

  return subjects.map((_, side) => ({
    cpuMsPerPod: (deleted[side]!.cpuMs - empty[side]!.cpuMs) / pods,
    emptyMiB: empty[side]!.residentMiB,
    peakMiB: running[side]!.peakMiB,
    runningMiB: running[side]!.residentMiB,
  }))
}

/** Sends one request for each pod to all subjects at once. */
async function sendToAll(
  subjects: readonly Subject[],
  request: (target: PodTarget, name: string) => Promise<void>,
): Promise<void> {
  const rest = Array.from({ length: pods }).keys()
  const work = async (): Promise<void> => {
    for (const i of rest) await Promise.all(subjects.map(({ targets }) => request(targets[i % tenants]!, `b-${i}`)))
  }
  await Promise.all(Array.from({ length: CONCURRENT_REQUESTS }, work))
}

/** The collection frees about 50 MiB, so an earlier reading compares the phases of two timers instead of two programs. */
async function waitUntilCollected(subjects: readonly Subject[]): Promise<Usage[]> {
  await waitUntilIdle(subjects)
  await pause(COLLECTED_MS)
  return waitUntilIdle(subjects)
}

async function waitUntilIdle(subjects: readonly Subject[]): Promise<Usage[]> {
  const read = (): Usage[] => subjects.map((subject) => subject.readUsage())
  for (let before = read(); ;) {
    await pause(IDLE_INTERVAL_MS)
    const now = read()
    if (now.every(({ cpuMs }, side) => cpuMs - before[side]!.cpuMs <= IDLE_UTILIZATION * IDLE_INTERVAL_MS)) return now
    before = now
  }
}
