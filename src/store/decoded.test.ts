import assert from 'node:assert/strict'
import { test } from 'node:test'
import { BaseLayer, RenderCache } from './base.ts'
import type { Entry } from './contract.ts'
import {
  dropDecoded,
  countHeldEntries,
  findEncoding,
  keepDecoded,
  keepEncoding,
  limitDecoded,
  shrinkDecoded,
} from './decoded.ts'

limitDecoded(24 << 20)

const entry = (key: string, megabytes: number): Entry => ({
  key,
  bytes: Buffer.alloc(megabytes << 20),
  revision: 1,
  created: 1,
  object: {},
})

test('the decoded cache evicts the oldest entries first, and frees replaced entries', () => {
  const entries = ['a', 'b', 'c', 'd'].map((key) => entry(key, 6))
  for (const one of entries) keepDecoded(one)
  const decoded = () => entries.filter(({ object }) => object !== undefined).map(({ key }) => key)
  assert.deepEqual(decoded(), ['a', 'b', 'c', 'd'])
  dropDecoded(entries[2]!)
  const more = entry('e', 6)
  entries.push(more)
  keepDecoded(more)
  keepDecoded(more)
  assert.deepEqual(decoded(), ['a', 'b', 'd', 'e'])
  entries.push(entry('f', 12))
  keepDecoded(entries[5]!)
  assert.deepEqual(decoded(), ['d', 'e', 'f'])
  dropDecoded(entry('unknown', 6))
  entries.push(entry('g', 24))
  keepDecoded(entries[6]!)
  assert.deepEqual(decoded(), ['g'])
})

test('the decoded cache keeps only the newest entries when idle', () => {
  const entries = ['a', 'b', 'c', 'd'].map((key) => entry(key, 2))
  for (const one of entries) keepDecoded(one)
  assert.ok(shrinkDecoded() >= 4 << 20)
  assert.deepEqual(
    entries.map(({ object }) => object !== undefined),
    [false, false, true, true],
  )
  assert.equal(shrinkDecoded(), 0)
})

test('the decoded cache does not retain replaced entries, however many there are', () => {
  let before: Entry | undefined
  for (let i = 0; i < 100_000; i++) {
    const now: Entry = { key: 'lease', bytes: Buffer.from('x'), revision: i, created: 1, object: {} }
    keepDecoded(now)
    if (before !== undefined) dropDecoded(before)
    before = now
  }
  assert.ok(countHeldEntries() <= 2048, `${countHeldEntries()} entries`)
})

test('the decoded cache releases large replaced entries sooner', () => {
  let before: Entry | undefined
  for (let i = 0; i < 200; i++) {
    const now = entry('large', 1)
    keepDecoded(now)
    if (before !== undefined) dropDecoded(before)
    before = now
  }
  shrinkDecoded()
  const held = countHeldEntries()
  assert.ok(held <= 4, `${held} entries`)
  for (let i = 0; i < 200; i++) {
    const now = entry('large', 1)
    keepDecoded(now)
    dropDecoded(before!)
    before = now
  }
  assert.ok(countHeldEntries() <= held + 10, `${countHeldEntries()} entries`)
})

test('an encoding counts towards the limit of the decoded cache, and is evicted even if a reader holds its object', () => {
  const [old, recent] = [entry('old', 11), entry('recent', 11)]
  const { object } = old
  const encoding = Buffer.alloc(6 << 20)
  keepDecoded(old)
  keepDecoded(recent)
  keepEncoding(old, encoding)
  // Only lengths are compared, because a failed comparison would print megabytes.
  assert.equal(findEncoding(old)?.length, encoding.length)
  keepEncoding(recent, encoding)
  assert.equal(old.object, undefined)
  assert.equal(findEncoding({ ...old, object })?.length, undefined)
  assert.equal(findEncoding(recent)?.length, encoding.length)
})

test('the decoded cache drops a base entry that leaves the render cache', () => {
  const cache = new RenderCache(1)
  const base = ['a', 'b'].map((name) => ({ key: `core/pods//${name}`, render: () => entry(name, 0) }))
  const [one, two] = ['one', 'two'].map((id) => new BaseLayer(base, { id, seed: '', createdAt: 0 }, cache))
  const decode = (rendered: Entry) => (keepDecoded(rendered), rendered)
  const entries = [decode(one.render(0)), decode(one.render(1)), decode(two.render(0))]
  assert.deepEqual(
    entries.map(({ object }) => object),
    [undefined, undefined, {}],
  )
})
