/** Lets each fault hit each transition at every point of its progress. Random sequences rarely find a window of one turn. */
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { inspect } from 'node:util'
import { finish, runSteps, type Step } from './commands.ts'
import { Model } from './model.ts'
import type { OperationName } from './operations.ts'
import { Simulation } from './simulation/simulation.ts'
import { FAULTS } from './system.ts'

const MAX_TURNS = 48

/** The fault hits the operation with a `!`, and the next one follows at once. Each starts from a cluster with a pod. */
const TRANSITIONS = [
  'backUp write restore!',
  'backUp loseState restore!',
  'backUp write pause restore! resume',
  'backUp idle restore!',
  'backUp addClaim restore!',
  'backUp addClaim loseState restoreDeletingVolumes!',
  'loseState discard!',
  'outdateState discard!',
  'fork!',
  'delete!',
  'recreate!',
  'pause! resume',
  'pause resume! pause',
  'idle! write',
  'idle write! pause',
  'idle visit! delete',
  'idle! visit',
  'idle delete!',
  'idleWithTraffic!',
  'changeEngine! invalidate',
  'moveServer! write',
  'moveServer moveServer! write',
  'moveToBrokenServer! write',
  'strike! liftQuarantine',
]

for (const transition of TRANSITIONS)
  test(`the manager survives every fault in "${transition}"`, async () => {
    for (const [i, fault] of FAULTS.entries())
      for (let after = 0; after < MAX_TURNS; after++) {
        const traits = (i + after) % 3 === 0 ? (['sleep', 'dedicated'] as const) : (['sleep'] as const)
        const steps = `create addPod ${transition}`.split(' ').map((word): Step => {
          const options = { traits, ...(word.endsWith('!') && { fault, after, hasty: true }) }
          return [word.replace('!', '') as OperationName, word === 'fork!' ? 'b' : 'a', options]
        })
        const model = new Model()
        const simulation = new Simulation(model, 0)
        try {
          await runSteps(model, simulation, steps)
          await finish(model, simulation)
        } catch (cause) {
          throw new Error(inspect(steps, { depth: 3, breakLength: Infinity, compact: true }), { cause })
        }
      }
    // The simulation never returns to the event loop, in which the runner reports results and checks for progress.
    process.emit('test:progress')
    await nextTurn()
  })
