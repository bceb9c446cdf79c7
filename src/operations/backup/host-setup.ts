/** Creates the namespace and the class that a backup records, with the user's own permissions. It changes no existing object. */
import type { Resource } from '../../client/contract.ts'
import { ignoreReasons } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { BackupHeader } from '../../cluster/backup/format.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { VirtualClusterClass } from '../../manager/api/class.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { labels } from '../../syncer/identity.ts'
import type { Host } from '../virtual-clusters.ts'

/** In an edited file, such a label would make the namespace a host object of a cluster. */
const SYNCER_LABELS: readonly string[] = Object.values(labels)

function selectNamespaceLabels({ virtualCluster, namespaceLabels = {} }: BackupHeader, name: string): StringMap {
  if (name !== virtualCluster.namespace) return {}
  return Object.fromEntries(Object.entries(namespaceLabels).filter(([key]) => !SYNCER_LABELS.includes(key)))
}

export const buildNamespace = (head: BackupHeader, name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels: selectNamespaceLabels(head, name) },
})

/** Returns the saved class if the spec names it. It has no annotations, so no file changes the default class of a host. */
export function buildClass(head: BackupHeader, { className }: VirtualCluster['spec']): VirtualClusterClass | undefined {
  if (head.class === undefined || head.class.name !== className) return undefined
  const { name, spec } = head.class
  return { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualClusterClass', metadata: { name }, spec }
}

export const getResource = ({ kind }: KubeObject): Resource =>
  kind === 'Namespace' ? resources.namespaces : resources.virtualclusterclasses

export const formatLabels = (given: StringMap): string =>
  Object.entries(given)
    .map(([key, value]) => `${key}=${value}`)
    .join(' ')

export function describeCreated({ kind, metadata: { name, labels: given = {} } }: KubeObject): string {
  const suffix = Object.keys(given).length === 0 ? '' : ` with the labels ${formatLabels(given)}`
  return `${kind === 'Namespace' ? 'namespace' : 'class'} "${name!}"${suffix}`
}

/** @param missing what `checkHost` has found missing @throws StatusError, ConnectionError */
export async function setUpHost(host: Host, missing: readonly KubeObject[]): Promise<void> {
  for (const object of missing) {
    const created = await host.client.create(getResource(object), object).catch(ignoreReasons('AlreadyExists'))
    if (created !== undefined) host.notify(`created the ${describeCreated(object)} from the backup`)
  }
}
