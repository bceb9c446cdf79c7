/** The property that every sequence of commands keeps the invariants, in any order of the I/O. */
import fc from 'fast-check'
import { finish, Sequences } from '../commands.ts'
import { Model } from '../model.ts'
import { OPERATIONS, type OperationName } from '../operations.ts'
import { FAULTS } from '../system.ts'
import { Simulation } from './simulation.ts'

export const STEPS = 60

export function createProperty() {
  const sequences = new Sequences(Object.keys(OPERATIONS) as OperationName[], FAULTS, STEPS)
  return fc.asyncProperty(fc.noShrink(fc.nat(999)), sequences, async (schedule, commands) => {
    const model = new Model()
    const real = new Simulation(model, schedule)
    await fc.asyncModelRun(() => ({ model, real }), commands)
    await finish(model, real)
  })
}
