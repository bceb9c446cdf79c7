/** The steps of an import that change the host and the new virtual cluster. */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { isReason, StatusError } from '../../machinery/status.ts'
import { isSourceUnconfirmed } from '../../manager/api/class-source.ts'
import { getEffectiveSpec } from '../../manager/api/effective-spec.ts'
import { IMPORT_ANNOTATION, IMPORT_MARKER } from '../../manager/api/import.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { openTenant } from '../connect/tenant.ts'
import { CliError, exitCodes, isUnserved, toCliError } from '../errors.ts'
import { checkManagerLease } from '../manager-liveness.ts'
import { createOnHost, explainRejection, MissingNamespaceError, validateOnHost } from '../new-cluster.ts'
import { PredictedFailureError } from '../prediction.ts'
import { waitUntilSettled } from '../readiness.ts'
import { undoCreation } from '../undo-creation.ts'
import { createUnknownFieldsError, findUnknownFields } from '../unknown-fields.ts'
import { checkSchema } from '../vcluster/validation.ts'
import type { Host } from '../virtual-clusters.ts'
import type { ImportOptions, Plan, Report, OnProgress } from './contract.ts'
import { createForkingClassError } from './destination.ts'
import { findObstacles } from './preflight.ts'
import { writePlan } from './write.ts'

export const CONTINUE_HINT = 'Run the same command again to copy the remaining objects.'

/** Creates the virtual cluster, or continues with one that an incomplete import of the same source has created. */
export async function startCluster(host: Host, object: VirtualCluster, seconds: number): Promise<VirtualCluster> {
  const { name = '', namespace = '' } = object.metadata
  try {
    await createOnHost(host, object, seconds)
    host.notify(`virtual cluster "${name}" created`)
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw explainRejection(error, host, object)
    checkContinuable(
      host,
      await host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace }),
      object,
    )
    host.notify(`continuing the incomplete import into virtual cluster "${name}", whose spec stays as it is`)
  }
  const managerWarning = await checkManagerLease(host.client)
  if (managerWarning !== undefined) host.notify(managerWarning)
  const cluster = await waitUntilSettled(host, { namespace, name, seconds })
  if (!isSourceUnconfirmed(cluster)) return cluster
  // The user could not read the class in advance. The cluster has never started, so it has no data.
  const isDeleted = await undoCreation(host, cluster)
  host.notify(isDeleted ? `virtual cluster "${name}" deleted` : `to remove it, run "${host.again(`delete ${name}`)}"`)
  throw createForkingClassError(cluster.spec.className!)
}

function checkContinuable(host: Host, { metadata, spec }: VirtualCluster, wanted: VirtualCluster): void {
  const source = wanted.metadata.annotations![IMPORT_ANNOTATION]
  if (metadata.annotations?.[IMPORT_ANNOTATION] !== source || metadata.deletionTimestamp !== undefined)
    throw new PredictedFailureError(
      `virtual cluster "${metadata.name!}" already exists in namespace "${metadata.namespace!}"`,
      exitCodes.failed,
      'An import never changes another virtual cluster. Choose another name, or delete the existing one first.',
    )
  if (spec.paused === true)
    throw new PredictedFailureError(
      `cannot continue the import into virtual cluster "${metadata.name!}", because it is paused`,
      exitCodes.failed,
      `Run "${host.again(`resume ${metadata.namespace!}/${metadata.name!}`)}", and import again.`,
    )
}

/**
 * The dry run of {@link startCluster}. Returns the virtual cluster of an import that would be continued.
 * @throws PredictedFailureError, or another error if the host cannot tell
 */
export async function rehearseStart(host: Host, object: VirtualCluster): Promise<VirtualCluster | undefined> {
  const { name = '', namespace = '' } = object.metadata
  try {
    await validateOnHost(host, object)
  } catch (error) {
    if (isReason(error, 'AlreadyExists')) {
      const existing = await host.client.get<VirtualCluster>(resources.virtualclusters, name, { namespace })
      checkContinuable(host, existing, object)
      return existing
    }
    if (error instanceof MissingNamespaceError) {
      checkWithoutHost(object)
      host.notify(`warning: the host's admission is not checked, because namespace "${namespace}" does not exist yet`)
      return undefined
    }
    if (!(error instanceof StatusError) || isUnserved(error) || error.code === 401 || error.code >= 500) throw error
    const { message, code, hint } = explainRejection(error, host, object)
    throw new PredictedFailureError(message, code, hint)
  }
  return undefined
}

/** Applies the schema of the CRD. @throws CliError */
export function checkWithoutHost({ metadata: { name = '' }, spec }: VirtualCluster): void {
  const unknown = findUnknownFields(spec)
  if (unknown.length > 0) throw createUnknownFieldsError(name, unknown)
  try {
    checkSchema(spec)
  } catch (error) {
    throw new PredictedFailureError(`cannot create virtual cluster "${name}": ${(error as Error).message}`)
  }
}

/** Writes nothing if it finds an obstacle in advance. */
export async function copyObjects(
  host: Host,
  cluster: VirtualCluster,
  plan: Plan,
  options: ImportOptions,
  onProgress: OnProgress,
): Promise<Report> {
  const incomplete = `the import into virtual cluster "${cluster.metadata.name!}" is incomplete`
  await using cleanup = new AsyncDisposableStack()
  const cancelNotice = host.notifyOnInterrupt?.(() => `${incomplete}. ${CONTINUE_HINT}`)
  cleanup.defer(() => cancelNotice?.())
  try {
    const client = await openTenant(host, cluster, cleanup)
    cleanup.defer(() => client.close())
    const failed = await findObstacles(client, plan, options)
    if (failed.length > 0) return { copied: {}, skipped: plan.skipped, warnings: [], failed }
    if (getEffectiveSpec(cluster).init !== undefined) await createMarker(client)
    return await writePlan(client, plan, onProgress)
  } catch (error) {
    const { message, code } = toCliError(error, incomplete)
    throw new CliError(message, code, CONTINUE_HINT)
  }
}

async function createMarker(client: Client): Promise<void> {
  const { namespace, name } = IMPORT_MARKER
  // On a continued import, a copied webhook or quota could reject a second create.
  if ((await ignoreNotFound(client.get(resources.configmaps, name, { namespace }))) !== undefined) return
  await client.create(resources.configmaps, { metadata: { name } }, { namespace })
}

/** Lets the manager apply `spec.init` and write `spec.kubeconfigSecrets`. */
export async function finishImport(host: Host, cluster: VirtualCluster): Promise<void> {
  const { namespace = '', name = '' } = cluster.metadata
  const body = { metadata: { annotations: { [IMPORT_ANNOTATION]: null } } }
  await host.client
    .patch(resources.virtualclusters, name, { type: 'merge', body }, { namespace })
    .catch((error: unknown) => {
      const { message, code } = toCliError(
        error,
        `cannot remove the annotation ${IMPORT_ANNOTATION} from virtual cluster "${name}"`,
      )
      throw new CliError(message, code, 'Run the same command again to complete the import.')
    })
  if (getEffectiveSpec(cluster).init !== undefined)
    host.notify(
      `spec.init now adds the objects and releases that are missing, and changes none that exist; see "${host.again(`status ${name}`)}" for the result`,
    )
}
