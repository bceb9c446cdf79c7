/** Tests of the memory that requests and responses retain. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { decodeEnvelope, decodeMessage } from '../../machinery/codec/protobuf.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { shrinkDecoded } from '../../store/decoded.ts'
import { FairShare } from '../fairshare/fairshare.ts'
import { deriveEntry } from '../registry/versions/derived-entry.ts'
import { testServer } from './fixture.ts'
import { LargeBodies } from './large-bodies.ts'
import { SlowClients } from './slow-clients.ts'

const MIB = 1 << 20

test('LargeBodies works on a few bodies at a time, and on one of each cluster at once', async () => {
  const pressure = { isHigh: false, allocated: () => undefined }
  const bodies = new LargeBodies(pressure)
  const active: (() => void)[] = []
  for (let i = 0; i < 20; i++) void bodies.admit('busy', 2 * MIB).then((release) => active.push(release))
  await nextTurn()
  assert.equal(active.length, 4)
  pressure.isHigh = true
  await assert.rejects(bodies.admit('busy', MIB), { code: 429 })
  const releaseOther = await bodies.admit('other', 3 * MIB)
  releaseOther()
  for (let i = 0; i < 20; i++) {
    active[i]!()
    await nextTurn()
  }
  assert.equal(active.length, 20)
})

test('SlowClients aborts what a cluster holds beyond its share, and what has been behind for long', () => {
  let time = 0
  const clients = new SlowClients(() => time)
  const aborted: string[] = []
  const add = (cluster: string, name: string, blocked = true) =>
    clients.add({ cluster, countBytes: () => 6 * MIB, isBlocked: () => blocked, abort: () => void aborted.push(name) })
  for (const name of ['a1', 'a2', 'a3', 'a4']) add('a', name)
  add('a', 'reading', false)
  const caughtUp = add('b', 'b1')
  clients.shed()
  assert.deepEqual(aborted.splice(0), ['a3', 'a4'])
  caughtUp()
  time += 11_000
  clients.shed()
  assert.deepEqual(aborted, ['a1', 'a2'])
})

test('a protobuf list that is too large to be held arrives complete', async () => {
  const { send } = await testServer()
  const path = '/api/v1/namespaces/default/configmaps'
  for (let i = 0; i < 9; i++) {
    // The last one has so many members that the helper thread encodes it.
    const data =
      i < 8
        ? { text: String(i).repeat(700_000) }
        : Object.fromEntries(Array.from({ length: 5000 }, (_, key) => [`k${key}`, 'v']))
    assert.equal(
      (await send('POST', path, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `m${i}` }, data })).status,
      201,
    )
  }
  const { body } = await send('GET', path, undefined, { accept: 'application/vnd.kubernetes.protobuf' })
  const list = decodeMessage(decodeEnvelope(body).raw, typeTable.kind('', 'v1', 'ConfigMapList')!)
  assert.deepEqual(list['items'], (await send('GET', path)).json.items)
})

test('deriveEntry keeps a bounded amount of content and computes the rest again', () => {
  const source = { key: 'example.com/widgets//a', bytes: Buffer.alloc(0), revision: 2, created: 2 }
  let computed = 0
  const compute = () => (computed++, { metadata: {}, spec: 'x'.repeat(MIB) })
  const views = Array.from({ length: 12 }, () => deriveEntry(source, compute))
  for (const view of views) assert.ok(view.bytes.length > MIB && view.object !== undefined)
  assert.equal(computed, 12)
  assert.deepEqual(JSON.parse(views[0]!.bytes.toString()), views[11]!.object)
  assert.equal(computed, 13)
})

test('deriveEntry gives up all but its newest content when the process is idle or short of memory', () => {
  const source = { key: 'example.com/widgets//a', bytes: Buffer.alloc(0), revision: 2, created: 2 }
  shrinkDecoded(0)
  const views = Array.from({ length: 8 }, () =>
    deriveEntry(source, () => ({ metadata: {}, spec: 'x'.repeat(MIB / 2) })),
  )
  const objects = views.map((view) => view.object)
  assert.ok(shrinkDecoded() > 3 * MIB)
  assert.deepEqual(
    views.map((view, i) => view.object === objects[i]),
    [...Array(7).fill(false), true],
  )
  assert.deepEqual(views[0].object, objects[0])
})

test('a write to a subresource reports the first 1,000 of its validation errors', async () => {
  const { send } = await testServer()
  const path = '/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations'
  const spec = { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } }
  const { json: created } = await send('POST', path, { metadata: { name: 'a' }, spec })
  const { json } = await send('PUT', `${path}/a/status`, { ...created, status: { conditions: Array(5000).fill({}) } })
  assert.equal(json.details.causes.length, 1000)
  assert.equal(json.details.causes[0].field, 'status.conditions[0].type')
})

const listParts = (separator: string): string => Array.from({ length: 8000 }, (_, i) => `k${i}`).join(separator)

for (const [what, query, headers] of [
  ['the terms of a watch', `watch=1&labelSelector=${listParts(',')}`],
  ['the escaped terms of a watch', `watch=1&labelSelector=${listParts('%2C')}`],
  ['the parameters of a watch', `watch=1&${listParts('&')}`],
  ['the groups of a watch', 'watch=1', { 'impersonate-user': 'a', 'impersonate-group': listParts(', ') }],
  ['the terms of a list', `labelSelector=${listParts(',')}`],
] as const)
  test(`${what} count in the memory for open requests at their parsed size`, async () => {
    const shares = new FairShare({ clientPoolBytes: () => MIB })
    const { send } = await testServer({ fairShare: { shares, cluster: 'a' } })
    const path = '/api/v1/namespaces/default/configmaps'
    assert.equal((await send('GET', `${path}?timeoutSeconds=1&${query}`, undefined, headers)).status, 429)
    assert.equal((await send('GET', `${path}?labelSelector=a,b`)).status, 200)
  })
