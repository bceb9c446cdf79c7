/** The steps of an import that change the host and the new virtual cluster. */
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { openTenant } from '../connect/tenant.ts'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { checkManagerLease } from '../manager-liveness.ts'
import { createOnHost, explainRejection } from '../new-cluster.ts'
import { waitUntilRunning } from '../readiness.ts'
import type { Host } from '../virtual-clusters.ts'
import type { Plan, Report, OnProgress } from './contract.ts'
import { writePlan } from './write.ts'

/** Marks a VirtualCluster whose import is incomplete. The value identifies the source. */
export const IMPORT_ANNOTATION = 'tenantry.dev/importing-from'

export const CONTINUE_HINT = 'Run the same command again to copy the remaining objects.'

/** Creates the virtual cluster, or continues with one that an incomplete import of the same source has created. */
export async function startCluster(host: Host, object: VirtualCluster, seconds: number): Promise<VirtualCluster> {
  const { name = '', namespace = '', annotations } = object.metadata
  try {
    await createOnHost(host, object, seconds)
    host.notify(`virtual cluster "${name}" created`)
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw explainRejection(error, host, object)
    const { metadata } = await host.client.get(resources.virtualclusters, name, { namespace })
    if (metadata.annotations?.[IMPORT_ANNOTATION] !== annotations![IMPORT_ANNOTATION] || metadata.deletionTimestamp)
      throw new CliError(
        `virtual cluster "${name}" already exists in namespace "${namespace}"`,
        exitCodes.failed,
        'An import never changes another virtual cluster. Choose another name, or delete the existing one first.',
      )
    host.notify(`continuing the incomplete import into virtual cluster "${name}", whose spec stays as it is`)
  }
  const managerWarning = await checkManagerLease(host.client)
  if (managerWarning !== undefined) host.notify(managerWarning)
  return waitUntilRunning(host, { namespace, name, seconds })
}

export async function copyObjects(
  host: Host,
  cluster: VirtualCluster,
  plan: Plan,
  onProgress: OnProgress,
): Promise<Report> {
  const incomplete = `the import into virtual cluster "${cluster.metadata.name!}" is incomplete`
  await using cleanup = new AsyncDisposableStack()
  const cancelNotice = host.notifyOnInterrupt?.(() => `${incomplete}. ${CONTINUE_HINT}`)
  cleanup.defer(() => cancelNotice?.())
  try {
    const client = await openTenant(host, cluster, cleanup)
    cleanup.defer(() => client.close())
    return await writePlan(client, plan, onProgress)
  } catch (error) {
    const { message, code } = toCliError(error, incomplete)
    throw new CliError(message, code, CONTINUE_HINT)
  }
}

export async function finishImport(host: Host, namespace: string, name: string): Promise<void> {
  const body = { metadata: { annotations: { [IMPORT_ANNOTATION]: null } } }
  await host.client
    .patch(resources.virtualclusters, name, { type: 'merge', body }, { namespace })
    .catch((error: Error) =>
      host.notify(`warning: cannot remove the annotation ${IMPORT_ANNOTATION}: ${error.message}`),
    )
}
