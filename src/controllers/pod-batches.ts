/** Creates and deletes the pods of a workload in batches. */
import { isTerminating } from '../client/errors.ts'
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import type { KubeObject } from '../machinery/object.ts'
import { isReason } from '../machinery/status.ts'
import type { BatchResult } from './batches.ts'
import { forEachLimited, slowStart } from './batches.ts'
import type { Expectations } from './expectations.ts'
import type { Pod } from './objects.ts'
import { messageOf } from './errors.ts'
import type { EventRecorder } from './recorder.ts'

export interface PodOwner {
  readonly client: Pick<Client, 'create' | 'delete'>
  readonly recorder: EventRecorder
  readonly expectations: Expectations
  /** The owner of the pods. Events refer to it, and the pods are in its namespace. */
  readonly owner: KubeObject
  /** The owner's key in the expectations. */
  readonly key: string
}

/**
 * Creates `count` pods with slow start (see `slowStart`). Expectations for all are set before the first create, and
 * those of failed or skipped creates are removed at the end. Never throws: the result contains the first failure.
 * @param next returns the next pod to create
 */
export async function createPods(
  { client, recorder, expectations, owner, key }: PodOwner,
  count: number,
  next: () => Pod,
): Promise<BatchResult> {
  const namespace = owner.metadata.namespace!
  expectations.expectCreations(key, count)
  const result = await slowStart(count, async () => {
    const pod = next()
    let created: Pod
    try {
      created = await client.create<Pod>(resources.pods, pod, { namespace })
    } catch (problem) {
      expectations.creationObserved(key)
      if (isTerminating(problem)) return
      recorder.event(owner, 'Warning', 'FailedCreate', `Error creating: ${messageOf(problem)}`)
      throw problem
    }
    recorder.event(owner, 'Normal', 'SuccessfulCreate', `Created pod: ${created.metadata.name!}`)
  })
  for (let i = result.done + result.failed; i < count; i++) expectations.creationObserved(key)
  return result
}

/**
 * Deletes pods whose deletion is already expected, and removes the expectation of each failed delete.
 * @throws the first failure
 */
export async function deletePods(
  { client, recorder, expectations, owner, key }: PodOwner,
  pods: readonly Pod[],
): Promise<void> {
  const namespace = owner.metadata.namespace!
  await forEachLimited(pods, async (pod) => {
    const { name = '', uid = '' } = pod.metadata
    try {
      await client.delete(resources.pods, name, { namespace, preconditions: { uid } })
    } catch (problem) {
      expectations.deletionObserved(key, uid)
      if (isReason(problem, 'NotFound') || isReason(problem, 'Conflict')) return
      recorder.event(owner, 'Warning', 'FailedDelete', `Error deleting: ${messageOf(problem)}`)
      throw problem
    }
    recorder.event(owner, 'Normal', 'SuccessfulDelete', `Deleted pod: ${name}`)
  })
}
