/**
 * Decides whether the data of a deleted VirtualCluster may be purged. The decision needs no admission policy, and no
 * manager at the time of the deletion. A blocked cluster keeps its finalizer, because the rescue needs its spec.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { formatDocsLink } from '../../../build/links.ts'
import type { Client, Resource } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import type { Log } from '../../../controllers/contract.ts'
import { Coalesced } from '../../../machinery/coalesced.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { KubeObject, ObjectMeta } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import { kinds } from '../../api/cluster-api-kinds.ts'
import { CONFIRM_DELETION_ANNOTATION, isDeletionConfirmed, type DeletionBlock } from '../../api/deletion.ts'
import { patchStatus } from '../../api/status-fields.ts'
import { CLUSTER_NAME_LABEL, STATE_ANNOTATION, type VirtualCluster } from '../../api/virtual-cluster.ts'
import { toStateId } from '../../api/ids.ts'
import { keyOf, type StateRegistry } from '../../state/registry.ts'
import type { ClassCatalog } from '../classes/catalog.ts'
import { isInInstallationNamespace, isProtected } from './protection.ts'

/** An API server updates its discovery documents while it already deletes the objects of a CRD. */
const DISCOVERY_LAG_MS = 1000

export interface DeletionContext {
  readonly host: Client
  readonly classes: Pick<ClassCatalog, 'informer'>
  readonly states: Pick<StateRegistry, 'hasTombstone'>
  readonly crd: Coalesced<KubeObject>
  readonly log: Log
}

/** The CRD of VirtualClusters is large, so concurrent deletions share a read that starts after all of them. */
export function createCrdReader(host: Client): Coalesced<KubeObject> {
  const { virtualclusters, customresourcedefinitions } = resources
  return new Coalesced(() =>
    host.get(customresourcedefinitions, `${virtualclusters.resource}.${virtualclusters.group}`),
  )
}

/**
 * Keeps `status.deletionBlocked` up to date. After `keep`, the caller treats the cluster as if it were not deleted.
 * @param object has a deletion timestamp
 */
export async function reviewDeletion(context: DeletionContext, object: VirtualCluster): Promise<'purge' | 'keep'> {
  const reason = await findReason(context, object)
  const block = reason && { reason, message: explainBlock(reason, object.metadata) }
  if (!equalJson(block, object.status?.deletionBlocked)) {
    await patchStatus(context.host, 'deletion', object.metadata, { deletionBlocked: block ?? null })
    if (block !== undefined) context.log.warn(`virtual cluster ${keyOf(object)}: ${block.message}`)
  }
  return block === undefined ? 'purge' : 'keep'
}

async function findReason(
  context: DeletionContext,
  object: VirtualCluster,
): Promise<DeletionBlock['reason'] | undefined> {
  const { host, classes, states } = context
  const { metadata, status } = object
  const id = metadata.annotations?.[STATE_ANNOTATION]
  // A purge that has started cannot be undone.
  if (id !== undefined && states.hasTombstone(toStateId(id))) return undefined
  if (!isDeletionConfirmed(metadata)) {
    const recorded = status?.deletionBlocked?.reason
    // The evidence of an accident can disappear during its repair.
    if (recorded !== undefined && recorded !== 'Protected') return recorded
    if (await wasCrdDeleted(context, metadata)) return 'CrdDeleted'
    if (isInInstallationNamespace(object) && (await wasNamespaceDeleted(host, metadata))) return 'NamespaceDeleted'
  }
  return isProtected(object, classes) ? 'Protected' : undefined
}

function explainBlock(reason: DeletionBlock['reason'], { name, namespace, deletionTimestamp }: ObjectMeta): string {
  const confirm = `run "kubectl annotate virtualcluster ${name!} -n ${namespace!} --overwrite ${CONFIRM_DELETION_ANNOTATION}=${deletionTimestamp!}"`
  const [cause, action] = {
    Protected: ['it has deletionProtection', 'set spec.deletionProtection to false'],
    CrdDeleted: ['it was deleted together with a CRD', confirm],
    NamespaceDeleted: [`it was deleted together with the namespace ${namespace!}`, confirm],
  }[reason]
  return `the virtual cluster and its data are kept, because ${cause!}. See ${formatDocsLink('operations/backup-and-restore.md#undo-the-deletion-of-a-virtualcluster-the-crd-or-the-namespace')} to undo the deletion. To delete the data, ${action!}`
}

/**
 * Whether a CRD or a namespace has taken an object with it. If its finalizers were removed by force, the object stays in
 * etcd, and reappears in a CRD or namespace that is newer than the object.
 */
function wasDeletedWith(container: ObjectMeta, { creationTimestamp, deletionTimestamp }: ObjectMeta): boolean {
  const created = container.creationTimestamp!
  return container.deletionTimestamp !== undefined || (created > creationTimestamp! && created >= deletionTimestamp!)
}

export async function wasNamespaceDeleted(host: Client, object: ObjectMeta): Promise<boolean> {
  try {
    return wasDeletedWith((await host.get(resources.namespaces, object.namespace!)).metadata, object)
  } catch (error) {
    if (isReason(error, 'NotFound')) return true
    throw error
  }
}

async function wasCrdDeleted({ host, crd }: DeletionContext, object: ObjectMeta): Promise<boolean> {
  // The Cluster API provider deletes the VirtualCluster of a deleted control plane.
  if (object.labels?.[CLUSTER_NAME_LABEL] !== undefined && (await isTerminating(host, kinds.controlPlanes))) return true
  if (host.namespaces !== undefined) return isTerminating(host, resources.virtualclusters)
  return wasDeletedWith((await crd.run()).metadata, object)
}

/** For a CRD that the manager may not read: discovery lists no verb `create` for a CRD that is being deleted. */
async function isTerminating(host: Client, { group, version, resource }: Resource): Promise<boolean> {
  await delay(DISCOVERY_LAG_MS)
  const served = parseJson(await host.raw('GET', `/apis/${group}/${version}`)) as {
    readonly resources: readonly { readonly name: string; readonly verbs: readonly string[] }[]
  }
  return served.resources.some(({ name, verbs }) => name === resource && !verbs.includes('create'))
}
