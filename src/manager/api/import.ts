/** What `tenantry import` and the manager share, so that nothing replaces the objects of the source. */
import type { KubeObject } from '../../machinery/object.ts'

/** Marks a VirtualCluster whose import is incomplete. The value identifies the source. */
export const IMPORT_ANNOTATION = 'tenantry.dev/importing-from'

/**
 * While the virtual cluster has this ConfigMap, `spec.init` changes no object or release that exists. The import creates
 * it, and the manager deletes it after the first complete application.
 */
export const IMPORT_MARKER = { namespace: 'kube-system', name: 'tenantry-imported' } as const

export const isImporting = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[IMPORT_ANNOTATION] !== undefined

export const describeImportHold = (field: string): string =>
  `${field} waits until "tenantry import" is complete; if the import has stopped, run it again, or remove the annotation ${IMPORT_ANNOTATION}`
