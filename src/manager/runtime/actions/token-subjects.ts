/**
 * Warns about an entry of `spec.kubeconfigSecrets` that names a missing ClusterRole or ServiceAccount. The warning is an event
 * and no condition, because the tenant may create the object at any time, and a watch would keep the cluster in memory.
 */
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import type { TokenGrant } from '../../../cluster/authentication/kubeconfig-tokens.ts'
import type { Client } from '../../../client/contract.ts'
import { isImporting } from '../../api/import.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { ControlPlane } from '../../engines/engine.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'

/** Checks each version of the entries once, when the control plane runs anyway. No reconciliation waits for the result. */
export function checkTokenSubjects(
  context: ReconcileContext,
  { object, runtime }: Reconciliation,
  { access: { tokenGrants = [] } }: ResolvedSettings,
  plane: ControlPlane,
  initConditions: readonly ConditionUpdate[],
): void {
  const fingerprint = tokenGrants.length === 0 ? undefined : JSON.stringify(tokenGrants)
  // `spec.init` or an import may still create the objects.
  const isFilling = isImporting(object) || initConditions.some(([, value]) => value !== 'True')
  const isDue = fingerprint !== runtime.checkedGrants && !isFilling
  runtime.reconcilesOnUse = isDue && fingerprint !== undefined && plane.isDormant === true
  if (!isDue || runtime.reconcilesOnUse) return
  runtime.checkedGrants = fingerprint
  for (const grant of tokenGrants)
    void listProblems(plane.client, grant).then(
      (problems) => {
        for (const problem of problems) {
          const message = `spec.kubeconfigSecrets: Secret ${grant.secret}: ${problem}; correct the field, or create the object`
          context.event(object, 'Warning', 'KubeconfigSubjectMissing', message)
        }
      },
      (error: unknown) => {
        runtime.checkedGrants = undefined
        context.log.warn('cannot check spec.kubeconfigSecrets', { cluster: runtime.key, error: String(error) })
      },
    )
}

async function listProblems(client: Client, { clusterRole, serviceAccount }: TokenGrant): Promise<string[]> {
  const problems: string[] = []
  if (clusterRole !== undefined && !(await ignoreNotFound(client.get(resources.clusterroles, clusterRole))))
    problems.push(`clusterRole: the virtual cluster has no ClusterRole "${clusterRole}", so the token lacks that role`)
  if (serviceAccount === undefined) return problems
  const { namespace, name } = serviceAccount
  // A controller creates the account `default`, so it may be late in a new cluster.
  const found =
    name === 'default'
      ? client.get(resources.namespaces, namespace)
      : client.get(resources.serviceaccounts, name, { namespace })
  if ((await ignoreNotFound(found)) === undefined)
    problems.push(
      `serviceAccount: the virtual cluster has no ServiceAccount ${namespace}/${name}, and the token has only the roles that are bound to this name`,
    )
  return problems
}
