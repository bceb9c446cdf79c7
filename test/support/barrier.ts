/** Waits for the syncer in another process, for tests that assert that nothing else has happened. */
import { randomUUID } from 'node:crypto'
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import { eventually } from './eventually.ts'

/** Resolves when the syncer has reconciled every running pod of a tenant: each gets a label, which must reach the host. */
export async function syncPods(tenant: Client, host: Client): Promise<void> {
  const mark = randomUUID()
  const { items } = await tenant.list(resources.pods, { fieldSelector: 'status.phase=Running' })
  if (items.length === 0) throw new Error('the tenant has no running pod to wait for')
  for (const { metadata } of items) {
    const body = { metadata: { labels: { barrier: mark } } }
    await tenant.patch(resources.pods, metadata.name!, { type: 'merge', body }, { namespace: metadata.namespace! })
  }
  await eventually('every pod is synced', async () => {
    const synced = (await host.list(resources.pods)).items
    return synced.filter(({ metadata }) => Object.values(metadata.labels ?? {}).includes(mark)).length >= items.length
  })
}
