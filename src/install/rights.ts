/**
 * The manager's RBAC permissions on the host, each with its purpose. test/install/rights.test.ts compares this table
 * with the host's audit log while tenants use every feature, and fails for an unused verb or resource. scripts/chart.ts
 * writes the permissions into the Helm chart.
 */

import { CLUSTER_API } from '../manager/cluster-api/contract.ts'
import { BINDINGS, POLICIES, POLICY_NAME } from '../manager/escalation/policy.ts'
import { LEASE } from '../manager/leader-election/elector.ts'

export interface Right {
  readonly group: string
  readonly resources: readonly string[]
  readonly verbs: readonly string[]
  /** Restricts the rule to these resource names. */
  readonly names?: readonly string[]
  /** The purpose, as printed in the reference. */
  readonly why: string
  /** The clusters that require the permission, if not all do. */
  readonly only?: string
  /** Left out for a manager that is restricted to namespaces, which works without it. */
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

/** Granted in the namespace of the installation, or in each namespace that the manager is restricted to. */
export const OWN_RIGHTS: readonly Right[] = [
  { ...LEASES, verbs: ['create'], why: 'creates the Lease for leader election' },
  { ...LEASES, names: [LEASE], verbs: ['get', 'patch'], why: 'renews the Lease for leader election' },
]

/** Granted on hosts that serve Cluster API. */
export const CLUSTER_API_RIGHTS: readonly Right[] = [
  {
    group: CLUSTER_API.group,
    resources: ['clusters'],
    verbs: ['get', 'list', 'watch'],
    why: 'finds the Cluster that owns a control plane, and whether it is paused',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes', 'tenantryclusters'],
    verbs: ['list', 'watch'],
    why: 'watches the Cluster API objects that it reconciles',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes'],
    verbs: ['patch'],
    why: 'sets the finalizer and the endpoint of a control plane',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes/status', 'tenantryclusters/status'],
    verbs: ['patch'],
    why: 'reports the status of the Cluster API objects',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes/finalizers'],
    verbs: ['update'],
    why: 'makes a control plane the owner of its kubeconfig Secret',
    only: 'OpenShift, and other clusters with the admission plugin OwnerReferencesPermissionEnforcement',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['create', 'delete'],
    why: 'creates and deletes the VirtualCluster of a control plane',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['escalate'],
    why: 'copies the spec of a control plane, which the escalation policy checked when it was written',
  },
]

/** The permissions of the node agent. */
export const NODE_RIGHTS: readonly Right[] = [
  {
    group: '',
    resources: ['pods', 'services'],
    verbs: ['list', 'watch'],
    why: 'finds the pods on its node and the Services to route for them',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices'],
    verbs: ['list', 'watch'],
    why: 'finds the endpoints of those Services',
  },
]

export const RIGHTS: readonly Right[] = [
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['get', 'list', 'watch', 'patch'],
    why: 'watches VirtualClusters and sets their finalizer',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters/status'],
    verbs: ['patch'],
    why: 'reports the status of VirtualClusters',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters/finalizers'],
    verbs: ['update'],
    why: 'makes a VirtualCluster the owner of its kubeconfig Secret',
    only: 'OpenShift, and other clusters with the admission plugin OwnerReferencesPermissionEnforcement',
  },
  {
    ...LEASES,
    names: [LEASE],
    verbs: ['get'],
    why: 'checks whether a manager in another namespace is running',
    wide: true,
  },
  {
    group: 'apiextensions.k8s.io',
    resources: ['customresourcedefinitions'],
    names: [
      'virtualclusters.tenantry.dev',
      ...GATEWAY_API.map((plural) => `${plural}.${GATEWAY}`),
      ...SNAPSHOT_API.map((plural) => `${plural}.${SNAPSHOTS}`),
    ],
    verbs: ['get'],
    why: 'checks that the VirtualCluster CRD matches its version, and copies the Gateway API and volume snapshot CRDs to virtual clusters',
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
    why: 'syncs tenant objects to the host, writes kubeconfig Secrets, and reads the objects that a VirtualCluster references',
  },
  {
    group: '',
    resources: ['pods/status'],
    verbs: ['patch'],
    why: "sets the conditions of tenants' readiness gates",
  },
  {
    group: '',
    resources: ['pods/ephemeralcontainers', 'pods/resize'],
    verbs: ['patch'],
    why: "adds tenants' ephemeral containers and resizes pods in place",
  },
  {
    group: '',
    resources: ['namespaces'],
    verbs: ['get'],
    why: 'makes the namespace the owner of tenant pods, because drains and autoscalers require an owner',
  },
  {
    group: '',
    resources: ['namespaces'],
    verbs: ['list', 'watch', 'create', 'delete'],
    why: 'creates a host namespace for each tenant namespace, with placement "namespaces"',
    wide: true,
  },
  {
    group: '',
    resources: ['serviceaccounts'],
    verbs: ['list', 'watch', 'create', 'delete'],
    why: 'creates the service accounts that tenant pods run as',
  },
  {
    group: '',
    resources: ['resourcequotas', 'limitranges'],
    verbs: ['list'],
    why: 'keeps a host namespace that contains objects of other owners when the tenant deletes its namespace',
    wide: true,
  },
  {
    group: 'rbac.authorization.k8s.io',
    resources: ['rolebindings'],
    verbs: ['list'],
    why: 'keeps a host namespace that contains RoleBindings of other owners when the tenant deletes its namespace',
    wide: true,
  },
  {
    group: '',
    resources: ['nodes'],
    verbs: ['list', 'watch'],
    why: "mirrors the nodes that run a tenant's pods into its virtual cluster",
    wide: true,
  },
  {
    group: 'networking.k8s.io',
    resources: ['networkpolicies'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs tenant NetworkPolicies and enforces network isolation',
  },
  {
    group: 'policy',
    resources: ['poddisruptionbudgets'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs tenant PodDisruptionBudgets, so that drains of host nodes respect them',
  },
  {
    group: '',
    resources: ['persistentvolumeclaims'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs tenant PersistentVolumeClaims, so that the host provisions their volumes',
  },
  {
    group: '',
    resources: ['persistentvolumes'],
    verbs: ['get', 'patch'],
    why: 'rebinds a retained volume when its tenant claims it in another namespace',
    wide: true,
  },
  {
    group: 'storage.k8s.io',
    resources: ['storageclasses', 'volumeattributesclasses'],
    verbs: ['list', 'watch'],
    why: 'mirrors the allowed classes into virtual clusters',
    wide: true,
  },
  {
    group: 'resource.k8s.io',
    resources: ['resourceclaims'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs the ResourceClaims of tenant pods',
  },
  {
    group: 'resource.k8s.io',
    resources: ['deviceclasses'],
    verbs: ['list', 'watch'],
    why: 'mirrors the allowed classes into virtual clusters',
    wide: true,
  },
  {
    group: SNAPSHOTS,
    resources: ['volumesnapshots'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs tenant VolumeSnapshots',
  },
  {
    group: SNAPSHOTS,
    resources: ['volumesnapshotclasses'],
    verbs: ['list', 'watch'],
    why: 'mirrors the allowed classes into virtual clusters',
    wide: true,
  },
  {
    group: '',
    resources: ['events'],
    verbs: ['list', 'watch', 'create', 'patch'],
    why: 'copies the events of tenant pods to virtual clusters, and records events on VirtualClusters',
  },
  {
    group: 'networking.k8s.io',
    resources: ['servicecidrs'],
    verbs: ['list', 'watch'],
    why: 'mirrors the Service IP ranges into virtual clusters',
    wide: true,
  },
  { group: '', resources: ['pods/log'], verbs: ['get'], why: 'serves kubectl logs for tenants' },
  {
    group: '',
    resources: ['pods/exec', 'pods/attach', 'pods/portforward'],
    verbs: ['get', 'create'],
    why: 'serves kubectl exec, cp, attach and port-forward for tenants; the verb depends on the protocol',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs tenant EndpointSlices, routes pods to their API server, and resolves headless Services',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices/restricted'],
    verbs: ['create'],
    why: 'writes pod IP addresses into EndpointSlices',
    only: 'OpenShift',
  },
  {
    group: 'networking.k8s.io',
    resources: ['ingresses'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs tenant Ingresses, and exposes virtual clusters through an Ingress',
  },
  {
    group: 'node.k8s.io',
    resources: ['runtimeclasses'],
    verbs: ['list', 'watch'],
    why: 'mirrors the allowed classes into virtual clusters',
    wide: true,
  },
  {
    group: 'scheduling.k8s.io',
    resources: ['priorityclasses'],
    verbs: ['list', 'watch'],
    why: 'looks up the classes that the host rule priorityClasses names',
    wide: true,
  },
  {
    group: 'networking.k8s.io',
    resources: ['ingressclasses'],
    verbs: ['list', 'watch'],
    why: 'mirrors the allowed classes into virtual clusters',
    wide: true,
  },
  {
    group: GATEWAY,
    resources: GATEWAY_API.filter((plural) => plural !== 'gatewayclasses'),
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    why: 'syncs tenant Gateway API objects, and exposes virtual clusters through a Gateway',
  },
  {
    group: GATEWAY,
    resources: ['gatewayclasses'],
    verbs: ['list', 'watch'],
    why: 'mirrors the allowed classes into virtual clusters',
    wide: true,
  },
  {
    group: 'metrics.k8s.io',
    resources: ['pods'],
    verbs: ['list'],
    why: 'serves pod metrics to tenants, for kubectl top and autoscalers',
    only: 'clusters with a metrics server',
  },
  {
    group: 'metrics.k8s.io',
    resources: ['nodes'],
    verbs: ['list'],
    why: 'serves node metrics to tenants',
    only: 'clusters with a metrics server',
    wide: true,
  },
  {
    group: 'authentication.k8s.io',
    resources: ['tokenreviews'],
    verbs: ['create'],
    why: "authenticates requests for the manager's metrics",
    wide: true,
  },
  {
    group: 'authorization.k8s.io',
    resources: ['subjectaccessreviews'],
    verbs: ['create'],
    why: "authorizes requests for the manager's metrics",
    wide: true,
  },
]
