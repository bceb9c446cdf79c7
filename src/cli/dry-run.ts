/** `create --dry-run`: builds and checks a VirtualCluster without storing it. */
import { StatusError } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes } from './errors.ts'
import { planInitSecret, reportInitSecret } from './init-secret.ts'
import { warnIfExposed } from './init-secret-content.ts'
import { postCluster } from './new-cluster.ts'
import { print, printMessage } from './output.ts'
import { createUnknownFieldsError, findUnknownFields } from './unknown-fields.ts'
import type { Host } from './virtual-clusters.ts'

/** Prints the manifest without contacting a host. @throws CliError for unknown fields */
export function runClientDryRun(object: VirtualCluster, format: string | undefined): void {
  const unknown = findUnknownFields(object.spec)
  if (unknown.length > 0) throw createUnknownFieldsError(object.metadata.name!, unknown)
  printManifest(object, format)
  warnIfExposed(object, 'This applies to the printed object; without --dry-run, they go into a Secret.', printMessage)
  printMessage('dry run: nothing was created; use --dry-run=server to have the host validate the values')
}

/** Prints the object as the host would store it. @throws StatusError when the host rejects it */
export async function runServerDryRun(host: Host, object: VirtualCluster, format: string | undefined): Promise<void> {
  printStored(await validateOnHost(host, object), format)
  printMessage('dry run: the host accepts the virtual cluster; nothing was created')
}

/** Returns the new object as the host would store it. @throws StatusError, CliError */
export async function validateOnHost(host: Host, object: VirtualCluster): Promise<VirtualCluster> {
  const namespace = object.metadata.namespace!
  try {
    const plan = await planInitSecret(host, object, (one) => postCluster(host, one, true))
    const stored = await postCluster(host, plan.object, true)
    reportInitSecret(host, plan, true)
    return stored
  } catch (error) {
    if (!(error instanceof StatusError) || error.code !== 404 || error.status.details?.kind !== 'namespaces')
      throw error
    throw new CliError(
      `the host cannot validate virtual cluster "${object.metadata.name!}": namespace "${namespace}" does not exist`,
      exitCodes.failed,
      'A dry run does not create the namespace. Create it first, or use --dry-run=client.',
    )
  }
}

export function printStored({ metadata, ...rest }: VirtualCluster, format: string | undefined): void {
  const { managedFields: _, ...shortMetadata } = metadata
  printManifest({ ...rest, metadata: shortMetadata }, format)
}

function printManifest(object: VirtualCluster, format: string | undefined): void {
  print(format === 'json' ? 'json' : 'yaml', object, () => '')
}
