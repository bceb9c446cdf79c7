/**
 * Host rules: the host administrator's policy for what tenants' objects may use on the host.
 *
 * Annotations, runtime classes and CSI drivers need to be allowed. Tolerations are synced unless their taint is
 * reserved. Labels that host controllers act on are renamed. In placement `single` all labels are renamed, and
 * selectors with them, so that no foreign selector matches a tenant's pod. Through the downward API a pod still reads
 * its metadata as the tenant wrote it.
 */
import type { ClassRule, ClassSelectors } from './class-selectors.ts'
import type { CustomRules } from './custom-resource-rules.ts'
import type { FromHostRule } from './from-host-rules.ts'
import type { NamespaceRules } from './namespace-metadata.ts'
import type { WorkloadIdentityRule } from './workload-identity.ts'
import type { ServiceMapping } from './service-mappings.ts'
import { equalJson } from '../../machinery/equality.ts'
import { matchGlob } from '../../machinery/glob.ts'
import type { ImageMirrors } from './image-mirrors.ts'
import type { PatchRule } from './patches/rule.ts'

export interface HostRules extends NamespaceRules {
  /**
   * Annotations that are synced to the host. `*` matches any string without a slash. A pattern of wildcards alone
   * matches neither the keys of container runtimes (dots and no slash) nor those by which GitOps tools track objects.
   */
  readonly annotations: readonly string[]
  /** Labels by which host controllers select pods in any namespace. They are renamed on the host. */
  readonly reservedLabels: readonly string[]
  /** Keys of taints that tenants cannot tolerate. */
  readonly reservedTaints: readonly string[]
  /** Host runtime classes that pods may use. */
  readonly runtimeClasses: readonly string[]
  /** Labels of the host's nodes that are visible to tenants. */
  readonly nodeLabels: readonly string[]
  /**
   * Host schedulers that pods may name. A pod that names another scheduler waits until it is bound in the virtual
   * cluster.
   */
  readonly schedulers: readonly string[]
  /**
   * CSI drivers that pods may use for inline volumes. Names in such a volume refer to objects in the host namespace.
   */
  readonly csiDrivers: readonly string[]
  /**
   * Inline volume types that pods may use, such as `nfs` or `iscsi`. They mount external storage with the access of the
   * host's nodes, which may include other tenants' data.
   */
  readonly volumes: readonly string[]
  /** External CIDRs that tenant-written endpoints may point to. The tenant's own pods are always allowed. */
  readonly endpoints: readonly string[]
  /** Ranges from which tenants may request fixed addresses, in `spec.addresses` of a Gateway or `spec.loadBalancerIP`. */
  readonly addresses: readonly string[]
  /**
   * Names and addresses outside the cluster that the host's ingress controllers may connect to for a tenant. `*` alone
   * matches neither private addresses nor the names of private networks.
   */
  readonly externalNames: readonly string[]
  /** DNS domain of the host's Services. A manager that runs in a pod detects it. */
  readonly clusterDomain: string
  /**
   * Host ingress classes that tenants may use. `*` matches any string. The classes are mirrored into virtual clusters.
   */
  readonly ingressClasses: readonly string[]
  /** Host names that Ingresses, routes and Gateways may use, such as `*.{name}.apps.example`. `*` alone allows all. */
  readonly hostNames: readonly string[]
  /** Patterns of the host gateway classes that tenants may use. */
  readonly gatewayClasses: readonly string[]
  /** Host Gateways that tenants' routes may attach to, as `namespace/name`. `*` matches any string. */
  readonly gateways: readonly string[]
  /** Patterns of the host storage classes that tenants may use. */
  readonly storageClasses: readonly string[]
  /** Patterns of the host VolumeAttributesClasses that tenants may use. */
  readonly volumeAttributesClasses: readonly string[]
  /**
   * Patterns of the host VolumeSnapshotClasses that tenants may use. If the host has any, virtual clusters support
   * snapshots.
   */
  readonly volumeSnapshotClasses: readonly string[]
  /** Patterns of the host DeviceClasses that pods may claim. */
  readonly deviceClasses: readonly string[]
  /**
   * Patterns of the host priority classes that pods may use. A tenant's own class maps to the nearest one at or below
   * its value.
   */
  readonly priorityClasses: readonly string[]
  /** Classes that tenants may use in addition to the named ones. A selector replaces the list `['*']`. */
  readonly classSelectors: ClassSelectors
  /** Whether preempting priority classes are allowed. Their pods can preempt pods of other tenants and of the host. */
  readonly preemption: boolean
  /** Changes to the fields of synced objects, in the order in which they are applied. */
  readonly patches: readonly PatchRule[]
  /** Mirrors from which the host pulls the images of pods, by registry or repository prefix. */
  readonly imageMirrors: ImageMirrors
  /** Whether pods of DaemonSets run on the host. */
  readonly daemonSets: boolean
  /** Custom resources that tenants may use. They are synced to the host, whose controllers reconcile them. */
  readonly customResources: CustomRules
  /** Host objects that are mirrored into virtual clusters. */
  readonly fromHost: readonly FromHostRule[]
  /** Host Services that are mirrored into virtual clusters, and that network isolation allows. */
  readonly hostServices: readonly ServiceMapping[]
  /** Services of virtual clusters that get a second name on the host. */
  readonly publishedServices: readonly ServiceMapping[]
  /** Patterns of the other host namespaces to which `spec.kubeconfigSecrets` may write. */
  readonly kubeconfigNamespaces: readonly string[]
  /**
   * Whether a host name in Ingresses and routes is exclusive to its first holder, which may be a tenant or the host.
   */
  readonly exclusiveHosts: boolean
  /**
   * The host ServiceAccount that pods run as. It must exist in each host namespace. @default an account that the syncer
   * creates
   */
  readonly serviceAccount?: string
  /** Gives each ServiceAccount that pods use its own host account, in place of `serviceAccount`. @default off */
  readonly workloadIdentity?: WorkloadIdentityRule
}

export const defaultRules: HostRules = {
  annotations: [
    // Keys with neither a slash nor a dot are private to their author: see host-keys.ts.
    '*',
    'simulated.tenantry.dev/*',
    'kubectl.kubernetes.io/default-container',
    'container.apparmor.security.beta.kubernetes.io/*',
    'prometheus.io/*',
    'service.kubernetes.io/topology-mode',
    // These choose the type of a load balancer. Annotations that claim addresses, names or groups are not allowed.
    'service.beta.kubernetes.io/aws-load-balancer-type',
    'service.beta.kubernetes.io/aws-load-balancer-internal',
    'service.beta.kubernetes.io/aws-load-balancer-scheme',
    'service.beta.kubernetes.io/aws-load-balancer-nlb-target-type',
    'service.beta.kubernetes.io/aws-load-balancer-backend-protocol',
    'service.beta.kubernetes.io/aws-load-balancer-healthcheck-*',
    'service.beta.kubernetes.io/azure-load-balancer-internal',
    'service.beta.kubernetes.io/azure-load-balancer-health-probe-*',
    'cloud.google.com/load-balancer-type',
    'networking.gke.io/load-balancer-type',
    // Charts set the annotation for an internal load balancer of several clouds at once.
    'service.beta.kubernetes.io/openstack-internal-load-balancer',
    'service.beta.kubernetes.io/oci-load-balancer-internal',
    'oci-network-load-balancer.oraclecloud.com/internal',
    'service.beta.kubernetes.io/alibaba-cloud-loadbalancer-address-type',
    'service.kubernetes.io/ibm-load-balancer-cloud-provider-ip-type',
  ],
  reservedLabels: [
    'istio.io/*',
    '*.istio.io/*',
    'linkerd.io/*',
    '*.linkerd.io/*',
    'cilium.io/*',
    '*.cilium.io/*',
    'projectcalico.org/*',
    'azure.workload.identity/*',
    'kueue.x-k8s.io/*',
    'admission.datadoghq.com/*',
    'karpenter.sh/*',
    'pod-template.kyverno.io/*',
  ],
  reservedTaints: [
    'node-role.kubernetes.io/*',
    'CriticalAddonsOnly',
    'node.kubernetes.io/unschedulable',
    'node.kubernetes.io/out-of-service',
    'node.cloudprovider.kubernetes.io/*',
    'ToBeDeletedByClusterAutoscaler',
    'karpenter.sh/*',
  ],
  runtimeClasses: [],
  nodeLabels: ['*', '*/*'],
  schedulers: [],
  csiDrivers: [],
  volumes: [],
  endpoints: ['0.0.0.0/0', '::/0'],
  addresses: [],
  externalNames: ['*'],
  clusterDomain: 'cluster.local',
  ingressClasses: [],
  hostNames: ['*'],
  namespaceLabels: {},
  namespaceAnnotations: {},
  storageClasses: ['*'],
  volumeAttributesClasses: ['*'],
  volumeSnapshotClasses: ['*'],
  deviceClasses: [],
  gatewayClasses: [],
  gateways: [],
  priorityClasses: [],
  classSelectors: {},
  preemption: false,
  patches: [],
  imageMirrors: {},
  daemonSets: true,
  customResources: {},
  fromHost: [],
  hostServices: [],
  publishedServices: [],
  kubeconfigNamespaces: [],
  exclusiveHosts: false,
}

/** Returns the rules that differ from the defaults. */
export function getNonDefaultRules(rules: HostRules): Partial<HostRules> {
  return Object.fromEntries(
    Object.entries(rules).filter(([name, rule]) => !equalJson(rule, defaultRules[name as keyof HostRules])),
  )
}

/** Whether any host CRDs are copied to virtual clusters. */
export const copiesCrds = (rules: HostRules): boolean =>
  allowsGateways(rules) || Object.keys(rules.customResources).length + rules.fromHost.length > 0

/** Whether the rules allow any gateway class or Gateway. */
export const allowsGateways = (rules: HostRules): boolean =>
  offersClasses(rules, 'gatewayClasses') || rules.gateways.length > 0

/** Whether the rules may offer any class of a kind, by name or by label. */
export const offersClasses = (rules: HostRules, rule: ClassRule): boolean =>
  rules[rule].length > 0 || rules.classSelectors[rule] !== undefined

/** Whether controllers of the host may route requests to tenants' Services. */
export const routesForTenants = (rules: HostRules): boolean =>
  allowsGateways(rules) || offersClasses(rules, 'ingressClasses') || Object.keys(rules.customResources).length > 0

/** Whether a key matches one of the patterns. The parts before and after the slash are matched separately. */
export function matches(patterns: readonly string[], key: string): boolean {
  const slash = key.indexOf('/')
  return patterns.some((pattern) => {
    const at = pattern.indexOf('/')
    if (at < 0 || slash < 0) return at === slash && matchGlob(pattern, key)
    return (
      matchGlob(pattern.slice(0, at), key.slice(0, slash)) && matchGlob(pattern.slice(at + 1), key.slice(slash + 1))
    )
  })
}

/**
 * Returns the patterns of taints that tenants cannot tolerate. A `tenantry.dev/` taint dedicates a node to one virtual
 * cluster.
 */
export function getReservedTaints({ reservedTaints }: HostRules): readonly string[] {
  return [...reservedTaints, 'tenantry.dev/*']
}
