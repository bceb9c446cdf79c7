/** Evicts a pod and records the reason in its DisruptionTarget condition. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import type { Pod } from '../objects.ts'
import { timestamp } from '../../machinery/codec/times.ts'

/** The content of the `DisruptionTarget` condition. */
export interface Disruption {
  readonly reason: string
  readonly message: string
}

/**
 * Sets the condition on a pod and deletes the pod gracefully.
 * @param now milliseconds since the epoch
 * @returns whether this call deleted the pod; `false` if it was already terminating or deleted
 */
export async function evict(client: Client, pod: Pod, { reason, message }: Disruption, now: number): Promise<boolean> {
  if (pod.metadata.deletionTimestamp !== undefined) return false
  const { name, namespace, uid, generation } = pod.metadata
  const condition = {
    type: 'DisruptionTarget',
    status: 'True',
    reason,
    message,
    lastTransitionTime: timestamp(now),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
  }
  const body = { metadata: { uid: uid! }, status: { conditions: [condition] } }
  try {
    const where = { namespace: namespace!, subresource: 'status' }
    await client.patch(resources.pods, name!, { type: 'strategic', body }, where)
    await client.delete(resources.pods, name!, { namespace: namespace!, preconditions: { uid: uid! } })
    return true
  } catch (error) {
    // The pod was deleted or replaced by another of the same name: a uid never changes.
    if (isReason(error, 'NotFound') || isReason(error, 'Conflict')) return false
    throw error
  }
}
