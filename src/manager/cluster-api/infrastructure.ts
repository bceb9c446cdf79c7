/** Reconciles TenantryClusters. There is nothing to provision, so they are reported as ready at once. */
import type { Client } from '../../client/contract.ts'
import { equalJson } from '../../machinery/equality.ts'
import { updateConditions, type ConditionUpdate } from './conditions.ts'
import { getOwnerClusterName, isPaused, kinds, type Cluster, type Infrastructure } from './contract.ts'

export async function reconcileInfrastructure(
  client: Client,
  object: Infrastructure,
  cluster: Cluster | undefined,
  now: number,
): Promise<void> {
  const { metadata, status: before } = object
  if (metadata.deletionTimestamp !== undefined || getOwnerClusterName(object) === undefined || cluster === undefined)
    return
  const updates: readonly ConditionUpdate[] = isPaused(cluster, object)
    ? [['Paused', true, 'Paused']]
    : [
        ['Ready', true, 'Ready'],
        ['Paused', false, 'NotPaused'],
      ]
  const conditions = updateConditions(before?.conditions, updates, { now, generation: metadata.generation ?? 1 })
  const status = { ...before, ...(updates.length > 1 && { initialization: { provisioned: true } }), conditions }
  if (equalJson(status, before)) return
  const body = { metadata: { uid: metadata.uid }, status }
  await client.patch(
    kinds.infrastructures,
    metadata.name!,
    { type: 'merge', body },
    { namespace: metadata.namespace!, subresource: 'status' },
  )
}
