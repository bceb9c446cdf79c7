/** Finds the top-level owner of a tenant object: the Deployment of a pod, or the custom resource above that. */
import type { Client, Resource } from '../../../client/contract.ts'
import { ignoreNotFound } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import { controllerOf } from '../../../controllers/meta.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import { apiVersionOf, type KubeObject, type OwnerReference } from '../../../machinery/object.ts'

/** Tenants write owner references, so a chain may be endless or a cycle. */
const MAX_DEPTH = 8

export const ownerReferenceOf = (object: KubeObject): OwnerReference | undefined =>
  controllerOf(object) ?? object.metadata.ownerReferences?.[0]

/** Returns the highest owner that exists, or undefined when the object has none. */
export async function findTopOwner(client: Client, object: KubeObject): Promise<KubeObject | undefined> {
  let top = object
  const visited = new Set([object.metadata.uid])
  while (visited.size <= MAX_DEPTH) {
    const reference = ownerReferenceOf(top)
    if (reference === undefined || visited.has(reference.uid)) break
    const owner = await getOwner(client, reference, top.metadata.namespace)
    if (owner?.metadata.uid !== reference.uid) break
    visited.add(reference.uid)
    top = { ...owner, apiVersion: reference.apiVersion, kind: reference.kind }
  }
  return top === object ? undefined : top
}

async function getOwner(
  client: Client,
  reference: OwnerReference,
  namespace: string | undefined,
): Promise<KubeObject | undefined> {
  const resource = await findResource(client, reference)
  if (resource === undefined) return undefined
  if (!resource.namespaced) return ignoreNotFound(client.get(resource, reference.name))
  return namespace === undefined ? undefined : ignoreNotFound(client.get(resource, reference.name, { namespace }))
}

async function findResource(client: Client, { apiVersion, kind }: OwnerReference): Promise<Resource | undefined> {
  const builtIn = Object.values<Resource>(resources).find(
    (resource) => resource.kind === kind && apiVersionOf(resource) === apiVersion,
  )
  if (builtIn !== undefined) return builtIn
  const [, group, version] = /^([a-z0-9][-a-z0-9.]*)\/([a-z0-9][-a-z0-9]*)$/.exec(apiVersion) ?? []
  if (group === undefined || version === undefined) return undefined
  const discovery = await ignoreNotFound(client.raw('GET', `/apis/${group}/${version}`))
  if (discovery === undefined) return undefined
  const list = parseJson(discovery) as { resources?: readonly { name: string; kind: string; namespaced: boolean }[] }
  const found = list.resources?.find((one) => one.kind === kind && !one.name.includes('/'))
  return found && { group, version, kind, resource: found.name, namespaced: found.namespaced }
}
