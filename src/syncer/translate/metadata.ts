/**
 * Translates a tenant's labels, annotations and selectors. A key that host controllers could act on is either renamed
 * into the syncer's domain or dropped. Selectors use the same renaming.
 *
 * Invariant: two different keys of a tenant never map to the same host key.
 */
import { createHash } from 'node:crypto'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { LabelSelector as ApiLabelSelector } from '../../machinery/types/kinds.ts'
import type { DeepReadonly } from '../policy/deep-readonly.ts'
import type { Descriptor, TenantView } from '../types.ts'
import { annotations as markKeys, DOMAIN } from '../identity.ts'
import {
  isAllowedAnnotation,
  isOwnershipKey,
  isReservedKey,
  PATCH_RECORD,
  type PatchedMetadata,
} from '../policy/host-keys.ts'
import { matches } from '../policy/host-rules.ts'

/** Labels that people and tools use to group related objects of any kind. */
const GROUPING_LABELS = ['app', 'k8s-app', 'app.kubernetes.io/*', 'helm.sh/chart']
const NAME_LABEL = 'app.kubernetes.io/name'
const INSTANCE_LABEL = 'app.kubernetes.io/instance'
/** The older form of `spec.loadBalancerSourceRanges`; the host gets it as that field, unless the field is set. */
export const SOURCE_RANGES_ANNOTATION = 'service.beta.kubernetes.io/load-balancer-source-ranges'
/** The maximum length of a label value. */
const MAX_LABEL_VALUE_LENGTH = 63
/** Annotations that common host controllers and runtimes act on. The tenant gets a warning when one is dropped. */
// prettier-ignore
const WELL_KNOWN_HOST_ANNOTATIONS = [
  '*.cni.cncf.io/*', '*.cilium.io/*', 'cni.projectcalico.org/*', '*.istio.io/*', 'linkerd.io/*', '*.linkerd.io/*', 'karpenter.sh/*',
  'cluster-autoscaler.kubernetes.io/*', 'service.beta.kubernetes.io/*', 'metallb.*/*', 'external-dns.alpha.kubernetes.io/*',
  'vault.hashicorp.com/*', 'azure.workload.identity/*', 'iam.amazonaws.com/*', 'networking.gke.io/*', 'cloud.google.com/*',
  'io.katacontainers.*', 'dev.gvisor.*', 'io.kubernetes.cri-o.*', 'io.kubernetes.cri.*', 'io.containerd.*', 'io.containers.*',
  'io.microsoft.*', 'run.oci.*', 'org.systemd.*', '*.crio.io', '*.crio.io/*', 'cdi.k8s.io/*', '*.nri.io/*', 'module.wasm.image/*',
  '*.ingress.kubernetes.io/*', 'haproxy.org/*', 'cert-manager.io/*', 'replicator.v1.mittwald.de/*', 'reflector.v1.k8s.emberstack.com/*',
]

/** Returns the host key of a tenant's label. */
export function translateLabelKey({ tenant, rules }: TenantView, key: string): string {
  const plain =
    tenant.placement.mode === 'namespaces' &&
    !isReservedKey(key) &&
    !isOwnershipKey(key) &&
    !matches(rules.reservedLabels, key)
  return plain ? key : prefixKey('label', key)
}

/** Returns the host key of an annotation that the pod reads through the downward API. */
export function translateAnnotationKey(key: string): string {
  return prefixKey('annotation', key)
}

function prefixKey(what: string, key: string): string {
  const slash = key.indexOf('/')
  if (slash < 0) return `${what}.${DOMAIN}/${key}`
  const domain = key.slice(0, slash)
  // A domain has at most 253 characters, so a long one is replaced by its hash.
  const own = domain.length > 200 ? `hash.${createHash('sha256').update(domain).digest('hex').slice(0, 32)}` : domain
  return `${own}.${what}.${DOMAIN}/${key.slice(slash + 1)}`
}

/** Translates a label map or a Service's selector to host keys. */
export function translateLabels(view: TenantView, labels: StringMap | undefined): StringMap {
  const out = Object.create(null) as StringMap
  for (const key of Object.keys(labels ?? {})) out[translateLabelKey(view, key)] = labels![key]!
  return out
}

export type LabelSelector = DeepReadonly<ApiLabelSelector>

/** Translates a selector of the tenant's pods to host keys. */
export function translateSelector(view: TenantView, selector: LabelSelector): LabelSelector {
  const { matchLabels, matchExpressions } = selector
  return {
    ...selector,
    ...(matchLabels !== undefined && { matchLabels: translateLabels(view, matchLabels) }),
    ...(matchExpressions !== undefined && {
      matchExpressions: matchExpressions.map((one) => ({ ...one, key: translateLabelKey(view, one.key) })),
    }),
  }
}

/** Whether the syncer wrote an ownership label under its original key and with the tenant's value, as earlier releases did. */
function hasOriginalLabel({ metadata }: KubeObject, key: string): boolean {
  const { labels = {}, annotations = {} } = metadata
  if (!isOwnershipKey(key) || !Object.hasOwn(labels, key)) return false
  const renamed = labels[prefixKey('label', key)]
  return (renamed ?? labels[key]) === labels[key] && (annotations[markKeys.parts] ?? '').includes(`"labels/${key}"`)
}

/** Whether a host pod of an earlier release lacks a renamed ownership label, so that translated selectors miss the pod. */
export function lacksRenamedLabels(pod: KubeObject): boolean {
  const { labels = {} } = pod.metadata
  // The key of this label proves placement `single`, which has always renamed every label.
  if (Object.hasOwn(labels, 'vcluster.loft.sh/namespace')) return false
  for (const key in labels)
    if (hasOriginalLabel(pod, key) && !Object.hasOwn(labels, prefixKey('label', key))) return true
  return false
}

/**
 * Returns the labels that a tenant's object has on the host.
 *
 * @param host the host object, if it exists
 */
export function buildHostLabels(
  view: TenantView,
  { hostLabels }: Pick<Descriptor, 'hostLabels'>,
  { metadata }: KubeObject,
  host?: KubeObject,
): StringMap {
  const { placement } = view.tenant
  const own = metadata.labels ?? {}
  if (hostLabels === 'grouping') {
    // Host controllers discover dashboards, clusters and certificates by label in all namespaces.
    const out = Object.create(null) as StringMap
    if (placement.mode === 'namespaces')
      for (const key of Object.keys(own))
        if (matches(GROUPING_LABELS, key) && !isOwnershipKey(key)) out[key] = own[key]!
    return out
  }
  const out = translateLabels(view, own)
  if (placement.mode === 'namespaces') {
    // Tools that group by instance still find the label, with a value that names no application of the host.
    if (own[INSTANCE_LABEL])
      out[INSTANCE_LABEL] = placement.sealedName(metadata.namespace ?? '', own[INSTANCE_LABEL], MAX_LABEL_VALUE_LENGTH)
    // The immutable affinity terms and downward API paths of running pods use the original keys.
    if (hostLabels === 'original' && host !== undefined)
      for (const key of Object.keys(own)) if (hasOriginalLabel(host, key)) out[key] = own[key]!
    return out
  }
  // Tools that group by the recommended labels still find them, with values that no other selector matches.
  const owner = metadata.ownerReferences?.find((o) => o.controller === true)
  // The name of a generated object has a colon, which is invalid in a label.
  const name = own[NAME_LABEL] || own['app'] || own['k8s-app'] || owner?.name || metadata.name!.replace(':', '-')
  const { namespace = '' } = metadata
  const value = (text: string): string =>
    namespace === '' ? placement.sealedName('', text, MAX_LABEL_VALUE_LENGTH) : placement.name(namespace, text)
  out[NAME_LABEL] = value(name)
  out[INSTANCE_LABEL] = value(own[INSTANCE_LABEL] || name)
  return out
}

/** Returns the labels that a patch names. They are meant for the host's software, so they keep their keys. */
export function getPatchedLabels({ labels = {}, [PATCH_RECORD]: record }: PatchedMetadata): StringMap | undefined {
  return record && Object.fromEntries(Object.entries(labels).filter(([key]) => record.labels.has(key)))
}

/**
 * Returns the annotations that are synced unchanged, and the dropped keys that a host controller would have acted on.
 */
export function filterAnnotations(
  { rules }: TenantView,
  { metadata }: KubeObject,
): { readonly annotations: StringMap; readonly missed: readonly string[] } {
  const annotations = Object.create(null) as StringMap
  const missed: string[] = []
  for (const key of Object.keys(metadata.annotations ?? {})) {
    if (isAllowedAnnotation(rules, key, metadata) && (!isReservedKey(key) || key.startsWith(`simulated.${DOMAIN}/`)))
      annotations[key] = metadata.annotations![key]!
    else if (matches(WELL_KNOWN_HOST_ANNOTATIONS, key) && key !== SOURCE_RANGES_ANNOTATION) missed.push(key)
  }
  return { annotations, missed }
}
