import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../test/support/eventually.ts'
import { createRecorder } from './recorder.ts'

test('createRecorder gives different names to the events of two components in one millisecond', async () => {
  const names = []
  const client = { create: async (_, event) => (names.push(event.metadata.name), event) }
  const context = { client, now: () => 1_800_000_000_000, steady: () => 0, signal: new AbortController().signal }
  const pod = { metadata: { name: 'web', namespace: 'default', uid: '1' } }
  for (const component of ['default-scheduler', 'kubelet'])
    createRecorder(context, component, { apiVersion: 'v1', kind: 'Pod' }).event(pod, 'Normal', 'Started', 'started')
  await eventually('both events are written', () => names.length === 2)
  assert.notEqual(names[0], names[1])
})
