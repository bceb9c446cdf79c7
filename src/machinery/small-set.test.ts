import assert from 'node:assert/strict'
import { test } from 'node:test'
import { listMembers, hasMember, withMember, withoutMember, type SmallSet } from './small-set.ts'

test('a small set behaves like a Set', () => {
  const [a, b, c] = [{ a: 1 }, { b: 2 }, { c: 3 }] as object[] as [object, object, object]
  let few: SmallSet<object> = undefined
  assert.deepEqual(listMembers(few), [])
  for (const one of [a, a, b, b]) few = withMember(few, one)
  assert.deepEqual(listMembers(few), [a, b])
  assert.deepEqual(
    [a, b, c].map((one) => hasMember(few, one)),
    [true, true, false],
  )
  const before = listMembers(few)
  few = withoutMember(few, c)
  few = withoutMember(few, a)
  assert.deepEqual(listMembers(few), [b])
  assert.equal(hasMember(few, a), false)
  few = withoutMember(few, b)
  assert.equal(few, undefined)
  assert.deepEqual(before, [a, b])
})
