/** Rewrites the names in annotations that the host's sidecar injectors and network plug-ins read from a pod. */
import type { KubeObject, StringMap } from '../../../machinery/object.ts'
import type { TenantView } from '../../types.ts'
import { translateAnnotationReferences } from './annotation-references.ts'

/**
 * Returns the annotations that get other values on the host, or why the pod or its change is rejected. Returns undefined for
 * the usual pod, which has no such annotation.
 *
 * @param host the host pod: a value that an earlier release synced unchanged stays, because the pod already runs with it
 */
export function translatePodAnnotations(
  view: TenantView,
  pod: KubeObject,
  host: KubeObject | undefined,
): { readonly annotations?: StringMap; readonly rejected?: string } | undefined {
  const own = pod.metadata.annotations
  if (own === undefined) return undefined
  const isNew = ([key]: readonly [string, string]): boolean => host?.metadata.annotations?.[key] !== own[key]
  const { annotations, problems } = translateAnnotationReferences(view, pod)
  const problem = [...problems].find(isNew)
  if (problem !== undefined) return { rejected: problem[1] }
  return { annotations: Object.fromEntries(Object.entries(annotations).filter(isNew)) }
}
