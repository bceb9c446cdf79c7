/** Writes `spec.kubeconfigSecrets`. A Secret that cannot be written is reported, and the cluster still runs. */
import { StatusError } from '../../../machinery/status.ts'
import type { Owner } from '../../../syncer/host/control-plane-services.ts'
import { describeImportHold, isImporting } from '../../api/import.ts'
import type { ConditionUpdate, Reason } from '../../api/reasons.ts'
import type { VirtualCluster } from '../../api/virtual-cluster.ts'
import type { ControlPlane } from '../../engines/engine.ts'
import type { ActionResult } from '../../lifecycle/status.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import {
  buildSecret,
  findImitatedNamespace,
  isNamespaceAllowed,
  resolveKubeconfigSecrets,
  type ExportedSecret,
} from '../kubeconfigs/formats.ts'
import type { Publication } from './expose.ts'
import { resolveRules } from '../settings/resolve.ts'

type Problem = readonly [reason: Reason<'KubeconfigsWritten'>, cause: string]

/** Nothing watches a foreign Secret or a missing namespace. */
const RETRY_MS = 15_000
const NOTHING: ActionResult = { conditions: [] }

export const findCondition = ({ status }: VirtualCluster) =>
  status?.conditions?.find(({ type }) => type === 'KubeconfigsWritten')

const mayHaveSecrets = (object: VirtualCluster): boolean =>
  (object.spec.kubeconfigSecrets ?? object.status?.class?.defaults.kubeconfigSecrets ?? findCondition(object)) !==
  undefined

export async function exportKubeconfigs(
  context: ReconcileContext,
  { object, owner }: Reconciliation,
  plane: Pick<ControlPlane, 'kubeconfig'>,
  { endpoint, internal, proxy, written }: Publication,
): Promise<ActionResult> {
  const { kubeconfigs } = context
  if (!kubeconfigs.isWatching && !mayHaveSecrets(object)) return NOTHING
  const entries = resolveKubeconfigSecrets(object.spec.kubeconfigSecrets, owner)
  const rules = resolveRules(context, object.spec)
  const isAllowed = (entry: Owner): boolean => isNamespaceAllowed(entry, owner, rules)
  await kubeconfigs.retain(owner, entries.filter(isAllowed))
  if (entries.length === 0) return NOTHING
  // A GitOps tool that found its Secret would fill the cluster before the import does.
  if (isImporting(object))
    return { conditions: [['KubeconfigsWritten', 'False', 'Importing', describeImportHold('spec.kubeconfigSecrets')]] }
  // No entry may take the name of the cluster's own Secret. The status step reports a failure of that write.
  if (
    await written.then(
      () => false,
      () => true,
    )
  )
    return NOTHING

  const source = { kubeconfig: plane.kubeconfig, endpoint, internal, proxy, now: context.now() }
  const problems: Problem[] = []
  for (const [index, entry] of entries.entries()) {
    const problem: Problem | undefined = isAllowed(entry)
      ? await writeSecret(
          context,
          owner,
          buildSecret(entry, owner, source),
          findImitatedNamespace(object.spec.kubeconfigSecrets![index]!.name, entry, owner),
        )
      : ['NamespaceNotAllowed', 'the namespace is not allowed; add it to the rule kubeconfigNamespaces of the class']
    if (problem !== undefined)
      problems.push([
        problem[0],
        `spec.kubeconfigSecrets[${index}]: Secret ${entry.namespace}/${entry.name}: ${problem[1]}`,
      ])
  }
  if (problems.length === 0) {
    const message = `up to date: ${entries.map(({ namespace, name }) => `${namespace}/${name}`).join(', ')}`
    return { conditions: [['KubeconfigsWritten', 'True', 'Written', message]] }
  }
  return {
    conditions: [reportProblem(context, object, problems[0]![0], problems.map(([, cause]) => cause).join('. '))],
    recheckMs: problems.some(([reason]) => reason !== 'NamespaceNotAllowed') ? RETRY_MS : undefined,
  }
}

/** Returns the condition, and records an event if its message is new. */
export function reportProblem(
  context: ReconcileContext,
  object: VirtualCluster,
  reason: Problem[0],
  message: string,
): ConditionUpdate {
  if (findCondition(context.statusWriter.getLatest(object))?.message !== message)
    context.event(object, 'Warning', 'KubeconfigNotWritten', message)
  return ['KubeconfigsWritten', 'False', reason, message]
}

async function writeSecret(
  { kubeconfigs }: ReconcileContext,
  owner: Owner,
  secret: ExportedSecret,
  imitated: string | undefined,
): Promise<Problem | undefined> {
  try {
    if (imitated !== undefined && (await kubeconfigs.isReserved(owner, secret, imitated)))
      return [
        'NameTaken',
        `the name is reserved for the virtual clusters of namespace "${imitated}"; use the name {name}.{namespace}, or create the virtual cluster under another name`,
      ]
    if (await kubeconfigs.write(owner, secret)) return undefined
    return ['NameTaken', "it exists and is not this virtual cluster's; delete it, or choose another name"]
  } catch (error) {
    if (!(error instanceof StatusError) || error.reason === 'Conflict') throw error
    return ['Rejected', error.message]
  }
}

export async function deleteExportedKubeconfigs(
  { kubeconfigs }: ReconcileContext,
  object: VirtualCluster,
): Promise<void> {
  const { namespace = '', name = '' } = object.metadata
  if (mayHaveSecrets(object)) await kubeconfigs.deleteAll({ namespace, name })
}
