/** The property that every sequence of commands keeps the invariants, in any order of the I/O. */
import fc from 'fast-check'
import { finish, Sequences } from '../commands.ts'
import { DATA_OPERATIONS } from '../data-operations.ts'
import { Model } from '../model.ts'
import { OPERATIONS, WORKER_OPERATIONS, type OperationName } from '../operations.ts'
import { FAULTS, WORKER_FAULTS, type Fault, type Topology } from '../system.ts'
import { Simulation } from './simulation.ts'

export const STEPS = 60

const ALL_OPERATIONS = Object.keys(OPERATIONS) as OperationName[]
const LIFECYCLE_OPERATIONS = ALL_OPERATIONS.filter((one) => !(one in DATA_OPERATIONS || one in WORKER_OPERATIONS))

/** Claims and snapshots with whatever stops a sync or replaces data. Among all operations, they would rarely meet. */
// prettier-ignore
export const STORAGE_OPERATIONS = [
  ...Object.keys(DATA_OPERATIONS), 'create', 'fork', 'recreate', 'backUp', 'backUp', 'restore', 'pause', 'resume', 'idle',
  'changeEngine', 'moveServer', 'strikeSync', 'liftQuarantine', 'loseState', 'outdateState', 'returnState', 'discard', 'restart',
] as OperationName[]

export function createProperty(
  operations = LIFECYCLE_OPERATIONS,
  faults: readonly Fault[] = FAULTS,
  topology?: Topology,
) {
  const sequences = new Sequences(operations, faults, STEPS)
  return fc.asyncProperty(fc.noShrink(fc.nat(999)), sequences, async (schedule, commands) => {
    const model = new Model()
    const real = new Simulation(model, schedule, topology)
    await fc.asyncModelRun(() => ({ model, real }), commands)
    await finish(model, real)
  })
}

export function createWorkerProperty(topology: Topology) {
  // The end of a suspicion would move its cluster at a time that the model does not know. `moveCluster` stands for it.
  const omitted = ['suspect', ...(topology === 'the workers of replicas' ? [] : ['addReplica', 'removeReplica'])]
  const operations = ALL_OPERATIONS.filter((one) => !(one in DATA_OPERATIONS || omitted.includes(one)))
  return createProperty(operations, [...FAULTS, ...WORKER_FAULTS, ...WORKER_FAULTS], topology)
}
