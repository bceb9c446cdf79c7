/** What the watchdog of a worker leaves for the supervisor. quarantine-suspects.test.ts has the slow cases. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { nameBlamed } from '../../src/manager/quarantine/blame.ts'
import { runWorker } from '../support/watched-worker.ts'

test('the watchdog of a worker records the culprit of a crash', async () => {
  const { ended, cause, findings } = await runWorker('crash')
  assert.deepEqual([ended, cause, nameBlamed(findings)], [1, 'Crash', { strike: 'n/guilty', suspects: [] }])
})

test('the watchdog of a worker has recorded the culprit of a large step when the supervisor kills it', async () => {
  const { ended, findings } = await runWorker('fill', 'OutOfMemory')
  assert.deepEqual([ended, nameBlamed(findings)], ['SIGKILL', { strike: 'n/guilty', suspects: [] }])
})

test('the watchdog of a worker ranks the cause of slow growth first', async () => {
  const { strike, suspects } = nameBlamed((await runWorker('leak', 'OutOfMemory')).findings)
  assert.deepEqual([strike, suspects[0]], [undefined, 'n/guilty'])
})

test('the watchdog of a worker leaves no file after a clean stop, or once its evidence is discarded', async () => {
  const [stopped, orphaned] = await Promise.all([runWorker('stop'), runWorker('orphan')])
  assert.deepEqual([stopped.ended, stopped.files, orphaned.ended, orphaned.files], [0, [], 1, []])
})
