import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listEvents } from './events.ts'

const endpoint = 'https://10.0.0.1:20001'

for (const [change, after, reasons] of [
  ['another port', { endpoint: 'https://10.0.0.1:20002' }, ['PortChanged']],
  ['another port of another replica', { endpoint: 'https://10.0.0.2:20002' }, ['PortChanged']],
  ['the same port of another replica', { endpoint: 'https://10.0.0.2:20001' }, []],
  ['a new host name', { endpoint: 'https://red.example' }, []],
  ['a new load balancer', { endpoint: 'https://192.0.2.1', localEndpoint: endpoint }, []],
] as const)
  test(`listEvents yields ${reasons[0] ?? 'no event'} for ${change}`, () => {
    const events = listEvents({ phase: 'Running', endpoint }, { phase: 'Running', ...after }, { now: 0 })
    assert.deepEqual(
      Array.from(events, ([, reason]) => reason),
      reasons,
    )
  })
