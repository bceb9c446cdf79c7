import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { put } from '../../store/contract.suite.ts'
import { memoryStore } from '../../store/memory.ts'
import { Aggregator } from './aggregator.ts'
import { APISERVICE_PREFIX } from './apiservice.ts'

const putObject = (key, object) => put(key, JSON.stringify(object))
const putService = (name) =>
  putObject(`core/services/default/${name}`, {
    metadata: { namespace: 'default', name },
    spec: { type: 'ExternalName' },
  })
const putApiService = (group) =>
  putObject(`${APISERVICE_PREFIX}/v1.${group}`, {
    metadata: { name: `v1.${group}` },
    spec: { group, version: 'v1', service: { namespace: 'default', name: group } },
  })

/** Starts with the APIService `v1.slow`, whose retries hang until `timeout` is rejected. */
async function start(t) {
  const range = await memoryStore().open('a')
  const server = { isHealthy: false, calls: 0, timeout: Promise.withResolvers() }
  const call = async ({ destination }) => {
    if (server.isHealthy || destination.service.name !== 'slow') return { status: 200 }
    return server.calls++ === 0 ? { status: 500 } : server.timeout.promise
  }
  const reasons = {}
  const aggregator = new Aggregator({
    range,
    catalog: { all: () => [], find: () => ({}), onChange: () => () => {} },
    api: { update: (_, { name }, { status }) => (reasons[name] = status.conditions[0].reason) },
    dialer: { call },
    log: { error: assert.fail },
    yieldIfDue: () => undefined,
    now: Date.now,
  })
  t.after(() => aggregator.close())
  async function write(...operations) {
    await range.write(operations)
    for (let tick = 0; tick < 5; tick++) await setImmediate()
  }
  await write(putService('slow'), putApiService('slow'))
  assert.ok(server.calls > 1)
  return { aggregator, server, reasons, write }
}

test('Aggregator keeps a recovered APIService available when an earlier check times out', async (t) => {
  const { aggregator, server, reasons, write } = await start(t)
  server.isHealthy = true
  await write(putService('slow'))
  server.timeout.reject(new Error('context deadline exceeded'))
  await aggregator.idle()
  assert.deepEqual(reasons, { 'v1.slow': 'Passed' })
})

test('Aggregator checks other APIServices while the Service of a hanging one keeps changing', async (t) => {
  const { reasons, write } = await start(t)
  for (let change = 0; change < 10; change++) await write(putService('slow'))
  await write(putService('other'), putApiService('other'))
  assert.deepEqual(reasons, { 'v1.other': 'Passed' })
})
