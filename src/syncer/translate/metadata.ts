/**
 * Labels and annotations of tenants on the host. What could mean something to the host's own objects and programs goes
 * there under a name that only the syncer makes, or not at all; selectors are translated alike.
 *
 * Invariant: two keys of a tenant never become one.
 */
import { createHash } from 'node:crypto'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { TenantView } from '../types.ts'
import { annotations as markKeys, DOMAIN } from '../identity.ts'
import { isAllowedAnnotation, isOwnershipKey } from '../policy/host-keys.ts'
import { matches } from '../policy/host-rules.ts'

/** Labels by which people and tools group what belongs together, on any kind. */
const GROUPING = ['app', 'k8s-app', 'app.kubernetes.io/*', 'helm.sh/chart']
const NAME = 'app.kubernetes.io/name'
const INSTANCE = 'app.kubernetes.io/instance'
/** The older form of `spec.loadBalancerSourceRanges`; the host gets it as that field, unless the field is set. */
export const SOURCE_RANGES_ANNOTATION = 'service.beta.kubernetes.io/load-balancer-source-ranges'
/** Characters of a label's value. */
const MAX_VALUE = 63
/** Annotations to which programs on hosts listen: one that stays behind is worth a word. */
const HEARD = [
  '*.cni.cncf.io/*', '*.cilium.io/*', 'cni.projectcalico.org/*', '*.istio.io/*', 'linkerd.io/*', '*.linkerd.io/*', 'karpenter.sh/*',
  'cluster-autoscaler.kubernetes.io/*', 'service.beta.kubernetes.io/*', 'metallb.*/*', 'external-dns.alpha.kubernetes.io/*',
  'vault.hashicorp.com/*', 'azure.workload.identity/*', 'iam.amazonaws.com/*', 'networking.gke.io/*', 'cloud.google.com/*',
  'io.katacontainers.*', 'dev.gvisor.*', 'io.kubernetes.cri-o.*', 'io.kubernetes.cri.*', 'io.containerd.*', 'io.containers.*',
  'io.microsoft.*', 'run.oci.*', 'org.systemd.*', '*.crio.io', '*.crio.io/*', 'cdi.k8s.io/*', '*.nri.io/*', 'module.wasm.image/*',
  '*.ingress.kubernetes.io/*', 'haproxy.org/*', 'cert-manager.io/*', 'replicator.v1.mittwald.de/*', 'reflector.v1.k8s.emberstack.com/*',
] // prettier-ignore

/** Domains whose keys say something about host objects: a tenant's own of that kind mean nothing there. */
function reserved(key: string): boolean {
  const slash = key.indexOf('/')
  const domain = slash < 0 ? '' : key.slice(0, slash)
  return domain === DOMAIN || domain.endsWith(`.${DOMAIN}`) || domain === 'vcluster.loft.sh'
}

/** The key under which the host has a tenant's label. */
export function labelKey({ tenant, rules }: TenantView, key: string): string {
  const plain =
    tenant.placement.mode === 'namespaces' &&
    !reserved(key) &&
    !isOwnershipKey(key) &&
    !matches(rules.reservedLabels, key)
  return plain ? key : prefixed('label', key)
}

/** The key under which a host pod has an annotation that the pod itself reads. */
export function annotationKey(key: string): string {
  return prefixed('annotation', key)
}

function prefixed(what: string, key: string): string {
  const slash = key.indexOf('/')
  if (slash < 0) return `${what}.${DOMAIN}/${key}`
  const domain = key.slice(0, slash)
  // A domain has at most 253 characters; a hash with a dot before it is no tenant's domain and more of ours.
  const own = domain.length > 200 ? `hash.${createHash('sha256').update(domain).digest('hex').slice(0, 32)}` : domain
  return `${own}.${what}.${DOMAIN}/${key.slice(slash + 1)}`
}

/** A map of labels, or a Service's selector, as the host has it. */
export function hostLabels(view: TenantView, labels: StringMap | undefined): StringMap {
  const out = Object.create(null) as StringMap
  for (const key of Object.keys(labels ?? {})) out[labelKey(view, key)] = labels![key]!
  return out
}

export interface LabelSelector {
  readonly matchLabels?: StringMap
  readonly matchExpressions?: readonly {
    readonly key: string
    readonly operator: string
    readonly values?: readonly string[]
  }[]
}

/** A selector of the tenant's pods as the host has them. */
export function hostSelector(view: TenantView, selector: LabelSelector): LabelSelector {
  const { matchLabels, matchExpressions } = selector
  return {
    ...selector,
    ...(matchLabels !== undefined && { matchLabels: hostLabels(view, matchLabels) }),
    ...(matchExpressions !== undefined && {
      matchExpressions: matchExpressions.map((one) => ({ ...one, key: labelKey(view, one.key) })),
    }),
  }
}

/** Whether the syncer wrote an ownership label under its original key and with the tenant's value, as earlier releases did. */
function hasOriginalLabel({ metadata }: KubeObject, key: string): boolean {
  const { labels = {}, annotations = {} } = metadata
  if (!isOwnershipKey(key) || !Object.hasOwn(labels, key)) return false
  const renamed = labels[prefixed('label', key)]
  return (renamed ?? labels[key]) === labels[key] && (annotations[markKeys.parts] ?? '').includes(`"labels/${key}"`)
}

/** Whether a host pod of an earlier release lacks a renamed ownership label, so that translated selectors miss the pod. */
export function lacksRenamedLabels(pod: KubeObject): boolean {
  const { labels = {} } = pod.metadata
  // The key of this label proves placement `single`, which has always renamed every label.
  if (Object.hasOwn(labels, 'vcluster.loft.sh/namespace')) return false
  for (const key in labels)
    if (hasOriginalLabel(pod, key) && !Object.hasOwn(labels, prefixed('label', key))) return true
  return false
}

/**
 * The labels of a tenant's object on the host.
 *
 * @param host the host object, if it exists
 */
export function carriedLabels(view: TenantView, kind: string, { metadata }: KubeObject, host?: KubeObject): StringMap {
  const { placement } = view.tenant
  const own = metadata.labels ?? {}
  if (kind === 'ConfigMap' || kind === 'Secret') {
    // Programs of the host read such objects of all namespaces by labels: dashboards, clusters, certificates.
    const out = Object.create(null) as StringMap
    if (placement.mode === 'namespaces')
      for (const key of Object.keys(own)) if (matches(GROUPING, key) && !isOwnershipKey(key)) out[key] = own[key]!
    return out
  }
  const out = hostLabels(view, own)
  if (placement.mode === 'namespaces') {
    // Tools that group by instance still find the label, with a value that names no application of the host.
    if (own[INSTANCE]) out[INSTANCE] = placement.sealed(metadata.namespace ?? '', own[INSTANCE], MAX_VALUE)
    // The immutable affinity terms and downward API paths of running pods use the original keys.
    if (kind === 'Pod' && host !== undefined)
      for (const key of Object.keys(own)) if (hasOriginalLabel(host, key)) out[key] = own[key]!
    return out
  }
  // Tools that group by the usual labels find them, with values that no selector of others has.
  const owner = metadata.ownerReferences?.find((o) => o.controller === true)
  const name = own[NAME] || own['app'] || own['k8s-app'] || owner?.name || metadata.name!
  const { namespace = '' } = metadata
  const value = (text: string): string =>
    namespace === '' ? placement.sealed('', text, MAX_VALUE) : placement.name(namespace, text)
  out[NAME] = value(name)
  out[INSTANCE] = value(own[INSTANCE] || name)
  return out
}

/** The annotations that the host gets as they are, and those that somebody there would have listened to. */
export function carriedAnnotations(
  { rules }: TenantView,
  { metadata }: KubeObject,
): { readonly annotations: StringMap; readonly missed: readonly string[] } {
  const annotations = Object.create(null) as StringMap
  const missed: string[] = []
  for (const key of Object.keys(metadata.annotations ?? {})) {
    if (isAllowedAnnotation(rules, key) && (!reserved(key) || key.startsWith(`simulated.${DOMAIN}/`)))
      annotations[key] = metadata.annotations![key]!
    else if (matches(HEARD, key) && key !== SOURCE_RANGES_ANNOTATION) missed.push(key)
  }
  return { annotations, missed }
}
