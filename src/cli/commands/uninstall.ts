import { MultiNamespaceClient } from '../../client/middleware/multi-namespace.ts'
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import { listLeftovers, deleteObject } from '../../install/apply.ts'
import { isEscalationPolicy, formatObjectRef } from '../../install/kinds.ts'
import { readManagerNamespaces } from '../../install/workload.ts'
import { isReason } from '../../machinery/status.ts'
import { CLASS_FINALIZER } from '../../manager/api/class.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { readSeconds, readString, type Command } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openCluster } from '../host.ts'
import { clusterOptions } from '../installation.ts'
import { printMessage } from '../output.ts'
import { DEFAULT_NAMESPACE } from '../../operations/virtual-clusters.ts'

export const command: Command = {
  name: 'uninstall',
  summary: 'remove the manager from a cluster',
  usage: 'uninstall [OPTIONS]',
  options: {
    ...clusterOptions,
    'delete-virtual-clusters': {
      type: 'boolean',
      description: 'first delete every virtual cluster and all its objects',
    },
    'delete-data': { type: 'boolean', description: 'also delete the volume with the stored data and audit logs' },
    timeout: {
      type: 'string',
      value: 'TIME',
      description: 'how long to wait for virtual clusters to be deleted',
      default: '300',
    },
  },
  words: [0, 0],
  examples: ['tenantry uninstall', 'tenantry uninstall --delete-virtual-clusters --delete-data'],

  async run(input) {
    const namespace = readString(input, 'namespace') ?? DEFAULT_NAMESPACE
    const timeout = readSeconds(input, 'timeout') ?? 300
    await using host = await openCluster(input)
    try {
      const installed = await listLeftovers(host.client, namespace, [])
      if (installed.length === 0)
        throw new CliError(`tenantry is not installed in namespace ${namespace}`, exitCodes.notFound)
      const manager = installed.find(({ object }) => object.kind === 'StatefulSet')
      const places = manager && readManagerNamespaces(manager.object)
      const own = places === undefined ? host.client : new MultiNamespaceClient(host.client, places)
      const clusters = await listClusters(own)
      if (clusters.length > 0) {
        if (input.options['delete-virtual-clusters'] !== true) throw createInUseError(clusters)
        await deleteAll(own, clusters, timeout)
      }
      // Delete the CRDs while the manager still runs, so that it finalizes virtual clusters that were just created.
      const { first = [], last = [] } = Object.groupBy(installed, ({ object }) =>
        object.kind === 'CustomResourceDefinition' ? 'first' : 'last',
      )
      if (places === undefined) await releaseClasses(host.client)
      for (const { object } of [...first, ...last]) {
        if (
          (object.kind === 'CustomResourceDefinition' || isEscalationPolicy(object)) &&
          places !== undefined &&
          (await listClusters(host.client)).length > 0
        ) {
          printMessage(`${formatObjectRef(object)} is kept: other installations have virtual clusters`)
          continue
        }
        if (object.kind === 'PersistentVolumeClaim' && input.options['delete-data'] !== true) {
          printMessage(
            `${formatObjectRef(object)} is kept with the stored data and audit logs; --delete-data removes it`,
          )
          continue
        }
        await deleteObject(host.client, object)
        printMessage(`${formatObjectRef(object)} removed`)
      }
    } catch (error) {
      throw toCliError(error, `cannot uninstall from ${host.label}`)
    }
    printMessage(`namespace ${namespace} is kept; "kubectl delete namespace ${namespace}" removes it`)
    return exitCodes.ok
  },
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
async function deleteAll(client: Client, clusters: readonly VirtualCluster[], timeout: number): Promise<void> {
  const left = new Map(clusters.map(({ metadata }) => [metadata.uid!, `${metadata.namespace!}/${metadata.name!}`]))
  const informer = client.informer<VirtualCluster>(resources.virtualclusters)
  await informer.ready()
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  const late = (): void => {
    const names = [...left.values()].slice(0, MAX_LISTED_NAMES).join(', ')
    const hint = 'Deletion needs a running manager. Run "tenantry install" to see why it is not running.'
    reject(new CliError(`virtual clusters still exist after ${timeout} s: ${names}`, exitCodes.timeout, hint))
  }
  const timer = setTimeout(late, timeout * 1000)
  const stop = informer.onEvent(({ type, object }) => {
    if (type !== 'delete' || !left.has(object.metadata.uid!)) return
    printMessage(`virtual cluster ${left.get(object.metadata.uid!)!} deleted`)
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
