import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConnectionError, toStatusError } from './errors.ts'
import { retryTransient } from './retry.ts'

const sleep = async () => {}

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
