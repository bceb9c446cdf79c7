/**
 * Compares a large installation with a small one: the manager's CPU time per virtual cluster for creation, a class change, a
 * restart and deletion, and the longest block of its event loop. A tenth of the clusters have pods. The manager has its
 * default settings and a memory limit of 4 GiB, and the host runs in another process.
 *
 * It listens on every API server port, so other clusters on this machine should not run at the same time.
 *
 * Usage: node bench/scale.ts [LARGE] [SMALL]     the numbers of virtual clusters, by default 10000 and 1000
 */
import { getMedian } from './figure.ts'
import { compare, compareWithItself, format, publish } from './report.ts'
import { interleave } from './rounds.ts'
import { Installation, type Cost } from './scale/installation.ts'

const LARGE = Number(process.argv[2] ?? 10_000)
const SMALL = Number(process.argv[3] ?? 1000)
const MAX_COST_RATIO = 1.2
const MAX_BLOCK_MS = 100
const STEPS = { create: 'Creation', changeClass: 'Class change', restart: 'Restart', delete: 'Deletion' } as const

type Step = keyof typeof STEPS
type Costs = Record<Step, Cost>

const steps = Object.keys(STEPS) as Step[]

/** Returns the costs with the CPU time per cluster. */
async function measure(count: number): Promise<Costs> {
  await using installation = new Installation(count)
  // Every start loads the program, which would favour the large installation.
  const emptyStartMs = await installation.start()
  const costs: Partial<Costs> = {}
  for (const step of steps) {
    const cost = await installation.measure(() => installation[step]())
    costs[step] = { ...cost, cpuMs: (cost.cpuMs - (step === 'restart' ? emptyStartMs : 0)) / count }
  }
  return costs as Costs
}

const { small, large, again } = await interleave({
  small: () => measure(SMALL),
  large: () => measure(LARGE),
  again: () => measure(SMALL),
})
const sumCpuMs = (costs: Costs): number => steps.reduce((sum, step) => sum + costs[step].cpuMs, 0)
compareWithItself(`CPU time per cluster of ${format(SMALL)}`, 'ms', again.map(sumCpuMs), small.map(sumCpuMs))
for (const step of steps)
  compare({
    name: `${STEPS[step]}: CPU time per cluster, ${format(LARGE)} against ${format(SMALL)}`,
    unit: 'ms',
    values: large.map((costs) => costs[step].cpuMs),
    references: small.map((costs) => costs[step].cpuMs),
    goal: MAX_COST_RATIO,
  })
for (const step of steps) {
  const blocksMs = large.map((costs) => costs[step].longestBlockMs)
  const residentMiB = getMedian(large.map((costs) => costs[step].residentMiB))
  publish({
    name: `${STEPS[step]}: longest block of the event loop, ${format(LARGE)} clusters`,
    value: getMedian(blocksMs),
    unit: 'ms',
    goal: { sign: '<=', value: MAX_BLOCK_MS },
    comparison: `rounds ${blocksMs.map(format).join(', ')}; ${format(residentMiB)} MiB resident`,
  })
}
