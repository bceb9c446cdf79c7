/**
 * Translates the downward API, so that a pod reads its name, labels and annotations as they are in the virtual cluster.
 */
import type { StringMap } from '../../../machinery/object.ts'
import { goQuote } from '../../../machinery/quote.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { DOMAIN } from '../../identity.ts'
import { translateAnnotationKey, translateLabelKey } from '../../translate/metadata.ts'

/**
 * Rewrites field references in a host pod's spec. Returns the annotations that the host pod needs for them to resolve.
 */
export function translateDownwardApi(pod: Pod, spec: PodSpec, view: TenantView): StringMap {
  const own: Record<string, string> = {
    'metadata.name': pod.metadata.name!,
    'metadata.namespace': pod.metadata.namespace!,
    'metadata.uid': pod.metadata.uid!,
    'spec.serviceAccountName': pod.spec.serviceAccountName ?? 'default',
  }
  const needed: StringMap = {}
  for (const list of [spec.initContainers, spec.containers, spec.ephemeralContainers]) {
    for (const container of list ?? []) {
      for (const env of container.env ?? []) {
        const field = env.valueFrom?.fieldRef
        const path = field?.fieldPath
        if (typeof path !== 'string') continue
        if (Object.hasOwn(own, path)) {
          delete env.valueFrom
          env.value = own[path]!
        } else field!.fieldPath = translateFieldPath(path, pod, view, needed)
      }
    }
  }
  for (const volume of spec.volumes ?? []) {
    const items = [
      ...(volume.downwardAPI?.items ?? []),
      ...(volume.projected?.sources ?? []).flatMap((s) => s.downwardAPI?.items ?? []),
    ]
    for (const { fieldRef } of items) {
      if (fieldRef === undefined) continue
      const path = fieldRef.fieldPath
      fieldRef.fieldPath =
        path === 'metadata.name' || path === 'metadata.namespace' || path === 'metadata.uid'
          ? `metadata.annotations['${DOMAIN}/${path.slice('metadata.'.length)}']`
          : translateFieldPath(path, pod, view, needed)
    }
  }
  return needed
}

const SINGLE_KEY_PATH = /^metadata\.(labels|annotations)\['(.*)'\]$/s

function translateFieldPath(path: string, pod: Pod, view: TenantView, needed: StringMap): string {
  const { labels, annotations } = pod.metadata
  if (path === 'metadata.labels' || path === 'metadata.annotations') {
    const key = `${DOMAIN}/all-${path.slice('metadata.'.length)}`
    needed[key] ??= formatMap(path === 'metadata.labels' ? labels : annotations)
    return `metadata.annotations['${key}']`
  }
  const [, section, key] = SINGLE_KEY_PATH.exec(path) ?? []
  if (section === 'labels') return `metadata.labels['${translateLabelKey(view, key!)}']`
  if (section === undefined) return path
  const hostKey = translateAnnotationKey(key!)
  if (annotations !== undefined && Object.hasOwn(annotations, key!)) needed[hostKey] = annotations[key!]!
  return `metadata.annotations['${hostKey}']`
}

/** Formats a map as the kubelet writes it to a downward API file. */
function formatMap(map: StringMap | undefined): string {
  return Object.keys(map ?? {})
    .sort()
    .map((key) => `${key}=${goQuote(map![key]!)}`)
    .join('\n')
}
