import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Registry } from '../metrics/registry.ts'
import { LargeThread, registerThreadMetric, runOnWorker, THREAD_LIMITS } from './thread.ts'

const times = <T>(count: number, build: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => build(n))

/** Validates an object of a new CRD, whose compiled rules then stay in the thread's heap. */
function checkWidget(id: number) {
  const rules = times(100, (i) => ({ rule: times(10, (j) => `self+${id}!=${-1 - i - j}`).join('&&') }))
  const properties = { spec: { type: 'integer', 'x-kubernetes-validations': rules } }
  const names = { plural: 'widgets', kind: 'Widget' }
  const schema = { openAPIV3Schema: { type: 'object', properties } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const edition = JSON.stringify([`uid-${id}`, { group: 'example.com', scope: 'Cluster', names, versions }, names])
  return runOnWorker(undefined, 'check', {
    place: { group: 'example.com', version: 'v1', resource: 'widgets', namespace: '', name: 'a', edition },
    text: JSON.stringify({ apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' }, spec: 1 }),
    old: undefined,
    content: true,
    warns: false,
  })
}

test('runOnWorker replaces a thread whose caches have filled its heap, before it runs out of memory', async () => {
  const failures: unknown[] = []
  let threads = 0
  process.on('worker', (worker) => {
    threads++
    worker.on('error', (error) => failures.push(error))
  })
  const registry = new Registry()
  registerThreadMetric(registry)
  const countRestarts = () => Number(/^tenantry_large_object_thread_restarts_total (.*)/m.exec(registry.render())[1])
  let restarts = 0
  // An earlier test of this process may have left a thread, whose replacement counts too.
  process.once('worker', () => (restarts = countRestarts()))
  let jobs = 0
  // oxlint-disable-next-line no-unmodified-loop-condition
  while (threads < 2 && jobs < 200) assert.deepEqual((await checkWidget(jobs++)).errors, [])
  assert.deepEqual({ threads, failures }, { threads: 2, failures: [] })
  assert.ok(jobs > 20, `the thread was replaced after only ${jobs} jobs`)
  assert.equal(countRestarts(), restarts + 1)
})

test('LargeThread stops a job at its limits of CPU time and memory, and tells the jobs behind it to retry', async () => {
  const text = `{"items":[${times(500_000, () => '{"a":[]}').join()}]}`
  for (const [limits, message] of [
    [{ ...THREAD_LIMITS, heapMiB: 48 }, /takes more than 48 MiB of memory; make it smaller/],
    [{ heapMiB: 1024, cpuMs: 50 }, /takes more than 0.05 s of CPU time; make it smaller/],
  ] as const) {
    const thread = new LargeThread(limits, () => undefined)
    await Promise.all([
      assert.rejects(thread.run('render', { text, form: 'yaml' }), { code: 413, message }),
      assert.rejects(thread.run('render', { text: '{}', form: 'yaml' }), { code: 429 }),
    ])
  }
})
