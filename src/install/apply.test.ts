import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster, resources } from '../index.ts'
import { applyAll, findExisting } from './apply.ts'

test('applyAll reports an object as unchanged if only controllers have written to it', async () => {
  await using cluster = await createCluster({ nodes: 0, controllers: 'none' })
  const { client } = cluster
  const at = { namespace: 'default' }
  const budget = (minAvailable: number) => ({
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'one', ...at, annotations: { 'tenantry.dev/installation': at.namespace } },
    spec: { minAvailable, selector: { matchLabels: { app: 'one' } } },
  })
  const reported: string[] = []
  for (const [i, object] of [budget(1), budget(1), budget(2)].entries()) {
    const there = await findExisting(client, [object], at.namespace)
    if (i > 0) {
      const status = { currentHealthy: i, desiredHealthy: 1, disruptionsAllowed: 0, expectedPods: 1 }
      await client.patch(
        resources.poddisruptionbudgets,
        'one',
        { type: 'merge', body: { status } },
        { ...at, subresource: 'status' },
      )
    }
    await applyAll(client, [object], there, { onDone: (_, what) => reported.push(what) })
  }
  assert.deepEqual(reported, ['created', 'unchanged', 'changed'])
})
