/** Assigns virtual clusters to shards, and shards to replicas. Pure. */
import { hash } from 'node:crypto'

/** The number is part of the stored format: replicas of different releases must agree on it. */
export const SHARD_COUNT = 64

/** @param cluster the `namespace/name` of a VirtualCluster, which is known before its state is */
export function getShard(cluster: string): number {
  return hash('sha256', cluster, 'buffer')[0]! % SHARD_COUNT
}

export interface Move {
  readonly shard: number
  /** The holder that the table names, which may be a replica that no longer exists. */
  readonly from: string | null
  readonly to: string
}

export interface Assignment {
  /** The holder of each shard. */
  readonly holders: readonly (string | null)[]
  /** The replicas that accept shards. */
  readonly available: readonly string[]
  /** Whether the shards of a holder that is not available can be moved: it is leaving, or it is gone. */
  isMovable(holder: string): boolean
}

/**
 * Returns the fewest moves after which the available replicas differ by at most one shard. All replicas compute the same
 * plan from the same table, and each carries out its own part, so they need no leader.
 */
export function planMoves({ holders, available, isMovable }: Assignment): Move[] {
  if (available.length === 0) return []
  const held = new Map(available.map((id) => [id, [] as number[]]))
  const movable: number[] = []
  for (const [shard, holder] of holders.entries()) {
    if (holder !== null && held.has(holder)) held.get(holder)!.push(shard)
    else if (holder === null || isMovable(holder)) movable.push(shard)
  }
  const total = held.values().reduce((sum, shards) => sum + shards.length, movable.length)
  const fullestFirst = [...held].sort(([a, ofA], [b, ofB]) => ofB.length - ofA.length || (a < b ? -1 : 1))
  const vacancies: (readonly [position: number, id: string])[] = []
  for (const [rank, [id, shards]] of fullestFirst.entries()) {
    const share = Math.floor(total / held.size) + (rank < total % held.size ? 1 : 0)
    movable.push(...shards.slice(share))
    for (let position = shards.length; position < share; position++) vacancies.push([position, id])
  }
  // The emptiest replica gets the next shard, so that a partly executed plan is balanced too.
  vacancies.sort(([a], [b]) => a - b)
  return movable.map((shard, i) => ({ shard, from: holders[shard]!, to: vacancies[i]![1] }))
}
