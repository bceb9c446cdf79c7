/** The property that every sequence of commands keeps the invariants, in any order of the I/O. */
import fc from 'fast-check'
import { finish, Sequences } from '../commands.ts'
import { DATA_OPERATIONS } from '../data-operations.ts'
import { Model } from '../model.ts'
import { OPERATIONS, type OperationName } from '../operations.ts'
import { FAULTS } from '../system.ts'
import { Simulation } from './simulation.ts'

export const STEPS = 60

const LIFECYCLE_OPERATIONS = Object.keys(OPERATIONS).filter((one) => !(one in DATA_OPERATIONS)) as OperationName[]

/** Claims and snapshots with whatever stops a sync or replaces data. Among all operations, they would rarely meet. */
// prettier-ignore
export const STORAGE_OPERATIONS = [
  ...Object.keys(DATA_OPERATIONS), 'create', 'fork', 'recreate', 'backUp', 'backUp', 'restore', 'pause', 'resume', 'idle',
  'changeEngine', 'moveServer', 'strikeSync', 'liftQuarantine', 'loseState', 'outdateState', 'returnState', 'discard', 'restart',
] as OperationName[]

export function createProperty(operations = LIFECYCLE_OPERATIONS) {
  const sequences = new Sequences(operations, FAULTS, STEPS)
  return fc.asyncProperty(fc.noShrink(fc.nat(999)), sequences, async (schedule, commands) => {
    const model = new Model()
    const real = new Simulation(model, schedule)
    await fc.asyncModelRun(() => ({ model, real }), commands)
    await finish(model, real)
  })
}
