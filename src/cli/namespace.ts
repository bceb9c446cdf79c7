/**
 * Chooses the host namespace when --namespace is absent. The default is `tenantry`, whatever the kubeconfig says, because
 * scripts rely on it. The namespace of the context applies only where the host denies the default.
 */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { isReason } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { readString, type Input } from './command.ts'
import type { OpenHost } from './host.ts'
import { printMessage } from './output.ts'
import { isAllowed } from '../operations/access.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import { DEFAULT_NAMESPACE } from '../operations/virtual-clusters.ts'

/**
 * Returns the namespace of the virtual clusters that a command names.
 * @param formatOption returns the option that selects another namespace
 */
export async function resolveNamespace(
  { client, connection }: OpenHost,
  input: Input,
  formatOption = (other: string): string => `-n ${other}`,
): Promise<string> {
  const given = readNamespaceOption(input)
  if (given !== undefined) return given
  const { namespace = DEFAULT_NAMESPACE } = connection
  if (namespace === DEFAULT_NAMESPACE) return DEFAULT_NAMESPACE
  if (await hasAccess(client, DEFAULT_NAMESPACE)) {
    // kubectl would use the namespace of the context.
    if (namespace !== 'default')
      printMessage(
        `using namespace "${DEFAULT_NAMESPACE}"; to use the namespace of the context, add ${formatOption(namespace)}`,
      )
    return DEFAULT_NAMESPACE
  }
  printMessage(
    `using namespace "${namespace}" of the context: no permission for virtual clusters in "${DEFAULT_NAMESPACE}"`,
  )
  return namespace
}

/** Returns false only on an explicit denial, so that a failed review never redirects a command to another namespace. */
async function hasAccess(client: Client, namespace: string): Promise<boolean> {
  const reviews = ['get', 'create'].map((verb) => isAllowed(client, { namespace, verb }))
  return (await Promise.all(reviews)).includes(true)
}

/**
 * Lists the virtual clusters of --namespace, or else of all namespaces. A user who may not list all namespaces, and has not
 * asked for them with --all-namespaces, gets the namespace of the context.
 */
export async function listVirtualClusters(host: OpenHost, input: Input): Promise<readonly VirtualCluster[]> {
  const labelSelector = readString(input, 'selector')
  const list = async (namespace: string | undefined): Promise<readonly VirtualCluster[]> => {
    const query = {
      ...(namespace !== undefined && { namespace }),
      ...(labelSelector !== undefined && { labelSelector }),
    }
    return (await host.client.list<VirtualCluster>(resources.virtualclusters, query)).items
  }
  if (input.options['all-namespaces'] === true) return list(undefined)
  const given = readString(input, 'namespace')
  if (given !== undefined) return list(given)
  try {
    return await list(undefined)
  } catch (error) {
    if (!isReason(error, 'Forbidden')) throw error
    for (const namespace of new Set([host.connection.namespace ?? DEFAULT_NAMESPACE, DEFAULT_NAMESPACE])) {
      const items = await list(namespace).catch(() => undefined)
      if (items === undefined) continue
      printMessage(`showing namespace "${namespace}" only: no permission to list virtual clusters in all namespaces`)
      return items
    }
    throw error
  }
}

export function readNamespace(input: Input): string {
  return readNamespaceOption(input) ?? DEFAULT_NAMESPACE
}

/** @throws CliError for an empty value, as from an unset variable, which must not select a default */
export function readNamespaceOption(input: Input): string | undefined {
  const given = readString(input, 'namespace')
  if (given !== '') return given
  throw new CliError('--namespace is empty', exitCodes.usage, 'Name a namespace, or leave out the option.')
}
