/** Turns operations and faults into fast-check commands. A command prints as a step that examples.ts accepts. */
import assert from 'node:assert/strict'
import { inspect } from 'node:util'
import fc from 'fast-check'
import { settle } from './check.ts'
import type { Model } from './model.ts'
import { OPERATIONS, TRAITS, type Operation, type OperationName, type Trait } from './operations.ts'
import { NAMES, type Fault, type Name, type System } from './system.ts'

interface StepOptions {
  readonly traits?: readonly Trait[]
  readonly fault?: Fault | undefined
  /** The progress that the managers make before the fault, and before the next step if this one is `hasty`. */
  readonly after?: number
  /** Whether the next step starts without a wait for the managers. */
  readonly hasty?: boolean
}

export type Step = readonly [operation: OperationName, name: Name, options?: StepOptions]
type Commands = Iterable<fc.AsyncCommand<Model, System>>

/** Counts the operations, faults and states of all sequences in this process. */
export const coverage = new Map<string, number>()
export const cover = (what: string): void => void coverage.set(what, (coverage.get(what) ?? 0) + 1)

class Command implements fc.AsyncCommand<Model, System> {
  readonly #step: Step
  readonly #operation: Operation
  readonly #maxSteps: number

  constructor(step: Step, maxSteps = Infinity) {
    this.#step = step
    this.#operation = OPERATIONS[step[0]] as Operation
    this.#maxSteps = maxSteps
  }

  check(model: Model): boolean {
    const cluster = model.clusters.get(this.#step[1])
    const { target } = this.#operation
    const hasTarget = target === 'all' || (target === 'absent') === (cluster === undefined)
    return model.steps < this.#maxSteps && hasTarget && this.#operation.applies?.(cluster!, model) !== false
  }

  async run(model: Model, system: System): Promise<void> {
    const [operation, name, { traits = [], fault, after = 0, hasty = false } = {}] = this.#step
    const { target, settles } = this.#operation
    if (settles !== undefined && !model.isSettled) await settle(model, system)
    model.steps++
    for (const [other, cluster] of model.clusters) {
      cluster.isIdle = false
      if (cluster.sleepChange !== undefined && (other === name || target === 'all')) cluster.isSleepUncertain = true
      if (fault === 'fillMemory') cluster.asked.add('Blocked')
    }
    const run = () => this.#operation.run({ model, system, name, traits, cluster: model.clusters.get(name)! })
    await system.interrupt(run, name, after, fault)
    model.isSettled = false
    if (fault !== undefined) model.noteFault()
    if (fault === 'fillMemory') for (const cluster of model.clusters.values()) cluster.asked.add('Blocked')
    for (const what of ['steps', operation, fault ?? 'no fault']) cover(what)
    if (!hasty || settles === 'around') await settle(model, system)
  }

  toString(): string {
    const [operation, name, { traits = [], ...rest } = {}] = this.#step
    const creates = this.#operation.target === 'absent' || operation === 'recreate'
    const options = Object.entries({ traits: creates && traits.length > 0 && traits, ...rest }).filter(([, one]) => one)
    const step = [operation, name, ...(options.length > 0 ? [Object.fromEntries(options)] : [])]
    return `\n${inspect(step, { breakLength: Infinity, compact: true })}`
  }
}

/** `fc.commands` has no minimum length, and a filter would also keep a failure from shrinking. */
export class Sequences extends fc.Arbitrary<Commands> {
  readonly #commands: fc.Arbitrary<Commands>
  readonly #minCommands: number

  constructor(operations: readonly OperationName[], faults: readonly Fault[], steps: number) {
    super()
    const weighted = operations.flatMap((one) =>
      Array<OperationName>((OPERATIONS[one] as Operation).weight ?? 1).fill(one),
    )
    const options = fc.record({
      traits: fc.subarray([...TRAITS]),
      fault: fc.constantFrom(...faults.flatMap(() => [undefined, undefined]), ...faults),
      after: fc.nat(30),
      hasty: fc.boolean(),
    })
    const step = fc.tuple(fc.constantFrom(...weighted), fc.constantFrom(...NAMES), options)
    // Most commands do not apply to the state that they meet.
    this.#minCommands = 4 * steps
    this.#commands = fc.commands([step.map((one) => new Command(one, steps))], { maxCommands: 8 * steps, size: 'max' })
  }

  generate(random: fc.Random): fc.Value<Commands> {
    for (;;) {
      const generated = this.#commands.generate(random, undefined)
      if ([...generated.value_].length >= this.#minCommands) return generated
    }
  }

  canShrinkWithoutContext(_value: unknown): _value is Commands {
    return false
  }

  shrink(value: Commands, context: unknown): fc.Stream<fc.Value<Commands>> {
    return this.#commands.shrink(value, context)
  }
}

export async function runSteps(model: Model, system: System, steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    const command = new Command(step)
    assert.ok(command.check(model), `the step ${command.toString()} does not apply`)
    await command.run(model, system)
  }
}

/** Ends a sequence: a restart must change no state, and the deletion of all clusters must leave nothing. */
export async function finish(model: Model, system: System): Promise<void> {
  if (!model.isSettled) await settle(model, system)
  const deletions = model.clusters.keys().map((name): Step => ['delete', name, { hasty: true }])
  await runSteps(model, system, [['restart', 'a'], ...deletions])
  await settle(model, system)
}
