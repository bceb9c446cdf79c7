import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { test } from 'node:test'
import { EMPTY_COMMIT } from './backend.ts'
import { StoreError } from './error.ts'
import { connectBackend, serveBackend } from './remote.ts'

test('connectBackend passes on that the volume is full, so that the store of a worker reports it', async () => {
  const [near, far] = [new EventEmitter(), new EventEmitter()]
  const toPort = (own, other) =>
    Object.assign(own, { send: (message) => setImmediate(() => other.emit('message', structuredClone(message))) })
  const full = new StoreError('full', 'the volume is full')
  serveBackend({ commit: async () => ({ opened: [], problem: full }) }, toPort(far, near))
  const { problem } = await connectBackend(toPort(near, far), assert.fail).commit(EMPTY_COMMIT)
  assert.deepEqual([problem?.code, problem?.message], [full.code, full.message])
})
