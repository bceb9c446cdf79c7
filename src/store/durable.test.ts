import assert from 'node:assert/strict'
import { test } from 'node:test'
import { put } from './contract.suite.ts'
import { durableStore } from './durable.ts'
import { MemoryBackend } from './memory-backend.ts'

test('durableStore lets the event loop poll between the commits of a long queue', async (t) => {
  const store = durableStore(new MemoryBackend())
  t.after(() => store.close())
  const range = await store.open('a')
  let elapsedMs = 0
  t.mock.method(performance, 'now', () => elapsedMs)
  const publishedAtPoll = Promise.withResolvers<number>()
  range.watch('', range.revision, () => {
    if (elapsedMs++ === 0) setImmediate(() => publishedAtPoll.resolve(range.list('').entries.length))
  })
  await Promise.all(Array.from({ length: 6000 }, (_, i) => range.write([put(`g/r/${i}`, 'x')])))
  assert.ok((await publishedAtPoll.promise) <= 2048, `one tick published ${await publishedAtPoll.promise} writes`)
})

test('durableStore lets the event loop poll between the callers whose keyspaces one commit opens', async (t) => {
  const store = durableStore(new MemoryBackend())
  t.after(() => store.close())
  let opened = 0
  t.mock.method(performance, 'now', () => opened)
  const openedAtPoll = Promise.withResolvers<number>()
  const open = async (id) => {
    await store.open(id)
    if (opened++ === 0) setImmediate(() => openedAtPoll.resolve(opened))
  }
  await Promise.all(Array.from({ length: 64 }, (_, i) => open(`k-${i}`)))
  assert.ok((await openedAtPoll.promise) <= 10, `one tick opened ${await openedAtPoll.promise} keyspaces`)
})
