/** Gives a recreated VirtualCluster the Secrets of its `spec.init` back, whose owner was removed to rescue them. */
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { apiVersionOf } from '../../machinery/object.ts'
import { isInitSecretOf, listInitSecretNames } from '../api/init-secret.ts'
import type { ReconcileContext, Subject } from '../runtime/context.ts'

/**
 * An owner's deletion deletes the Secret, so only the successor of a stored state adopts, and only what `tenantry create`
 * makes for its name. It does so only once, because a later rescue removes the owner again. Never rejects.
 */
export async function adoptInitSecrets(
  { host, log }: ReconcileContext,
  { object, state, runtime }: Subject,
): Promise<void> {
  const { name = '', namespace = '', uid = '' } = object.metadata
  if (state.state !== 'kept' || state.id === uid || (object.status?.observedGeneration ?? 0) > 0) return
  const { virtualclusters, secrets } = resources
  const ownerReferences = [{ apiVersion: apiVersionOf(virtualclusters), kind: virtualclusters.kind, name, uid }]
  for (const secretName of listInitSecretNames(object.spec.init).filter((one) => isInitSecretOf(name, one)))
    try {
      const secret = await ignoreNotFound(host.get(secrets, secretName, { namespace }))
      if (secret?.['immutable'] !== true || (secret.metadata.ownerReferences ?? []).length > 0) continue
      const body = { metadata: { resourceVersion: secret.metadata.resourceVersion, ownerReferences } }
      await host.patch(secrets, secretName, { type: 'merge', body }, { namespace })
    } catch (error) {
      log.warn(
        `virtual cluster ${runtime.key} cannot adopt the Secret ${secretName}; delete it with the virtual cluster`,
        {
          error: String(error),
        },
      )
    }
}
