/** The lifecycle model on a host and two manager processes. model.test.ts guards the same faults in the gate. */
import { after, before, describe, it } from 'node:test'
import fc from 'fast-check'
import { PostgresServer, skipWithoutPostgres } from '../support/postgres.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { readSeed } from '../support/seed.ts'
import { finish, runSteps, Sequences } from './commands.ts'
import { DATA_OPERATIONS } from './data-operations.ts'
import { COMMON_EXAMPLES } from './examples.ts'
import { Model } from './model.ts'
import { COMMON_OPERATIONS, type OperationName } from './operations.ts'
import { Installation } from './processes/installation.ts'
import { PROCESS_FAULTS } from './processes/managers.ts'
import type { Fault } from './system.ts'

const SEQUENCES = Number(process.env['TENANTRY_LIFECYCLE_SEQUENCES'] ?? 1)
const STEPS = Number(process.env['TENANTRY_LIFECYCLE_STEPS'] ?? 20)

describe('manager processes', { skip: skipWithoutPostgres() }, () => {
  let server: PostgresServer
  before(async () => (server = await PostgresServer.start()))
  after(() => server[Symbol.asyncDispose]())

  async function withInstallation(run: (model: Model, real: Installation) => Promise<void>): Promise<void> {
    await using set = await ReplicaSet.create(server)
    const model = new Model()
    await run(model, await Installation.start(model, set))
  }

  for (const [title, steps] of Object.entries(COMMON_EXAMPLES))
    it(title, () => withInstallation((model, real) => runSteps(model, real, steps)))

  it('follow the model through random operations and faults', async (t) => {
    const operations = Object.keys({ ...COMMON_OPERATIONS, ...DATA_OPERATIONS }) as OperationName[]
    const sequences = new Sequences(operations, Object.keys(PROCESS_FAULTS) as Fault[], STEPS)
    const property = fc.asyncProperty(sequences, (commands) =>
      withInstallation(async (model, real) => {
        await fc.asyncModelRun(() => ({ model, real }), commands)
        await finish(model, real)
        t.diagnostic(fc.stringify(commands))
      }),
    )
    // A sequence takes minutes, so a failure is not shrunk.
    await fc.assert(property, { seed: readSeed(1), numRuns: SEQUENCES, endOnFailure: true })
  })
})
