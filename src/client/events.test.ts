import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../machinery/object.ts'
import { errors } from '../machinery/status.ts'
import type { Patch } from './contract.ts'
import { createEventRecorder, type EventClient } from './events.ts'

function setup(options: { pending?: number } = {}) {
  const created: KubeObject[] = []
  const patches: unknown[] = []
  const reported: unknown[] = []
  const state: { now: number; fail: Error | undefined } = { now: Date.UTC(2030, 0, 1), fail: undefined }
  const client = {
    create: async (_: unknown, object: KubeObject) => {
      if (state.fail !== undefined) throw state.fail
      created.push(object)
      return object
    },
    patch: async (_: unknown, name: string, patch: Patch) => {
      if (state.fail !== undefined) throw state.fail
      patches.push({ name, body: patch.body })
    },
    get: async (_: unknown, name: string) => created.find(({ metadata }) => metadata.name === name),
  } as unknown as EventClient
  const recorder = createEventRecorder(client, {
    component: 'test',
    now: () => state.now,
    random: () => 0,
    onError: (error) => reported.push(error),
    ...options,
  })
  return { recorder, created, patches, reported, state }
}

const object = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace: 'ns', uid: `uid-${name}`, resourceVersion: '7' },
})
const hello = { type: 'Normal', reason: 'Greeted', message: 'hello' } as const

test('the event recorder writes the source, object, message and time', async () => {
  const { recorder, created } = setup()
  recorder.record(object('a'), hello)
  await recorder.flush()
  assert.deepEqual(created, [
    {
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name: `a.${Date.UTC(2030, 0, 1).toString(16)}bbbbb`, namespace: 'ns' },
      involvedObject: {
        apiVersion: 'v1',
        kind: 'Pod',
        name: 'a',
        namespace: 'ns',
        uid: 'uid-a',
        resourceVersion: '7',
      },
      type: 'Normal',
      reason: 'Greeted',
      message: 'hello',
      source: { component: 'test' },
      reportingComponent: 'test',
      reportingInstance: '',
      firstTimestamp: '2030-01-01T00:00:00Z',
      lastTimestamp: '2030-01-01T00:00:00Z',
      count: 1,
    },
  ])
})

test('the event recorder counts repeats in one Event', async () => {
  const { recorder, created, patches, state } = setup()
  for (let i = 0; i < 3; i++) recorder.record(object('a'), hello)
  await recorder.flush()
  assert.equal(created[0]!['count'], 3)
  state.now += 60_000
  recorder.record(object('a'), hello)
  await recorder.flush()
  assert.deepEqual(patches, [
    { name: created[0]!.metadata.name, body: { count: 4, lastTimestamp: '2030-01-01T00:01:00Z' } },
  ])
  state.now += 3_600_000
  recorder.record(object('a'), hello)
  await recorder.flush()
  assert.equal(created.length, 2)
})

test('the event recorder writes events in batches, each once', async () => {
  const { recorder, created } = setup()
  const resolvers: (() => void)[] = []
  const client = { create: () => new Promise<void>((resolve) => resolvers.push(resolve)) }
  const slow = createEventRecorder(client as unknown as EventClient, { component: 'test' })
  for (let i = 0; i < 100; i++) {
    slow.record(object(`p${i}`), hello)
    recorder.record(object(`p${i}`), hello)
  }
  await recorder.flush()
  assert.deepEqual(
    created.map((event) => event['involvedObject'].name),
    Array.from({ length: 100 }, (_, i) => `p${i}`),
  )
  assert.ok(resolvers.length > 1 && resolvers.length < 100, `${resolvers.length} at once`)
  for (let done = 0; done < 100; done++) {
    while (resolvers.length === 0) await new Promise(setImmediate)
    resolvers.shift()!()
  }
  await slow.flush()
})

test('the event recorder recreates an expired Event', async () => {
  const { recorder, created, state } = setup()
  recorder.record(object('a'), hello)
  await recorder.flush()
  state.fail = errors.notFound({ group: '', resource: 'events' }, 'x')
  recorder.record(object('a'), hello)
  await recorder.flush()
  state.fail = undefined
  recorder.record(object('a'), hello)
  await recorder.flush()
  assert.equal(created.length, 2)
})

test('the event recorder limits events per object and in total', async () => {
  const { recorder, created } = setup({ pending: 40 })
  for (let i = 0; i < 100; i++) recorder.record(object('a'), { ...hello, message: `number ${i}` })
  await recorder.flush()
  assert.equal(created.length, 25)
  for (let i = 0; i < 100; i++) recorder.record(object(`p${i}`), hello)
  await recorder.flush()
  assert.equal(created.length, 65)
})

test('the event recorder can limit each reason by itself, and reports what it drops', async () => {
  const dropped = []
  const { recorder, created } = setup({ limitsPerReason: true, onDrop: (_, { message }) => dropped.push(message) })
  for (let i = 0; i < 26; i++) recorder.record(object('a'), { ...hello, message: `number ${i}` })
  recorder.record(object('a'), { ...hello, reason: 'Other' })
  await recorder.flush()
  assert.deepEqual([created.length, created.at(-1).reason, dropped], [26, 'Other', ['number 25']])
})

test('the event recorder does not fail its caller when the server fails', async () => {
  const { recorder, reported, created, state } = setup()
  state.fail = new Error('away')
  recorder.record(object('a'), hello)
  await recorder.flush()
  assert.deepEqual(reported, [state.fail])
  state.fail = undefined
  recorder.record(object('a'), hello)
  await recorder.flush()
  assert.equal(created.length, 1)
})

test('the event recorder writes events of cluster-scoped objects to the default namespace', async () => {
  const { recorder, created } = setup()
  recorder.record({ kind: 'Node', apiVersion: 'v1', metadata: { name: 'n', uid: 'u' } }, hello)
  await recorder.flush()
  assert.equal(created[0]!.metadata.namespace, 'default')
  assert.equal('namespace' in created[0]!['involvedObject'], false)
})

test('recordOnce names the Event after the object, the reason and the key', async () => {
  const { recorder, created, state } = setup()
  await recorder.recordOnce(object('p'), hello)
  state.now += 60_000
  await recorder.recordOnce(object('p'), hello)
  await recorder.recordOnce(object('p'), { ...hello, message: 'hi' }, { key: 'hello' })
  await recorder.recordOnce({ ...object('p'), metadata: { ...object('p').metadata, uid: 'other' } }, hello)
  await recorder.recordOnce(object('p'), { ...hello, reason: 'Waved' })
  await recorder.recordOnce(object('p'), { ...hello, message: 'hi' })
  const names = created.map(({ metadata }) => metadata.name!)
  assert.match(names[0]!, /^p\.[0-9a-f]{16}$/)
  assert.deepEqual(
    names.map((name) => name === names[0]),
    [true, true, true, false, false, false],
  )
})

test('recordOnce keeps a long message, and a valid name for the longest object name', async () => {
  const { recorder, created } = setup()
  const message = 'm'.repeat(2000)
  await recorder.recordOnce(object(`${'p'.repeat(199)}-${'p'.repeat(53)}`), { ...hello, message })
  assert.match(created[0]!.metadata.name!, /^p{199}\.[0-9a-f]{16}$/)
  assert.equal(created[0]!['message'], message)
})

test('recordOnce changes an existing Event only with renew, and rejects on other errors', async () => {
  const patches: unknown[] = []
  let failure: Error = errors.alreadyExists({ group: '', resource: 'events' }, 'e')
  const client = {
    create: () => Promise.reject(failure),
    get: async () => ({ metadata: {}, count: 2 }),
    patch: async (_: unknown, __: string, patch: Patch) => void patches.push(patch.body),
  } as unknown as EventClient
  const recorder = createEventRecorder(client, { component: 'test', now: () => Date.UTC(2030, 0, 1) })
  await recorder.recordOnce(object('p'), hello)
  assert.deepEqual(patches, [])
  await recorder.recordOnce(object('p'), hello, { renew: true })
  assert.deepEqual(patches, [{ message: 'hello', lastTimestamp: '2030-01-01T00:00:00Z', count: 3 }])
  failure = new Error('unreachable')
  await assert.rejects(recorder.recordOnce(object('p'), hello), /unreachable/)
})
