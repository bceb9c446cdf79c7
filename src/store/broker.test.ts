import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { UnknownOutcomeError, type Backend } from './backend.ts'
import { KeyspaceBroker } from './broker.ts'
import type { Range } from './contract.ts'
import { durableStore } from './durable.ts'
import { sqliteBackend } from './sqlite.ts'

const put = (range: Range, key: string, text = key) =>
  range.write([{ type: 'put', key: `core/a//${key}`, encode: () => ({ bytes: Buffer.from(text) }) }])
const read = (range: Range) => range.list('').entries.map(({ bytes }) => String(bytes))

async function createBroker(wrap = (commit: Backend['commit']) => commit) {
  const cleanup = new AsyncDisposableStack()
  const { path } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'tenantry-broker-')))
  const backend = cleanup.adopt(await sqliteBackend({ file: join(path, 'store') }), (one) => one.close())
  const broker = new KeyspaceBroker({ ...backend, commit: wrap(backend.commit) })
  const fenced: string[] = []
  const connect = (name: string) =>
    durableStore(
      broker.connect(() => fenced.push(name)),
      { onError: () => {} },
    )
  return Object.assign(cleanup, { connect, fenced })
}

test('KeyspaceBroker rejects the writes of an earlier holder, and keeps its other keyspaces', async () => {
  await using broker = await createBroker()
  const old = broker.connect('old')
  const [moved, kept] = await Promise.all([old.open('moved'), old.open('kept')])
  await put(moved, 'a')
  await put(await broker.connect('new').open('moved'), 'b')
  const [late, other] = await Promise.allSettled([put(moved, 'b', 'stale'), put(kept, 'c')])
  assert.deepEqual([late.reason?.code, other.status, broker.fenced], ['fenced', 'fulfilled', ['old']])
  const reader = broker.connect('reader')
  assert.deepEqual([read(await reader.open('moved')), read(await reader.open('kept'))], [['a', 'b'], ['c']])
})

test('KeyspaceBroker joins the commits that wait, and an open sees the rows before it', async () => {
  let [commits, gate] = [0, Promise.resolve()]
  await using broker = await createBroker((commit) => (one) => (commits++, gate.then(() => commit(one))))
  const ranges = await Promise.all(['a', 'b', 'c', 'd'].map((id) => broker.connect(id).open(id)))
  const opened = Promise.withResolvers<void>()
  ;[commits, gate] = [0, opened.promise]
  const writes = Promise.all(ranges.map((range) => put(range, range.identity.id)))
  await new Promise((resolve) => setTimeout(resolve, 20))
  const taken = broker.connect('next').open('d')
  await new Promise((resolve) => setTimeout(resolve, 20))
  opened.resolve()
  await writes
  assert.deepEqual([read(await taken), (await taken).revision, commits], [['d'], 2, 3])
})

test('KeyspaceBroker passes the late outcome of a commit on', async () => {
  let isOverdue = false
  await using broker = await createBroker(
    (commit) => (one) => (isOverdue ? Promise.reject(new UnknownOutcomeError('overdue', commit(one))) : commit(one)),
  )
  const range = await broker.connect('a').open('a')
  const seen = new Promise((resolve) => range.watch('', range.revision, resolve))
  isOverdue = true
  await assert.rejects(put(range, 'a'), { code: 'unknown' })
  await seen
  assert.deepEqual(read(range), ['a'])
})
