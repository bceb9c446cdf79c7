import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from '../../apiserver/metrics/registry.ts'
import { JobLimitError } from './contract.ts'
import { registerJobMetrics } from './limits.ts'
import { limitProcessMemory } from './process-memory.ts'
import { JobReservations } from './reservations.ts'
import { runJob } from './run.ts'

const worker = new URL('testdata/job.ts', import.meta.url)
const reservations = new JobReservations(() => 0)
const run = (input, more = {}) => runJob(reservations, { activity: 'the test', worker, input, ...more })
const isLimit = (pattern) => (error) => error instanceof JobLimitError && pattern.test(error.message)

test('runJob returns the result after the process has exited', async () => {
  let pid
  assert.deepEqual(await run('return', { onItem: (item) => void (pid = item) }), Buffer.from('done'))
  assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' })
})

test('runJob starts no process while another parser has the only reservation', async () => {
  // A started job would fail at its time limit, whose timer is due first.
  const start = () => run('block', { timeoutMs: 1, signal: AbortSignal.timeout(50) })
  await assert.rejects(reservations.take('parser', 1, start), { name: 'TimeoutError' })
})

test('runJob passes on the error of a job', () =>
  assert.rejects(run('throw'), { message: 'bad input', className: 'RangeError' }))

for (const task of ['heap', 'buffers'])
  test(`runJob ends a job that exceeds its memory: ${task}`, () => assert.rejects(run(task), isLimit(/96 MiB/)))

test('runJob ends a job that exceeds its time, and counts that', async () => {
  const registry = new Registry()
  registerJobMetrics(registry)
  const count = () => Number(/^tenantry_job_limits_exceeded_total (\d+)/m.exec(registry.render())[1])
  const before = count()
  await assert.rejects(run('block', { timeoutMs: 10 }), isLimit(/0.01 s/))
  assert.equal(count(), before + 1)
})

test('runJob kills a blocked job when its signal aborts', async () => {
  const abort = new AbortController()
  const onItem = () => void setImmediate(() => abort.abort(new Error('stopped')))
  await assert.rejects(run('block', { signal: abort.signal, onItem }), /stopped/)
})

test('limitProcessMemory reports a process below its own limit if the cgroup is full', async () => {
  const excess = Promise.withResolvers()
  using _ = limitProcessMemory(process.pid, Infinity, excess.resolve, () => 0.96)
  assert.equal(await excess.promise, 'cgroup')
})
