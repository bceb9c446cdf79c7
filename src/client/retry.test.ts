import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { KubeObject } from '../machinery/object.ts'
import { errors } from '../machinery/status.ts'
import type { Client } from './contract.ts'
import { resources } from './resources.ts'
import { ConnectionError, toStatusError } from './errors.ts'
import { retryTransient, updateWithRetry } from './retry.ts'

function server(conflicts: number) {
  let version = 1
  let stored: KubeObject = { metadata: { name: 'a', resourceVersion: '1' }, n: 0 }
  const client = {
    get: async () => stored,
    update: async (_: unknown, object: KubeObject) => {
      if (conflicts-- > 0) {
        stored = {
          ...stored,
          n: stored['n'] + 10,
          metadata: { ...stored.metadata, resourceVersion: String(++version) },
        }
        throw errors.conflict({ group: '', resource: 'nodes' }, 'a')
      }
      assert.equal(object.metadata.resourceVersion, stored.metadata.resourceVersion)
      stored = object
      return stored
    },
  }
  return client as unknown as Pick<Client, 'get' | 'update'>
}

const sleep = async () => {}
const plusOne = (object: KubeObject) => ({ ...object, n: object['n'] + 1 })

test('updateWithRetry retries a conflict on the current object', async () => {
  const written = await updateWithRetry(server(3), resources.nodes, 'a', {}, plusOne, { sleep })
  assert.equal(written['n'], 31)
})

test('updateWithRetry gives up after the last attempt', async () => {
  const forever = updateWithRetry(server(99), resources.nodes, 'a', {}, plusOne, { sleep, attempts: 3 })
  await assert.rejects(forever, /the object has been modified/)
})

test('updateWithRetry writes nothing if there is no change', async () => {
  const read = await updateWithRetry(server(99), resources.nodes, 'a', {}, () => undefined, { sleep })
  assert.equal(read['n'], 0)
})

test('retryTransient retries while a gateway reports the server as unavailable', async () => {
  const waits: number[] = []
  const statusCodes = [502, 504, 503, 429]
  const step = async () => {
    const code = statusCodes.shift()
    if (code !== undefined) throw toStatusError(code, '<html>Bad Gateway</html>', undefined)
    return 'done'
  }
  const slept = async (milliseconds: number) => void waits.push(milliseconds)
  assert.equal(await retryTransient(step, { sleep: slept, random: () => 0.5 }), 'done')
  assert.deepEqual(waits, [200, 400, 800, 1600])
})

test('retryTransient throws permanent errors, connection errors, and the last transient error', async () => {
  const failing = (error: Error) => {
    let count = 0
    const run = async () => {
      count++
      throw error
    }
    return assert.rejects(retryTransient(run, { sleep, attempts: 3 }), error).then(() => count)
  }
  assert.equal(await failing(toStatusError(403, '', undefined)), 1)
  assert.equal(await failing(new ConnectionError('https://127.0.0.1:1', { code: 'ECONNREFUSED' })), 1)
  assert.equal(await failing(toStatusError(502, '', undefined)), 3)
})
