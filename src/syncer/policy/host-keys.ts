/** Label and annotation keys by which software on the host takes over an object or configures a container runtime. */
import { matches, type HostRules } from './host-rules.ts'
import type { KubeObject, ObjectMeta } from '../../machinery/object.ts'
import { DOMAIN } from '../identity.ts'

/** Domains, with their subdomains, under which deployment tools record which objects they adopt and prune. */
// prettier-ignore
const OWNERSHIP_DOMAINS: readonly string[] = [
  'argocd.argoproj.io', 'fluxcd.io', 'fluxcd.controlplane.io', 'meta.helm.sh', 'k14s.io', 'carvel.dev', 'objectset.rio.cattle.io',
  'fleet.cattle.io', 'applyset.kubernetes.io', 'applyset.k8s.io', 'addonmanager.kubernetes.io', 'configmanagement.gke.io',
  'configsync.gke.io', 'config.k8s.io', 'cli-utils.sigs.k8s.io', 'tanka.dev', 'kubecfg.ksonnet.io', 'qbec.io', 'kluctl.io',
  'timoni.sh', 'werf.io', 'skaffold.dev', 'spinnaker.io', 'pipecd.dev', 'app.oam.dev', 'projectsveltos.io',
  'apps.open-cluster-management.io', 'resources.gardener.cloud',
]
const OWNERSHIP_KEYS: ReadonlySet<string> = new Set([
  'app.kubernetes.io/instance',
  'app.kubernetes.io/managed-by',
  'kubectl.kubernetes.io/last-applied-configuration',
])

/** Domains of annotations that container runtimes and their plug-ins read. Most of their keys have dots and no slash instead. */
// prettier-ignore
const RUNTIME_DOMAINS: readonly string[] = [
  'cdi.k8s.io', 'crio.io', 'nri.io', 'resources.beta.kubernetes.io', 'module.wasm.image', 'containerd.io', 'gvisor.dev',
  'katacontainers.io',
]

/** Compiles a test for keys whose prefix is one of the domains or a subdomain. Every label of every pod passes it. */
function compileDomains(domains: readonly string[]): RegExp {
  return new RegExp(`(?:^|\\.)(?:${domains.join('|').replaceAll('.', '\\.')})/`)
}

const OWNERSHIP = compileDomains(OWNERSHIP_DOMAINS)
const RUNTIME = compileDomains(RUNTIME_DOMAINS)

/** Whether a GitOps or deployment tool on the host would count an object with this label or annotation as its own. */
export function isOwnershipKey(key: string): boolean {
  return key.includes('/') && (OWNERSHIP_KEYS.has(key) || OWNERSHIP.test(key))
}

/** Kata, gVisor, CRI-O, containerd, crun and runc use reverse domain names, such as `io.katacontainers.config_path`. */
const mayConfigureRuntime = (key: string): boolean => (key.includes('/') ? RUNTIME.test(key) : key.includes('.'))

const isCatchAll = (pattern: string): boolean => pattern === '*' || pattern === '*/*'

/**
 * Whether a key is in a domain that describes host objects. A tenant's key in such a domain must have no effect there.
 */
export function isReservedKey(key: string): boolean {
  const slash = key.indexOf('/')
  const domain = slash < 0 ? '' : key.slice(0, slash)
  return domain === DOMAIN || domain.endsWith(`.${DOMAIN}`) || domain === 'vcluster.loft.sh'
}

/** Marks the metadata of a patched copy of a tenant's object. A symbol survives spreading, and no JSON can contain it. */
export const PATCH_RECORD = Symbol('patches')

export interface PatchedMetadata extends ObjectMeta {
  /** The keys that a patch names, which the host administrator has thereby allowed, and the tenant's own object. */
  readonly [PATCH_RECORD]?: {
    readonly labels: ReadonlySet<string>
    readonly annotations: ReadonlySet<string>
    readonly original: KubeObject
  }
}

/**
 * Whether the rule `annotations` or a patch of the object allows a key. Runtime and ownership keys need a pattern that is no
 * catch-all.
 */
export function isAllowedAnnotation(
  { annotations }: Pick<HostRules, 'annotations'>,
  key: string,
  metadata?: PatchedMetadata,
): boolean {
  if (metadata?.[PATCH_RECORD]?.annotations.has(key) === true) return true
  if (!matches(annotations, key)) return false
  if (!mayConfigureRuntime(key) && !isOwnershipKey(key)) return true
  return annotations.some((pattern) => !isCatchAll(pattern) && matches([pattern], key))
}
