/**
 * Renews the tokens of `spec.kubeconfigSecrets` for a cluster that is paused or blocked, so that its clients have a valid one when
 * it serves again. It needs no valid spec, and starts nothing.
 */
import { parseKubeconfig } from '../../../client/kubeconfig.ts'
import { messageOf } from '../../../controllers/errors.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { findCondition, reportProblem } from './kubeconfig-secrets.ts'

/** Never rejects. The next check of `KubeconfigExports` retries a failure. */
export async function renewExportedTokens(
  context: ReconcileContext,
  current: Reconciliation,
): Promise<ConditionUpdate | undefined> {
  const { object, owner } = current
  const { reason } = findCondition(object) ?? {}
  if (reason === undefined) return undefined
  try {
    await context.kubeconfigs.renew(owner, () => readAdminKey(context, current))
    return reason === 'NotRenewed' ? ['KubeconfigsWritten', 'True', 'Written', 'the tokens are renewed'] : undefined
  } catch (error) {
    const message = `spec.kubeconfigSecrets: a token is not renewed: ${messageOf(error)}. The manager retries every hour, and writes new tokens when the virtual cluster runs`
    return reportProblem(context, object, 'NotRenewed', message)
  }
}

async function readAdminKey({ storage, now }: ReconcileContext, { owner, runtime }: Reconciliation): Promise<string> {
  const source = runtime.running?.plane ?? runtime.standby
  if (source !== undefined) return parseKubeconfig(source.kubeconfig).clientKey!
  // Reading would create the keyspace of a lost state.
  const identity = runtime.hasCurrentData
    ? await storage.readIdentity(runtime.id, { name: owner.name, addresses: [], now: now() })
    : undefined
  if (identity === undefined) throw new Error('the keys of the virtual cluster are missing; see the condition Ready')
  return identity.admin.key
}
