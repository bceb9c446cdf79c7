/** Which virtual clusters and namespaces are protected from deletion. */
import { DEFAULT_INSTALLATION_NAMESPACE } from '../../api/deletion.ts'
import { MANAGER_ANNOTATION, type VirtualCluster } from '../../api/virtual-cluster.ts'
import type { ClassCatalog } from '../classes/catalog.ts'

/** The current class counts too, because a cluster that does not run keeps an earlier version in its status. */
export function isProtected({ spec, status }: VirtualCluster, classes: Pick<ClassCatalog, 'informer'>): boolean {
  const versions = [status?.class, classes.informer?.get('', spec.className ?? '')?.spec]
  return spec.deletionProtection ?? versions.some((version) => version?.defaults?.deletionProtection === true)
}

/** A user deletes the installation's namespace to remove Tenantry, and any other namespace to remove what it holds. */
export function isInInstallationNamespace({ metadata: { namespace, annotations } }: VirtualCluster): boolean {
  return namespace === DEFAULT_INSTALLATION_NAMESPACE || namespace === annotations?.[MANAGER_ANNOTATION]
}
