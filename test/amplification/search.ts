/** Runs inputs against a manager and reports the steps that cost more than their allowance. */
import assert from 'node:assert/strict'
import { MAX_OUTPUT_BYTES } from '../../src/machinery/work-budget.ts'
import { MemoryCgroup } from '../support/memory-cgroup.ts'
import { SMALL_BYTES, type Input } from './inputs.ts'
import type { SceneInput } from './scene-inputs.ts'
import { MIB, Subject, type Cost, type SubjectOptions } from './subject.ts'
import { findShare, Trial, type Allowance, type Step } from './trial.ts'

/** Repeated blocks of this length count towards a strike. */
const MAX_BLOCK_MS = 1000

/** The constants cover work up to the fixed limits, the start of the worker thread and compilation. */
const allowMultiple: Allowance = (requestBytes, storedBytes) => ({
  bytes: 96 * MIB + 32 * (requestBytes + storedBytes),
  cpuMs: 2000 + 0.004 * (requestBytes + storedBytes),
  blockMs: MAX_BLOCK_MS,
})

/** Controllers may do much work, because it is queued fairly, and may write what their budget allows. */
const allowQueuedWork: Allowance = (...sizes) => {
  const { bytes, blockMs } = allowMultiple(...sizes)
  return { bytes: bytes + MAX_OUTPUT_BYTES, cpuMs: 120_000, blockMs }
}

export interface Result {
  readonly input: Input
  readonly steps: readonly Step[]
}

export const hasFailed = ({ steps }: Result): boolean => steps.some((step) => findShare(step) > 1)

/** Returns the outcomes of the steps that got an error status or no response. */
export const listRejections = ({ steps }: Result): string[] =>
  steps.map(({ outcome }) => outcome).filter((outcome) => /^[045]/.test(outcome))

/** Describes the most expensive step. */
export function formatResult({ input, steps }: Result): string {
  const worst = steps.reduce((a, b) => (findShare(b) > findShare(a) ? b : a))
  const cost = `${(worst.bytes / MIB).toFixed(0)} MiB, ${worst.cpuMs.toFixed(0)} ms, block of ${worst.blockMs.toFixed(0)} ms`
  return `${(100 * findShare(worst)).toFixed(0)} % (${cost}) ${input.name}: ${worst.name}: ${worst.outcome.trim()}`
}

export async function* search(inputs: readonly Input[]): AsyncGenerator<Result> {
  for (let next = 0; next < inputs.length;) {
    await using subject = await Subject.start({ managerFlags: ['--processes', '1'] })
    while (next < inputs.length && subject.isAlive) {
      const input = inputs[next++]
      const result = { input, steps: await new Trial(subject, input, allowMultiple).run() }
      process.emit('test:progress')
      yield result
      if (hasFailed(result)) break
    }
  }
}

/** The lengths at which an input of a scene can run. Dense values reach the bound on decoded input before the last. */
export const LADDER_BYTES = [1, 4, 8, 16].map((factor) => factor * SMALL_BYTES)
/** Garbage collection and compilation alone cause smaller shares. */
const NOTABLE_SHARES: Partial<Cost> = { bytes: 0.3, blockMs: 0.04 }
/** The pools for requests and watches follow the limit, which also keeps the manager in one process. The syncer copies only Ingresses of an allowed class. */
const SCENE_FLAGS = ['--memory-limit', '1Gi', '--rules', '{ingressClasses: [public]}']

const findWorstShare = ({ steps }: Result): number => Math.max(...steps.map(findShare))

/** Returns whether a cost that keeps growing as it did between the last two lengths would exceed its allowance. */
function isPromising(results: readonly Result[], ladder: readonly number[]): boolean {
  const [bytes, earlierBytes] = ladder.slice(0, results.length).toReversed()
  return Object.entries(NOTABLE_SHARES).some(([measure, notable]) => {
    const [share, earlier] = results
      .map(({ steps }) => Math.max(...steps.map(({ shares }) => shares[measure])))
      .toReversed()
    const exponent = earlier === undefined ? 2 : Math.log(share / earlier) / Math.log(bytes / earlierBytes)
    return share >= notable && share * (ladder.at(-1) / bytes) ** exponent > 1
  })
}

/**
 * Runs each input at a small length, and at larger ones while its cost is promising. Yields the worst result of each.
 * @param ladder the lengths. The product of two costs may be too small to notice at the first of the default ones.
 */
export async function* searchScenes(
  given: readonly SceneInput[],
  options: SubjectOptions = {},
  ladder = LADDER_BYTES,
): AsyncGenerator<Result> {
  const inputs = [...given]
  for (let next = 0; next < inputs.length;) {
    await using subject = await Subject.start({ ...options, managerFlags: SCENE_FLAGS })
    assert.ok(subject.isAlive, 'the manager has not started')
    while (next < inputs.length && subject.isAlive) {
      const { growTo, listShorter } = inputs[next++]
      const results: Result[] = []
      for (const input of ladder.map(growTo)) {
        results.push({ input, steps: await new Trial(subject, input, allowQueuedWork).run() })
        process.emit('test:progress')
        if (hasFailed(results.at(-1)) || !isPromising(results, ladder)) break
      }
      if (listShorter !== undefined && listRejections(results[0]).length > 0) inputs.splice(next, 0, ...listShorter())
      yield results.reduce((a, b) => (findWorstShare(b) > findWorstShare(a) ? b : a))
      if (hasFailed(results.at(-1))) break
    }
  }
}

/** The CPU time only ends a step that would never finish. */
const allowFixed: Allowance = (_, storedBytes) => ({ bytes: 128 * MIB + storedBytes, cpuMs: 30_000, blockMs: Infinity })

/** Runs an input against a new manager in 1 GiB. @throws Error if a write of a second tenant fails meanwhile */
export async function runInCgroup(input: Input): Promise<Result> {
  await using cgroup = new MemoryCgroup(1024 * MIB)
  await using subject = await Subject.start({ cgroup })
  await subject.host.create('neighbour')
  const neighbour = await subject.connect('neighbour')
  const request = { method: 'POST', body: JSON.stringify({ metadata: { generateName: 'probe-' } }) }
  const write = () =>
    neighbour.must('/api/v1/namespaces/default/configmaps', request).then(
      () => [],
      (error) => [error.message],
    )
  const writes = [write()]
  const timer = setInterval(() => writes.push(write()), 250)
  const steps = await new Trial(subject, input, allowFixed).run().finally(() => clearInterval(timer))
  const errors = (await Promise.all([...writes, write()])).flat()
  neighbour.close()
  process.emit('test:progress')
  // The trial kills a manager that is far past its allowance.
  if (!hasFailed({ input, steps }))
    assert.deepEqual({ errors, oomKills: cgroup.oomKills }, { errors: [], oomKills: 0 }, input.name)
  return { input, steps }
}
