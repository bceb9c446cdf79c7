import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Shutdown } from './shutdown.ts'

test('Shutdown runs the groups in order, and releases the resources although earlier disposers fail', async () => {
  const shutdown = new Shutdown()
  const steps: string[] = []
  const note = (name: string) => () => steps.push(`${name}${shutdown.signal.aborted ? '' : ' while running'}`)
  shutdown.add('resources', note('lease'), note('planes'))
  shutdown.add('work', note('syncer'), () => Promise.reject(new Error('second')))
  shutdown.add('intake', () => assert.fail('first'))
  shutdown.add('endpoints', note('slices'))
  shutdown.add('handover', note('leave'))
  await assert.rejects(shutdown.run(), /first/)
  await assert.rejects(shutdown.run(), /first/)
  assert.deepEqual(steps, ['leave while running', 'syncer', 'slices', 'planes', 'lease'])
})

test('Shutdown.step rejects a step of the start that ends after the stop', async () => {
  const shutdown = new Shutdown()
  await assert.rejects(shutdown.step(shutdown.run()), /the manager is stopping/)
})
