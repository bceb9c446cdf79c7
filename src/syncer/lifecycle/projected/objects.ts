/** Creates the host Secrets and ConfigMaps that fill projected volumes, within the tenant's quota. */
import { resources } from '../../../client/resources.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import { identityOf } from '../../identity.ts'
import type { Session } from '../../tenant/session.ts'
import { BlockedError } from '../../work/blocker.ts'
import type { HookContext } from '../hooks.ts'

export type ProjectedContext = Pick<HookContext, 'host' | 'quota'>
type Kind = 'Secret' | 'ConfigMap'

const RESOURCES = { Secret: resources.secrets, ConfigMap: resources.configmaps } as const

/** @param isCounted false for an object that counts with its pod @throws BlockedError while the quota has no room */
export async function createProjectedObject(
  { host, quota }: ProjectedContext,
  session: Session,
  desired: KubeObject,
  isCounted = true,
): Promise<void> {
  const kind = desired.kind as Kind
  const { namespace, name } = identityOf(desired)!
  const target = { session, kind, object: { metadata: { namespace, name } } }
  const blocker = isCounted ? quota.reserve(target, desired) : undefined
  if (blocker !== undefined) {
    // The quota requeues only tenant objects, so this work is retried with a backoff instead.
    quota.beginSync(session, kind, namespace, name)
    throw new BlockedError(blocker, undefined)
  }
  try {
    await host.create(RESOURCES[kind], desired)
  } catch (error) {
    // If the write has taken effect all the same, the object counts once the cache shows it.
    quota.release(session, kind, namespace, name)
    if (!isReason(error, 'AlreadyExists')) throw error
  }
}
