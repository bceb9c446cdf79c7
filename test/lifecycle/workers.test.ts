/** The lifecycle model on managers with workers. model.test.ts has a few such sequences for the gate. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import fc from 'fast-check'
import { WorkerSlot } from '../../src/manager/supervisor/worker-slot.ts'
import { readSeed } from '../support/seed.ts'
import { coverage } from './commands.ts'
import { WORKER_OPERATIONS } from './operations.ts'
import { createWorkerProperty } from './simulation/property.ts'
import { WORKER_FAULTS, WORKER_TOPOLOGIES } from './system.ts'

const SEQUENCES = Number(process.env['TENANTRY_LIFECYCLE_SEQUENCES'] ?? 20)
const KINDS = ['shared worker', 'isolated worker', 'dedicated worker']

for (const topology of WORKER_TOPOLOGIES)
  describe(topology, () => {
    it('follow the model through moves and losses of workers', async (t) => {
      coverage.clear()
      await fc.assert(createWorkerProperty(topology), { seed: readSeed(1), numRuns: SEQUENCES })
      t.diagnostic(`${SEQUENCES} sequences, ${coverage.get('steps')} steps`)
      const unreached = [...Object.keys(WORKER_OPERATIONS), ...WORKER_FAULTS, ...KINDS].filter(
        (one) => !coverage.has(one),
      )
      assert.deepEqual(unreached, [])
    })

    it('fail the model if a cluster starts before its previous worker has released it', async (t) => {
      const release = WorkerSlot.prototype.release
      t.mock.method(WorkerSlot.prototype, 'release', function (unit) {
        const released = release.call(this, unit)
        return typeof unit === 'string' && this.kind === 'shared' ? Promise.resolve(true) : released
      })
      const { errorInstance } = await fc.check(createWorkerProperty(topology), {
        seed: 1,
        numRuns: 20,
        endOnFailure: true,
      })
      assert.match(String(errorInstance), /two control planes|two syncers|under its control plane|while it is synced/)
    })
  })
