import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster } from '../../index.ts'
import { candidatePorts } from './ports.ts'

test("candidatePorts yields the cluster's previous port first", () => {
  assert.deepEqual([...candidatePorts(40_123, () => 0.5)].slice(0, 2), [40_123, 25_000])
  assert.equal([...candidatePorts(0, () => 0)][0], 20_000)
})

test('candidatePorts yields no ephemeral port', async () => {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const port = Number(new URL(cluster.url).port)
  assert.ok(port >= 20_000 && port < 30_000, cluster.url)
})
