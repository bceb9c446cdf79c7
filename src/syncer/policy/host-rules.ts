/**
 * What the operator of the host lets tenants' objects say to it.
 *
 * Annotations go by an allow list, tolerations except those of nodes that the operator keeps, runtime classes and CSI
 * drivers where they are offered. Labels to which programs of the host listen go there under another name; in placement
 * `single` all do, with selectors translated alike, so that no selector of others catches a tenant's pod. What a pod
 * reads of its own metadata is as the tenant wrote it.
 */
import { checkCustomRules, type CustomRules } from './custom-resource-rules.ts'
import { checkShownRules, type ShownRule } from './from-host-rules.ts'
import { equalJson } from '../../machinery/equality.ts'
import { parsePrefix } from '../../machinery/ip.ts'

export interface HostRules {
  /**
   * Annotations that are synced to the host. `*` stands for any text without a slash. A pattern of wildcards alone matches
   * neither the keys of container runtimes (dots and no slash) nor those by which GitOps tools track objects.
   */
  readonly annotations: readonly string[]
  /** Labels by which programs of the host choose pods in any namespace: they are carried under another name. */
  readonly reservedLabels: readonly string[]
  /** Keys of taints that no toleration of a tenant overcomes. */
  readonly reservedTaints: readonly string[]
  /** Runtime classes of the host that pods may ask for. */
  readonly runtimeClasses: readonly string[]
  /** Labels of the host's nodes that tenants see. */
  readonly nodeLabels: readonly string[]
  /** Schedulers of the host that pods may name. A pod with another one waits until somebody in the virtual cluster binds it. */
  readonly schedulers: readonly string[]
  /** CSI drivers whose volumes pods may have inline: what these name is an object of the host's namespace. */
  readonly csiDrivers: readonly string[]
  /**
   * Kinds of volumes (`nfs`, `iscsi` …) that pods may have inline: each names storage outside, where the host's nodes may see
   * what is others'.
   */
  readonly volumes: readonly string[]
  /** Ranges outside the host cluster in which endpoints may be that tenants write themselves. Pods of theirs always may. */
  readonly endpoints: readonly string[]
  /** Ranges from which tenants may request fixed addresses, in `spec.addresses` of a Gateway or `spec.loadBalancerIP`. */
  readonly addresses: readonly string[]
  /** DNS domain of the host's Services. A manager that runs in a pod detects it. */
  readonly clusterDomain: string
  /** Ingress classes of the host that tenants may use: `*` stands for any text. They appear in virtual clusters. */
  readonly ingressClasses: readonly string[]
  /** Gateway classes of the host that tenants may use, likewise. */
  readonly gatewayClasses: readonly string[]
  /** Gateways of the host to which routes of tenants may lead: `namespace/name`, with `*` as above. */
  readonly gateways: readonly string[]
  /** Storage classes of the host that tenants may use, as ingress classes. */
  readonly storageClasses: readonly string[]
  /** Classes of volume attributes that tenants may use, likewise. */
  readonly volumeAttributesClasses: readonly string[]
  /** Classes of volume snapshots that tenants may use, likewise. Where the host has some, virtual clusters have snapshots. */
  readonly volumeSnapshotClasses: readonly string[]
  /** Classes of devices that pods may claim, likewise. */
  readonly deviceClasses: readonly string[]
  /** Priority classes of the host that pods may have, likewise. Pods with one of the tenant's own get the nearest one below. */
  readonly priorityClasses: readonly string[]
  /** Whether classes are offered, too, whose pods evict others: also those of other tenants and of the host. */
  readonly preemption: boolean
  /** Whether pods of DaemonSets run on the host. Each keeps Karpenter from consolidating its node. */
  readonly daemonSets: boolean
  /** Custom resources of the host that tenants may use: its programs work on them. */
  readonly customResources: CustomRules
  /** Objects of the host that virtual clusters show. */
  readonly fromHost: readonly ShownRule[]
  /** Whether a host name in Ingresses and routes is one tenant's alone: who had it first keeps it, the host's own included. */
  readonly exclusiveHosts: boolean
  /** The host's service account that pods run as, which must be in each host namespace. @default one that the syncer makes */
  readonly serviceAccount?: string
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
    // Of which kind a load balancer is, never whose addresses, names or groups it takes.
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
    'istio.io/*', '*.istio.io/*', 'linkerd.io/*', '*.linkerd.io/*', 'cilium.io/*', '*.cilium.io/*', 'projectcalico.org/*',
    'azure.workload.identity/*', 'kueue.x-k8s.io/*', 'admission.datadoghq.com/*', 'karpenter.sh/*', 'pod-template.kyverno.io/*',
  ], // prettier-ignore
  reservedTaints: [
    'node-role.kubernetes.io/*', 'CriticalAddonsOnly', 'node.kubernetes.io/unschedulable', 'node.kubernetes.io/out-of-service',
    'node.cloudprovider.kubernetes.io/*', 'ToBeDeletedByClusterAutoscaler', 'karpenter.sh/*',
  ], // prettier-ignore
  runtimeClasses: [],
  nodeLabels: ['*', '*/*'],
  schedulers: [],
  csiDrivers: [],
  volumes: [],
  endpoints: ['0.0.0.0/0', '::/0'],
  addresses: [],
  clusterDomain: 'cluster.local',
  ingressClasses: [],
  storageClasses: ['*'],
  volumeAttributesClasses: ['*'],
  volumeSnapshotClasses: ['*'],
  deviceClasses: [],
  gatewayClasses: [],
  gateways: [],
  priorityClasses: [],
  preemption: false,
  daemonSets: true,
  customResources: {},
  fromHost: [],
  exclusiveHosts: false,
}

/** Rules that are not as they are by default. */
export function chosenRules(rules: HostRules): Partial<HostRules> {
  return Object.fromEntries(
    Object.entries(rules).filter(([name, rule]) => !equalJson(rule, defaultRules[name as keyof HostRules])),
  )
}

/** Whether virtual clusters get definitions of the host. */
export const givesDefinitions = (rules: HostRules): boolean =>
  offersGateways(rules) || Object.keys(rules.customResources).length + rules.fromHost.length > 0

/** Whether anything of the Gateway API is offered. */
export const offersGateways = ({ gatewayClasses, gateways }: HostRules): boolean =>
  gatewayClasses.length + gateways.length > 0

/** What each rule is. */
const TYPES: Readonly<Record<keyof HostRules, 'texts' | 'ranges' | 'switch' | 'text' | 'custom' | 'shown'>> = {
  annotations: 'texts',
  reservedLabels: 'texts',
  reservedTaints: 'texts',
  runtimeClasses: 'texts',
  nodeLabels: 'texts',
  schedulers: 'texts',
  csiDrivers: 'texts',
  volumes: 'texts',
  endpoints: 'ranges',
  addresses: 'ranges',
  clusterDomain: 'text',
  ingressClasses: 'texts',
  storageClasses: 'texts',
  volumeAttributesClasses: 'texts',
  volumeSnapshotClasses: 'texts',
  deviceClasses: 'texts',
  gatewayClasses: 'texts',
  gateways: 'texts',
  priorityClasses: 'texts',
  preemption: 'switch',
  daemonSets: 'switch',
  customResources: 'custom',
  fromHost: 'shown',
  exclusiveHosts: 'switch',
  serviceAccount: 'text',
}

/** Rules that somebody wrote. @throws TypeError that says what is wrong, and what could stand there */
export function checkRules(value: unknown): Partial<HostRules> {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new TypeError('rules are an object, such as {"ingressClasses": ["public"]}')
  for (const [key, rule] of Object.entries(value)) {
    const type = Object.hasOwn(TYPES, key) ? TYPES[key as keyof HostRules] : undefined
    if (type === undefined) throw new TypeError(`there is no rule ${key}; there are ${Object.keys(TYPES).join(', ')}`)
    if (type === 'switch' && typeof rule !== 'boolean') throw new TypeError(`${key} is true or false`)
    if (type === 'text' && typeof rule !== 'string') throw new TypeError(`${key} is a text`)
    if (type === 'custom') checkCustomRules(rule)
    if (type === 'shown') checkShownRules(rule)
    if (type !== 'texts' && type !== 'ranges') continue
    if (rule === null)
      throw new TypeError(`${key} is empty; it must be a list of strings: write [] for none, or remove the key`)
    if (!Array.isArray(rule) || rule.some((one) => typeof one !== 'string'))
      throw new TypeError(`${key} is a list of texts`)
    const wrong = type === 'ranges' && rule.find((range: string) => parsePrefix(range) === undefined)
    if (wrong !== false && wrong !== undefined)
      throw new TypeError(`${key}: ${JSON.stringify(wrong)} is no address range, such as 10.0.0.0/8`)
  }
  return value
}

/** Whether one of the patterns is the key. A domain and a name are compared each by itself. */
export function matches(patterns: readonly string[], key: string): boolean {
  const slash = key.indexOf('/')
  return patterns.some((pattern) => {
    const at = pattern.indexOf('/')
    if (at < 0 || slash < 0) return at === slash && glob(pattern, key)
    return glob(pattern.slice(0, at), key.slice(0, slash)) && glob(pattern.slice(at + 1), key.slice(slash + 1))
  })
}

/** `*` is any text, also none. Goes through the text once for each piece: no pattern takes long. */
function glob(pattern: string, text: string): boolean {
  if (!pattern.includes('*')) return pattern === text
  const pieces = pattern.split('*')
  const first = pieces.shift()!
  const last = pieces.pop()!
  if (!text.startsWith(first)) return false
  let at = first.length
  for (const piece of pieces) {
    const found = text.indexOf(piece, at)
    if (found < 0) return false
    at = found + piece.length
  }
  return text.length - at >= last.length && text.endsWith(last)
}

/** Keys of taints that no toleration of a tenant overcomes. Nodes that are one virtual cluster's alone have one of ours. */
export function keptTaints({ reservedTaints }: HostRules): readonly string[] {
  return [...reservedTaints, 'tenantry.dev/*']
}
