/** Runs inputs against a manager and reports the steps that cost more than their allowance. */
import assert from 'node:assert/strict'
import { MemoryCgroup } from '../support/memory-cgroup.ts'
import type { Input } from './inputs.ts'
import { MIB, Subject } from './subject.ts'
import { Trial, type Allowance, type Step } from './trial.ts'

/** The constants cover work up to the fixed limits, the start of the worker thread and compilation. */
const allowMultiple: Allowance = (requestBytes, storedBytes) => ({
  bytes: 96 * MIB + 32 * (requestBytes + storedBytes),
  cpuMs: 2000 + 0.004 * (requestBytes + storedBytes),
})

export interface Result {
  readonly input: Input
  readonly steps: readonly Step[]
}

const findShare = ({ memoryShare, cpuShare }: Step): number => Math.max(memoryShare, cpuShare)
export const hasFailed = ({ steps }: Result): boolean => steps.some((step) => findShare(step) > 1)

/** Describes the most expensive step. */
export function formatResult({ input, steps }: Result): string {
  const worst = steps.reduce((a, b) => (findShare(b) > findShare(a) ? b : a))
  const cost = `${(worst.bytes / MIB).toFixed(0)} MiB, ${worst.cpuMs.toFixed(0)} ms`
  return `${(100 * findShare(worst)).toFixed(0)} % (${cost}) ${input.name}: ${worst.name}: ${worst.outcome.trim()}`
}

export async function* search(inputs: readonly Input[]): AsyncGenerator<Result> {
  for (let next = 0; next < inputs.length;) {
    await using subject = await Subject.start()
    while (next < inputs.length && subject.isAlive) {
      const input = inputs[next++]
      const result = { input, steps: await new Trial(subject, input, allowMultiple).run() }
      process.emit('test:progress')
      yield result
      if (hasFailed(result)) break
    }
  }
}

/** The CPU time only ends a step that would never finish. */
const allowFixed: Allowance = (_, storedBytes) => ({ bytes: 128 * MIB + storedBytes, cpuMs: 30_000 })

/** Runs an input against a new manager in 1 GiB. @throws Error if a write of a second tenant fails meanwhile */
export async function runInCgroup(input: Input): Promise<Result> {
  await using cgroup = new MemoryCgroup(1024 * MIB)
  await using subject = await Subject.start(cgroup)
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
