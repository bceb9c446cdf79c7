/** Formats the names that `list -o name`, `create` and `fork` print, which are the arguments of other commands. */
import type { Client } from '../client/contract.ts'
import { resources } from '../client/resources.ts'
import { isReason } from '../machinery/status.ts'
import type { OpenHost } from './host.ts'
import { checkPresence, chooseNamespace, findConflict, listNeighborNamespaces, type Presence } from './namespace.ts'
import type { Selection, TargetCluster } from './target.ts'

/**
 * Writes `NAMESPACE/NAME` unless the bare name leads to the listed virtual cluster. The names of one --namespace are meant
 * for a command with the same option, so they stay bare unless they lead to another virtual cluster without it.
 */
export async function formatListedNames(
  host: OpenHost,
  clusters: readonly TargetCluster[],
  { scope, labelSelector }: Selection,
): Promise<string[]> {
  const choice = await chooseNamespace(host)
  const check = createPresenceCheck(host.client)
  // Without a selector, every virtual cluster of a listed namespace is among the names, so none can be mistaken.
  const neighbors = labelSelector === undefined ? [] : clusters.filter((one) => one.namespace !== choice.namespace)
  const elsewhere = Map.groupBy(neighbors, (one) => one.namespace)
  const needsNamespace = async ({ namespace, name }: TargetCluster): Promise<boolean> => {
    if (namespace !== choice.namespace)
      return scope !== 'namespace' || (await check(choice.namespace, name)) === 'present'
    const others = [...choice.alternatives, ...listNeighborNamespaces(elsewhere, name)]
    return (await findConflict(others, (other) => check(other, name))) !== undefined
  }
  const names: string[] = []
  for (const one of clusters) names.push((await needsNamespace(one)) ? `${one.namespace}/${one.name}` : one.name)
  return names
}

/** Writes `NAMESPACE/NAME` if the bare name leads to another virtual cluster, or is ambiguous, without --namespace. */
export async function formatCreatedName({ host, namespace, name }: TargetCluster): Promise<string> {
  try {
    const choice = await chooseNamespace(host)
    const others = namespace === choice.namespace ? choice.alternatives : [choice]
    if ((await findConflict(others, (other) => checkPresence(host.client, other, name))) === undefined) return name
  } catch {
    // The virtual cluster exists, so the command must succeed, and the qualified name is always correct.
  }
  return `${namespace}/${name}`
}

/** Lists each namespace once, instead of requesting each name. */
function createPresenceCheck(client: Client): (namespace: string, name: string) => Promise<Presence> {
  const listed = new Map<string, ReadonlySet<string> | undefined>()
  return async (namespace, name) => {
    if (!listed.has(namespace)) listed.set(namespace, await listNames(client, namespace))
    const names = listed.get(namespace)
    if (names === undefined) return checkPresence(client, namespace, name)
    return names.has(name) ? 'present' : 'absent'
  }
}

/** Returns undefined if the user may not list the namespace. */
async function listNames(client: Client, namespace: string): Promise<ReadonlySet<string> | undefined> {
  try {
    const { items } = await client.list(resources.virtualclusters, { namespace })
    return new Set(items.map(({ metadata }) => metadata.name!))
  } catch (error) {
    if (isReason(error, 'Forbidden')) return undefined
    throw error
  }
}
