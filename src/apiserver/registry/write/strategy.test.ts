import assert from 'node:assert/strict'
import { test } from 'node:test'
import { dedupeOwners } from './strategy.ts'

test('dedupeOwners removes only identical references, with work that is linear in their number', () => {
  let reads = 0
  const build = (uid, more = {}) => ({
    get uid() {
      reads++
      return uid
    },
    ...more,
  })
  const distinct = [...Array.from({ length: 500 }, (_, i) => build(`u${i}`)), build('u0', { controller: true })]
  const [call, metadata] = [{ warnings: [] }, { ownerReferences: [...distinct, build('u7')] }]
  dedupeOwners(call, { metadata })
  assert.ok(reads < 5 * distinct.length, `${reads} reads`)
  assert.deepEqual(metadata.ownerReferences, distinct)
  assert.match(call.warnings.join(), /duplicate entries.*u7/)
})
