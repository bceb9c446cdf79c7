import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getShard, planMoves, SHARD_COUNT } from './shards.ts'

const free = Array.from({ length: SHARD_COUNT }, (): string | null => null)

function apply(holders: readonly (string | null)[], available: string[], fixed: string[] = []) {
  const moves = planMoves({ holders, available, isMovable: (holder) => !fixed.includes(holder) })
  const next = [...holders]
  for (const { shard, from, to } of moves) {
    assert.equal(next[shard], from)
    next[shard] = to
  }
  return { next, moves, shares: available.map((id) => next.filter((holder) => holder === id).length) }
}

test('getShard is the same in every release', () => {
  assert.deepEqual(['tenantry/a', 'tenantry/b', 'team/prod'].map(getShard), [60, 23, 49])
})

test('planMoves gives a new replica its share with the fewest moves, and then has nothing to do', () => {
  let holders = free
  for (let count = 1; count <= SHARD_COUNT + 2; count++) {
    const available = Array.from({ length: count }, (_, i) => `r${i}`)
    const { next, moves, shares } = apply(holders, available)
    assert.ok(Math.max(...shares) - Math.min(...shares) <= 1)
    assert.equal(moves.length, Math.floor(SHARD_COUNT / count))
    assert.deepEqual(apply(next, available.toReversed()).moves, [])
    holders = next
  }
})

test('planMoves moves the shards of a replica that is gone, but not of one that is only unresponsive', () => {
  const { next } = apply(free, ['a', 'b', 'c'])
  const { moves, shares } = apply(next, ['b', 'c'])
  assert.deepEqual([new Set(moves.map(({ from }) => from)), shares], [new Set(['a']), [32, 32]])
  assert.deepEqual(apply(next, ['b', 'c'], ['a']).moves, [])
  assert.deepEqual(apply(next, []).moves, [])
})
