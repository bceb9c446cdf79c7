import assert from 'node:assert/strict'
import { test } from 'node:test'
import { objectOf } from '../../apiserver/contract.ts'
import { createEncoder } from '../../apiserver/registry/stored.ts'
import { memoryStore } from '../../store/memory.ts'
import { adaptFork } from '../backup/fork.ts'
import { adaptForRestore } from '../backup/objects.ts'
import { openRange } from './keyspace.ts'
import { prepareResume } from './resume.ts'

const READY = { replicas: 2, readyReplicas: 2, availableReplicas: 2 }
const PROGRESSING = { type: 'Progressing', status: 'True' }
const WORKLOADS = [
  { kind: 'ReplicaSet', status: READY, reset: { replicas: 2 } },
  { kind: 'ReplicationController', group: 'core', status: READY, reset: { replicas: 2 } },
  { kind: 'StatefulSet', status: READY, reset: { replicas: 2, availableReplicas: 0 } },
  { kind: 'Job', group: 'batch', status: { active: 1, ready: 1 }, reset: { active: 1, ready: 0 } },
  { kind: 'DaemonSet', status: { numberReady: 2, numberAvailable: 2 }, reset: { numberReady: 0 } },
  {
    kind: 'Deployment',
    status: { ...READY, conditions: [{ type: 'Available', status: 'True' }, PROGRESSING] },
    reset: { replicas: 2, conditions: [PROGRESSING] },
  },
].map(({ kind, group = 'apps', status, reset }) => ({
  key: `${group}/${kind.toLowerCase()}s/default/web`,
  object: { kind, apiVersion: group === 'core' ? 'v1' : `${group}/v1`, metadata: { name: 'web' }, spec: {}, status },
  reset,
}))

for (const [unit, adapt] of Object.entries({
  prepareResume: (range) => prepareResume(range, { since: 0, until: 1 }, false),
  adaptFork: (range) => adaptFork(range, { hostedServices: true }),
}))
  test(`${unit} leaves no workload that reports a ready pod`, async (t) => {
    const store = memoryStore()
    t.after(() => store.close())
    const range = await openRange(store, 'one', '10.96.0.0/16')
    await range.write(
      WORKLOADS.map(({ key, object }) => ({ type: 'put', key, encode: createEncoder(structuredClone(object)) })),
    )
    await adapt(range)
    for (const { key, reset } of WORKLOADS) assert.deepEqual(objectOf(range.get(key)).status, reset, key)
  })

test('adaptForRestore keeps the readiness of a workload only while its pods keep running', () => {
  for (const item of WORKLOADS) {
    const restore = (now, running) => adaptForRestore(item, () => now, { running }).status
    assert.deepEqual(restore(item.object, false), item.reset)
    assert.deepEqual(restore(undefined, true), item.reset)
    assert.deepEqual(restore(item.object, true), item.object.status)
  }
})
