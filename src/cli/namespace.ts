/**
 * Decides which host namespace a bare name refers to. The default is `tenantry`, whatever the kubeconfig says, because
 * scripts rely on it. The namespace of the context applies only where the host denies the default. A kubectl user expects
 * the namespace of the context, so a name that both namespaces have is ambiguous.
 */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { isReason } from '../machinery/status.ts'
import { readString, type Input } from './command.ts'
import type { ContextNamespace, OpenHost } from './host.ts'
import { isAllowed } from '../operations/access.ts'
import { CliError, exitCodes, toCliError } from '../operations/errors.ts'
import { DEFAULT_NAMESPACE } from '../operations/virtual-clusters.ts'

export interface NamespaceChoice {
  readonly namespace: string
  /** The other namespaces that the user may have meant. */
  readonly alternatives: readonly ContextNamespace[]
}

/** Chooses the namespace for a command line without --namespace. */
export async function chooseNamespace({ client, connection, contextNamespaces }: OpenHost): Promise<NamespaceChoice> {
  const { namespace: own = DEFAULT_NAMESPACE } = connection
  const namespace = own === DEFAULT_NAMESPACE || (await hasAccess(client, DEFAULT_NAMESPACE)) ? DEFAULT_NAMESPACE : own
  // A user who has no permission in the default namespace cannot have meant it.
  const excluded = [namespace, DEFAULT_NAMESPACE]
  return { namespace, alternatives: contextNamespaces.filter((one) => !excluded.includes(one.namespace)) }
}

/** Returns false only on an explicit denial, so that a failed review never redirects a command to another namespace. */
async function hasAccess(client: Client, namespace: string): Promise<boolean> {
  const reviews = ['get', 'create'].map((verb) => isAllowed(client, { namespace, verb }))
  return (await Promise.all(reviews)).includes(true)
}

/** Whether a namespace has a virtual cluster. */
export type Presence = 'present' | 'absent' | 'forbidden'

/** @throws CliError if the host fails, because a failure does not show that the virtual cluster is absent */
export async function checkPresence(client: Client, namespace: string, name: string): Promise<Presence> {
  try {
    await client.get(resources.virtualclusters, name, { namespace })
    return 'present'
  } catch (error) {
    if (isReason(error, 'NotFound')) return 'absent'
    if (isReason(error, 'Forbidden')) return 'forbidden'
    throw toCliError(error, `cannot check whether namespace "${namespace}" has a virtual cluster "${name}"`)
  }
}

/** Returns the first namespace that has a match. A user cannot have meant a namespace that they may not read. */
export async function findConflict(
  alternatives: readonly { readonly namespace: string }[],
  check: (namespace: string) => Promise<Presence>,
): Promise<string | undefined> {
  for (const { namespace } of alternatives) if ((await check(namespace)) === 'present') return namespace
  return undefined
}

/** In `delete shop/a b`, the user may have meant `shop/b`. That cannot be so in `delete shop/b b`. */
export function listNeighborNamespaces(
  qualified: ReadonlyMap<string, readonly { readonly name: string }[]>,
  name: string,
): { namespace: string }[] {
  return [...qualified]
    .filter(([, clusters]) => !clusters.some((cluster) => cluster.name === name))
    .map(([namespace]) => ({ namespace }))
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
