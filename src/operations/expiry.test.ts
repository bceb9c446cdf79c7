import assert from 'node:assert/strict'
import { test } from 'node:test'
import { waitForExpiry } from './expiry.ts'

const build = (ttl, reported) => ({
  metadata: { name: 'a', namespace: 'n', uid: '1' },
  spec: { ttl },
  status: { phase: 'Running', ...(reported && { expiry: { ttl: reported, time: '2030-01-01T00:00:00Z' } }) },
})

async function wait(first, ...later) {
  const messages = []
  const host = { client: { get: async () => later.shift() }, notify: (message) => messages.push(message) }
  const { status } = await waitForExpiry(host, first, [0, 0])
  return [status.expiry?.ttl, messages.join()]
}

test('waitForExpiry returns the expiry of the current ttl, and none after its removal', async () => {
  assert.deepEqual(await wait(build('2h'), build('2h'), build('2h', '2h')), ['2h', ''])
  assert.deepEqual(await wait(build('2h', '1h'), build('2h', '1h'), build('2h', '2h')), ['2h', ''])
  assert.deepEqual(await wait(build('never', '1h'), build('never')), [undefined, ''])
})

test('waitForExpiry warns and leaves out an outdated expiry if the manager reports none', async () => {
  const [ttl, message] = await wait(build('2h', '1h'), build('2h', '1h'), build('2h', '1h'))
  assert.equal(ttl, undefined)
  assert.match(message, /has not reported the expiry of virtual cluster "a"/)
})
