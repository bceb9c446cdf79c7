/** Removes an installation from a host. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../client/contract.ts'
import { ignoreNotFound } from '../client/errors.ts'
import { MultiNamespaceClient } from '../client/middleware/multi-namespace.ts'
import { resources } from '../client/resources.ts'
import { listLeftovers, deleteObject } from '../install/apply.ts'
import { isEscalationPolicy, formatObjectRef } from '../install/kinds.ts'
import { readManagerNamespaces } from '../install/workload.ts'
import { isReason } from '../machinery/status.ts'
import { CLASS_FINALIZER } from '../manager/api/class.ts'
import { isDeletionConfirmed, setClaimFinalizer } from '../manager/api/deletion.ts'
import { getEffectiveSpec } from '../manager/api/effective-spec.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { DELETION_POLICY_NAME } from '../manager/escalation/deletion-policy.ts'
import { CliError, exitCodes, toCliError } from './errors.ts'
import { keepInstalledOptions } from './installed-options.ts'
import type { LabeledHost } from './virtual-clusters.ts'

interface UninstallRequest {
  readonly namespace: string
  readonly timeoutSeconds: number
  readonly deletesClusters: boolean
  readonly deletesData: boolean
}

/** @throws CliError */
export async function uninstall(
  host: LabeledHost,
  { namespace, timeoutSeconds, deletesClusters, deletesData }: UninstallRequest,
): Promise<void> {
  try {
    const installed = await listLeftovers(host.client, namespace, [])
    if (installed.length === 0)
      throw new CliError(`tenantry is not installed in namespace ${namespace}`, exitCodes.notFound)
    const manager = installed.find(({ object }) => object.kind === 'StatefulSet')
    const places = manager && readManagerNamespaces(manager.object)
    const own = places === undefined ? host.client : new MultiNamespaceClient(host.client, places)
    const clusters = await listClusters(own)
    if (clusters.length > 0) {
      if (!deletesClusters) throw createInUseError(clusters)
      clusters.forEach(rejectProtected)
      await deleteAll({ ...host, client: own }, clusters, timeoutSeconds)
    }
    await keepInstalledOptions(host, namespace)
    // The CRDs go before the manager, so that no virtual cluster is created without one. The policy would keep them.
    const {
      policy = [],
      crds = [],
      others = [],
    } = Object.groupBy(installed, ({ object }) => {
      if (object.metadata.name === DELETION_POLICY_NAME) return 'policy'
      return object.kind === 'CustomResourceDefinition' ? 'crds' : 'others'
    })
    await retryBriefly(() => releaseClaims(host.client, namespace))
    if (places === undefined) await releaseClasses(host.client)
    for (const { object } of [...policy, ...crds, ...others]) {
      if (
        (object.kind === 'CustomResourceDefinition' || isEscalationPolicy(object)) &&
        places !== undefined &&
        (await listClusters(host.client)).length > 0
      ) {
        host.notify(`${formatObjectRef(object)} is kept: other installations have virtual clusters`)
        continue
      }
      if (object.kind === 'PersistentVolumeClaim' && !deletesData) {
        host.notify(`${formatObjectRef(object)} is kept with the stored data and audit logs; --delete-data removes it`)
        continue
      }
      await retryBriefly(() => deleteObject(host.client, object))
      host.notify(`${formatObjectRef(object)} removed`)
    }
  } catch (error) {
    throw toCliError(error, `cannot uninstall from ${host.label}`)
  }
}

async function listClusters(client: Client): Promise<VirtualCluster[]> {
  try {
    return (await client.list<VirtualCluster>(resources.virtualclusters)).items
  } catch (error) {
    if (isReason(error, 'NotFound')) return []
    throw error
  }
}

/** The manager may be gone before it has removed its finalizer from the classes that were in use. */
async function releaseClasses(client: Client): Promise<void> {
  const list = await ignoreNotFound(client.list(resources.virtualclusterclasses))
  for (const { metadata } of list?.items ?? []) {
    if (metadata.finalizers?.includes(CLASS_FINALIZER) !== true) continue
    const body = { metadata: { finalizers: metadata.finalizers.filter((name) => name !== CLASS_FINALIZER) } }
    await ignoreNotFound(client.patch(resources.virtualclusterclasses, metadata.name!, { type: 'merge', body }))
  }
}

/** Like the classes, the manager's own claims have a finalizer while virtual clusters exist. */
async function releaseClaims(client: Client, namespace: string): Promise<void> {
  const { items } = await client.list(resources.persistentvolumeclaims, { namespace })
  // A claim that is already deleted waits for its rescue.
  for (const claim of items)
    if (claim.metadata.deletionTimestamp === undefined) await setClaimFinalizer(client, claim, false)
}

const MAX_ATTEMPTS = 100

const RETRY_DELAY_MS = 200

/** An API server enforces a deleted policy for a moment longer, and the manager may write the same claim. */
async function retryBriefly(send: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await send()
    } catch (error) {
      const isDenied =
        isReason(error, 'Forbidden') && (error as Error).message.includes(`Policy '${DELETION_POLICY_NAME}'`)
      if (attempt === MAX_ATTEMPTS || !(isDenied || isReason(error, 'Conflict'))) throw error
      await delay(RETRY_DELAY_MS)
    }
  }
}

/** @throws CliError if the manager would keep the virtual cluster */
function rejectProtected(object: VirtualCluster): void {
  const { metadata, status } = object
  const title = `virtual cluster ${metadata.namespace!}/${metadata.name!}`
  if (getEffectiveSpec(object).deletionProtection === true)
    throw new CliError(
      `${title} has deletionProtection, so nothing was deleted`,
      exitCodes.failed,
      'Set its spec.deletionProtection to false first.',
    )
  const block = status?.deletionBlocked
  if (block !== undefined && block.reason !== 'Protected' && !isDeletionConfirmed(metadata))
    throw new CliError(`${title}: ${block.message}`)
}

/** The maximum number of names in an error message. */
const MAX_LISTED_NAMES = 10

function createInUseError(clusters: readonly VirtualCluster[]): CliError {
  const names = clusters.map(({ metadata }) => `${metadata.namespace!}/${metadata.name!}`)
  const more = names.length > MAX_LISTED_NAMES ? ` and ${names.length - MAX_LISTED_NAMES} more` : ''
  return new CliError(
    `${clusters.length === 1 ? 'a virtual cluster exists' : `${clusters.length} virtual clusters exist`}: ${names.slice(0, MAX_LISTED_NAMES).join(', ')}${more}`,
    exitCodes.failed,
    'Delete them with "tenantry delete NAME", or everything at once with --delete-virtual-clusters.',
  )
}

/** Deletes the virtual clusters and waits until the manager has finalized each of them. */
async function deleteAll(
  { client, notify }: LabeledHost,
  clusters: readonly VirtualCluster[],
  timeout: number,
): Promise<void> {
  const left = new Map(clusters.map(({ metadata }) => [metadata.uid!, `${metadata.namespace!}/${metadata.name!}`]))
  const informer = client.informer<VirtualCluster>(resources.virtualclusters)
  await informer.ready()
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const late = (): void => {
    const names = [...left.values()].slice(0, MAX_LISTED_NAMES).join(', ')
    const hint =
      'Deletion needs a running manager. To see why it is not running, describe the pod tenantry-0 and read its log.'
    reject(new CliError(`virtual clusters still exist after ${timeout} s: ${names}`, exitCodes.timeout, hint))
  }
  const timer = setTimeout(late, timeout * 1000)
  const stop = informer.onEvent(({ type, object }) => {
    if (type !== 'delete' || !left.has(object.metadata.uid!)) return
    notify(`virtual cluster ${left.get(object.metadata.uid!)!} deleted`)
    left.delete(object.metadata.uid!)
    if (left.size === 0) resolve()
  })
  try {
    await Promise.all(clusters.map((cluster) => deleteOne(client, cluster)))
    await promise
  } finally {
    clearTimeout(timer)
    stop()
  }
}

async function deleteOne(client: Client, { metadata }: VirtualCluster): Promise<void> {
  const query = { namespace: metadata.namespace!, preconditions: { uid: metadata.uid! } }
  await ignoreNotFound(client.delete(resources.virtualclusters, metadata.name!, query))
}
