/**
 * What the manager may do on the host: one table, each entry with its reason. test/install/rights.test.ts reads in the
 * host's audit log what the manager asks for while tenants use all there is, and fails for a verb or a resource that
 * nobody needs. scripts/chart.ts writes them into the Helm chart.
 */

import { CLUSTER_API } from '../manager/cluster-api/contract.ts'
import { BINDINGS, POLICIES, POLICY_NAME } from '../manager/escalation/policy.ts'
import { LEASE } from '../manager/leader-election/elector.ts'

export interface Right {
  readonly group: string
  readonly resources: readonly string[]
  readonly verbs: readonly string[]
  /** Only objects of these names. */
  readonly names?: readonly string[]
  /** What the manager does with it. */
  readonly why: string
  /** Clusters that ask for it; others do not. */
  readonly only?: string
  /** Not given to a manager that works in named namespaces, and not missed there. */
  readonly wide?: true
}

const TENANTRY = 'tenantry.dev'
const GATEWAY = 'gateway.networking.k8s.io'
const GATEWAY_API = [
  'gatewayclasses',
  'gateways',
  'httproutes',
  'grpcroutes',
  'tlsroutes',
  'tcproutes',
  'referencegrants',
]
const SNAPSHOTS = 'snapshot.storage.k8s.io'
const SNAPSHOT_API = ['volumesnapshots', 'volumesnapshotclasses', 'volumesnapshotcontents']
const LEASES = { group: 'coordination.k8s.io', resources: ['leases'] } as const

/** In the namespace of the installation, or in those that are named. */
export const OWN_RIGHTS: readonly Right[] = [
  { ...LEASES, verbs: ['create'], why: 'makes the Lease by which it is the only one that writes' },
  { ...LEASES, names: [LEASE], verbs: ['get', 'patch'], why: 'renews it' },
]

/** On clusters that serve the Cluster API. */
export const CLUSTER_API_RIGHTS: readonly Right[] = [
  {
    group: CLUSTER_API.group,
    resources: ['clusters'],
    verbs: ['get', 'list', 'watch'],
    why: 'sees whose control planes are, and whether they are paused',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes', 'tenantryclusters'],
    verbs: ['list', 'watch'],
    why: 'reads what is asked for',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes'],
    verbs: ['patch'],
    why: 'puts its finalizer and the endpoint on them',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes/status', 'tenantryclusters/status'],
    verbs: ['patch'],
    why: 'says how they are',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes/finalizers'],
    verbs: ['update'],
    why: 'makes a control plane the owner of its kubeconfig',
    only: 'OpenShift, and others with the admission plug-in OwnerReferencesPermissionEnforcement',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['create', 'delete'],
    why: 'makes that of a control plane',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['escalate'],
    why: 'copies the spec of a control plane, which the escalation policy checked when it was written',
  },
]

/** Of `tenantry node`, on each node. */
export const NODE_RIGHTS: readonly Right[] = [
  {
    group: '',
    resources: ['pods', 'services'],
    verbs: ['list', 'watch'],
    why: 'sees which pods of its node it leads, and to what',
  },
  { group: 'discovery.k8s.io', resources: ['endpointslices'], verbs: ['list', 'watch'], why: 'and where that is' },
]

export const RIGHTS: readonly Right[] = [
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['get', 'list', 'watch', 'patch'],
    why: 'reads what is asked for, and puts its finalizer on it',
  },
  { group: TENANTRY, resources: ['virtualclusters/status'], verbs: ['patch'], why: 'says how they are' },
  {
    group: TENANTRY,
    resources: ['virtualclusters/finalizers'],
    verbs: ['update'],
    why: 'makes a VirtualCluster the owner of its kubeconfig',
    only: 'OpenShift, and others with the admission plug-in OwnerReferencesPermissionEnforcement',
  },
  { ...LEASES, names: [LEASE], verbs: ['get'], why: 'sees whether another manager works', wide: true },
  {
    group: 'apiextensions.k8s.io',
    resources: ['customresourcedefinitions'],
    names: [
      'virtualclusters.tenantry.dev',
      ...GATEWAY_API.map((plural) => `${plural}.${GATEWAY}`),
      ...SNAPSHOT_API.map((plural) => `${plural}.${SNAPSHOTS}`),
    ],
    verbs: ['get'],
    why: 'looks whether the definition of VirtualCluster is the one that it knows, gives tenants those of the Gateway API and of volume snapshots',
    wide: true,
  },
  {
    group: POLICIES.group,
    resources: [POLICIES.resource, BINDINGS.resource],
    names: [POLICY_NAME],
    verbs: ['get'],
    why: "warns if the escalation policy is missing or does not match the manager's defaults",
    wide: true,
  },
  {
    group: '',
    resources: ['pods', 'services', 'configmaps', 'secrets'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'carries those of tenants, writes kubeconfigs, reads what a VirtualCluster refers to',
  },
  {
    group: '',
    resources: ['pods/status'],
    verbs: ['patch'],
    why: "sets conditions that tenants' readiness gates wait for",
  },
  {
    group: '',
    resources: ['pods/ephemeralcontainers', 'pods/resize'],
    verbs: ['patch'],
    why: "adds tenants' debug containers, and changes resources in place",
  },
  {
    group: '',
    resources: ['namespaces'],
    verbs: ['get'],
    why: "makes the namespace the owner of tenants' pods, as drains and autoscalers want it",
  },
  {
    group: '',
    resources: ['namespaces'],
    verbs: ['list', 'watch', 'create', 'delete'],
    why: 'makes one for each namespace of a tenant, with placement "namespaces"',
    wide: true,
  },
  {
    group: '',
    resources: ['serviceaccounts'],
    verbs: ['list', 'watch', 'create', 'delete'],
    why: "makes those that tenants' pods run as",
  },
  {
    group: '',
    resources: ['resourcequotas', 'limitranges'],
    verbs: ['list'],
    why: 'keeps a namespace in which others have something when its tenant deletes it',
    wide: true,
  },
  { group: 'rbac.authorization.k8s.io', resources: ['rolebindings'], verbs: ['list'], why: 'the same', wide: true },
  {
    group: '',
    resources: ['nodes'],
    verbs: ['list', 'watch'],
    why: 'shows tenants the nodes of their pods',
    wide: true,
  },
  {
    group: 'networking.k8s.io',
    resources: ['networkpolicies'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: "carries those of tenants, has walls around tenants' networks",
  },
  {
    group: 'policy',
    resources: ['poddisruptionbudgets'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: "lets drains of the host's nodes keep to budgets of tenants",
  },
  {
    group: '',
    resources: ['persistentvolumeclaims'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: "has the host make volumes for tenants' claims",
  },
  {
    group: '',
    resources: ['persistentvolumes'],
    verbs: ['get', 'patch'],
    why: 'moves a retained volume when its tenant claims it in another namespace',
    wide: true,
  },
  {
    group: 'storage.k8s.io',
    resources: ['storageclasses', 'volumeattributesclasses'],
    verbs: ['list', 'watch'],
    why: 'shows tenants those that they may use',
    wide: true,
  },
  {
    group: 'resource.k8s.io',
    resources: ['resourceclaims'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: "claims devices for tenants' pods",
  },
  {
    group: 'resource.k8s.io',
    resources: ['deviceclasses'],
    verbs: ['list', 'watch'],
    why: 'shows tenants those that they may use',
    wide: true,
  },
  {
    group: SNAPSHOTS,
    resources: ['volumesnapshots'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: "has the host take snapshots of tenants' volumes",
  },
  {
    group: SNAPSHOTS,
    resources: ['volumesnapshotclasses'],
    verbs: ['list', 'watch'],
    why: 'shows tenants those that they may use',
    wide: true,
  },
  {
    group: '',
    resources: ['events'],
    verbs: ['list', 'watch', 'create', 'patch'],
    why: "brings events of tenants' pods to them, and writes its own on VirtualClusters",
  },
  {
    group: 'networking.k8s.io',
    resources: ['servicecidrs'],
    verbs: ['list', 'watch'],
    why: 'shows tenants from which ranges their Services get addresses',
    wide: true,
  },
  { group: '', resources: ['pods/log'], verbs: ['get'], why: 'kubectl logs of tenants' },
  {
    group: '',
    resources: ['pods/exec', 'pods/attach', 'pods/portforward'],
    verbs: ['get', 'create'],
    why: 'kubectl exec, cp, attach and port-forward of tenants; which verb depends on the protocol',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'carries those that tenants write, leads pods to their API server, finds those behind headless Services',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices/restricted'],
    verbs: ['create'],
    why: 'puts addresses of pods there',
    only: 'OpenShift',
  },
  {
    group: 'networking.k8s.io',
    resources: ['ingresses'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'carries those of tenants, leads to virtual clusters that are exposed by one',
  },
  {
    group: 'node.k8s.io',
    resources: ['runtimeclasses'],
    verbs: ['list', 'watch'],
    why: 'shows tenants those that their pods may name',
    wide: true,
  },
  {
    group: 'scheduling.k8s.io',
    resources: ['priorityclasses'],
    verbs: ['list', 'watch'],
    why: 'finds those that the rule priorityClasses names',
    wide: true,
  },
  {
    group: 'networking.k8s.io',
    resources: ['ingressclasses'],
    verbs: ['list', 'watch'],
    why: 'shows tenants those that they may use',
    wide: true,
  },
  {
    group: GATEWAY,
    resources: GATEWAY_API.filter((plural) => plural !== 'gatewayclasses'),
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'the same by the Gateway API',
  },
  {
    group: GATEWAY,
    resources: ['gatewayclasses'],
    verbs: ['list', 'watch'],
    why: 'shows tenants those that they may use',
    wide: true,
  },
  {
    group: 'metrics.k8s.io',
    resources: ['pods'],
    verbs: ['list'],
    why: 'kubectl top and autoscalers of tenants',
    only: 'clusters with a metrics server',
  },
  {
    group: 'metrics.k8s.io',
    resources: ['nodes'],
    verbs: ['list'],
    why: 'the same for nodes',
    only: 'clusters with a metrics server',
    wide: true,
  },
  {
    group: 'authentication.k8s.io',
    resources: ['tokenreviews'],
    verbs: ['create'],
    why: 'finds out who wants to get its metrics',
    wide: true,
  },
  {
    group: 'authorization.k8s.io',
    resources: ['subjectaccessreviews'],
    verbs: ['create'],
    why: 'and whether he may',
    wide: true,
  },
]
