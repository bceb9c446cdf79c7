/**
 * The manager's RBAC permissions on the host, each with its purpose. test/install/rbac.test.ts compares this table
 * with the host's audit log while tenants use every feature, and fails for an unused verb or resource. scripts/chart.ts
 * writes the permissions into the Helm chart.
 */

import { CLUSTER_API } from '../manager/cluster-api/contract.ts'
import { POD_TEMPLATE_NAME } from '../manager/engines/remote/protocol.ts'
import { FORK_POLICY_NAME } from '../manager/escalation/fork-policy.ts'
import { BINDINGS, CLASS_POLICY_NAME, POLICIES, POLICY_NAME } from '../manager/escalation/policy.ts'
import { MANAGER_LEASE_NAME } from '../manager/leader-election/elector.ts'
import { STORE_LEASE_NAME } from '../manager/state/store-mark.ts'
import { DNS_KEY_SECRET_NAME } from '../manager/networking/installation.ts'

export interface Permission {
  readonly group: string
  readonly resources: readonly string[]
  readonly verbs: readonly string[]
  /** Restricts the rule to these resource names. */
  readonly names?: readonly string[]
  /** The purpose, as printed in the reference. */
  readonly purpose: string
  /** The clusters that require the permission, if not all do. */
  readonly only?: string
  /** Left out for a manager that is restricted to namespaces, which works without it. */
  readonly clusterWide?: true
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
  'backendtlspolicies',
  'referencegrants',
]
const SNAPSHOTS = 'snapshot.storage.k8s.io'
const SNAPSHOT_API = ['volumesnapshots', 'volumesnapshotclasses', 'volumesnapshotcontents']
const LEASES = { group: 'coordination.k8s.io', resources: ['leases'] } as const

/** Granted in the namespace of the installation, or in each namespace that the manager is restricted to. */
export const LEASE_PERMISSIONS: readonly Permission[] = [
  { ...LEASES, verbs: ['create'], purpose: 'creates the Lease for leader election' },
  { ...LEASES, names: [MANAGER_LEASE_NAME], verbs: ['get', 'patch'], purpose: 'renews the Lease for leader election' },
  {
    ...LEASES,
    names: [STORE_LEASE_NAME],
    verbs: ['get', 'patch'],
    purpose: 'notices that its store was restored, or that its settings are weaker than before',
  },
  {
    ...LEASES,
    names: [MANAGER_LEASE_NAME],
    verbs: ['list', 'watch'],
    purpose: 'receives the requests of "tenantry orphans"',
  },
]

/** Granted on hosts that serve Cluster API. */
export const CLUSTER_API_PERMISSIONS: readonly Permission[] = [
  {
    group: CLUSTER_API.group,
    resources: ['clusters'],
    verbs: ['get', 'list', 'watch'],
    purpose: 'finds the Cluster that owns a control plane, and whether it is paused',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes', 'tenantryclusters'],
    verbs: ['list', 'watch'],
    purpose: 'watches the Cluster API objects that it reconciles',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes'],
    verbs: ['patch'],
    purpose: 'sets the finalizer and the endpoint of a control plane',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes/status', 'tenantryclusters/status'],
    verbs: ['patch'],
    purpose: 'reports the status of the Cluster API objects',
  },
  {
    group: TENANTRY,
    resources: ['tenantrycontrolplanes/finalizers'],
    verbs: ['update'],
    purpose: 'makes a control plane the owner of its kubeconfig Secret',
    only: 'OpenShift, and other clusters with the admission plugin OwnerReferencesPermissionEnforcement',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['create', 'delete'],
    purpose: 'creates and deletes the VirtualCluster of a control plane',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['escalate'],
    purpose: 'copies the spec of a control plane, which the escalation policy checked when it was written',
  },
]

const SLICES = { group: 'discovery.k8s.io', resources: ['endpointslices'] } as const
const DNS_KEY = { group: '', resources: ['secrets'], names: [DNS_KEY_SECRET_NAME] } as const

/** Granted to the DNS pods in all namespaces, or in each namespace that the manager is restricted to. */
export const DNS_POD_PERMISSIONS: readonly Permission[] = [
  {
    ...SLICES,
    verbs: ['list', 'watch', 'patch'],
    purpose: 'enters and leaves the DNS Services of virtual clusters, and removes the addresses of pods that are gone',
  },
  {
    group: SLICES.group,
    resources: ['endpointslices/restricted'],
    verbs: ['create'],
    purpose: 'writes pod IP addresses into EndpointSlices',
    only: 'OpenShift',
  },
]

/** Granted to the DNS pods in the namespace of the installation. */
export const DNS_POD_OWN_PERMISSIONS: readonly Permission[] = [
  { ...SLICES, verbs: ['list', 'watch'], purpose: 'finds the manager and the other DNS pods' },
  { ...DNS_KEY, verbs: ['list', 'watch'], purpose: 'reads the key that authenticates zone updates' },
]

/** Granted to a manager that is restricted to namespaces, in the namespace of the installation. */
export const DNS_PUBLISHER_PERMISSIONS: readonly Permission[] = [
  { ...SLICES, verbs: ['list', 'watch'], purpose: 'finds the DNS pods' },
  {
    ...DNS_KEY,
    verbs: ['list', 'watch', 'patch'],
    purpose: 'generates and reads the key that authenticates zone updates',
  },
]

/** Granted with `kubeletMetrics.enabled`. It is off by default, because it also allows commands in every pod of the host. */
export const KUBELET_METRICS_PERMISSIONS: readonly Permission[] = [
  {
    group: '',
    resources: ['nodes/proxy'],
    verbs: ['get'],
    purpose: 'reads the metrics of kubelets, and serves each tenant those of its own pods',
  },
]

/** Granted to the manager in the namespace of the installation. */
export const CONTROL_PLANE_POD_PERMISSIONS: readonly Permission[] = [
  {
    group: '',
    resources: ['podtemplates'],
    names: [POD_TEMPLATE_NAME],
    verbs: ['list', 'watch'],
    purpose: 'reads the template of the pods of dedicated control planes',
  },
  {
    group: '',
    resources: ['pods'],
    verbs: ['list', 'watch', 'create', 'delete'],
    purpose: 'runs a pod for each dedicated control plane',
  },
  {
    group: '',
    resources: ['secrets'],
    verbs: ['get', 'create'],
    purpose: 'stores the certificates of the link to such a pod',
  },
]

/** The permissions of the node agent. */
export const NODE_AGENT_PERMISSIONS: readonly Permission[] = [
  {
    group: '',
    resources: ['pods', 'services'],
    verbs: ['list', 'watch'],
    purpose: 'finds the pods on its node and the Services to route for them',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices'],
    verbs: ['list', 'watch'],
    purpose: 'finds the endpoints of those Services',
  },
]

const WITH_CLASSES = { only: 'clusters with a VirtualClusterClass', clusterWide: true } as const
const ADMISSION = { group: POLICIES.group, resources: [POLICIES.resource, BINDINGS.resource] } as const

const CLASS_PERMISSIONS: readonly Permission[] = [
  {
    group: TENANTRY,
    resources: ['virtualclusterclasses'],
    verbs: ['list', 'watch'],
    purpose: 'watches the classes of virtual clusters',
    clusterWide: true,
  },
  {
    group: TENANTRY,
    resources: ['virtualclusterclasses'],
    verbs: ['get', 'patch'],
    purpose: 'confirms that a class does not exist, and sets the finalizer of a class in use',
    ...WITH_CLASSES,
  },
  {
    group: TENANTRY,
    resources: ['virtualclusterclasses/status'],
    verbs: ['patch'],
    purpose: 'reports whether a class is valid',
    ...WITH_CLASSES,
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['escalate'],
    purpose: 'writes the values of a class into the spec and the status of a VirtualCluster',
    only: WITH_CLASSES.only,
  },
  {
    ...ADMISSION,
    names: [CLASS_POLICY_NAME],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'update', 'delete'],
    purpose: 'keeps a copy of the escalation policy that holds the classes',
    ...WITH_CLASSES,
  },
  {
    ...ADMISSION,
    names: [POLICY_NAME],
    verbs: ['list', 'watch'],
    purpose: 'updates that copy when the escalation policy changes',
    ...WITH_CLASSES,
  },
  {
    group: POLICIES.group,
    resources: [POLICIES.resource],
    names: [POLICY_NAME],
    verbs: ['patch'],
    purpose: 'suspends the escalation policy while that copy is in force',
    ...WITH_CLASSES,
  },
]

export const MANAGER_PERMISSIONS: readonly Permission[] = [
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['get', 'list', 'watch', 'patch'],
    purpose: 'watches VirtualClusters and sets their finalizer',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters'],
    verbs: ['delete'],
    purpose: 'deletes VirtualClusters whose time to live has passed',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters/status'],
    verbs: ['patch'],
    purpose: 'reports the status of VirtualClusters',
  },
  {
    group: TENANTRY,
    resources: ['virtualclusters/finalizers'],
    verbs: ['update'],
    purpose: 'makes a VirtualCluster the owner of its kubeconfig Secret',
    only: 'OpenShift, and other clusters with the admission plugin OwnerReferencesPermissionEnforcement',
  },
  ...CLASS_PERMISSIONS,
  {
    ...LEASES,
    names: [MANAGER_LEASE_NAME],
    verbs: ['get'],
    purpose: 'checks whether a manager in another namespace is running',
    clusterWide: true,
  },
  {
    group: 'apiextensions.k8s.io',
    resources: ['customresourcedefinitions'],
    names: [
      'virtualclusters.tenantry.dev',
      'virtualclusterclasses.tenantry.dev',
      ...GATEWAY_API.map((plural) => `${plural}.${GATEWAY}`),
      ...SNAPSHOT_API.map((plural) => `${plural}.${SNAPSHOTS}`),
    ],
    verbs: ['get'],
    purpose:
      'checks that its own CRDs match its version, and copies the Gateway API and volume snapshot CRDs to virtual clusters',
    clusterWide: true,
  },
  {
    group: POLICIES.group,
    resources: [POLICIES.resource, BINDINGS.resource],
    names: [POLICY_NAME, FORK_POLICY_NAME],
    verbs: ['get'],
    purpose: 'warns if the escalation policy is missing or outdated, and forks only while the fork policy exists',
    clusterWide: true,
  },
  {
    group: '',
    resources: ['pods', 'services', 'configmaps', 'secrets'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose:
      'syncs tenant objects to the host, writes kubeconfig Secrets, and reads the objects that a VirtualCluster references',
  },
  {
    group: '',
    resources: ['pods/status'],
    verbs: ['patch'],
    purpose: "sets the conditions of tenants' readiness gates",
  },
  {
    group: '',
    resources: ['pods/ephemeralcontainers', 'pods/resize'],
    verbs: ['patch'],
    purpose: "adds tenants' ephemeral containers and resizes pods in place",
  },
  {
    group: '',
    resources: ['namespaces'],
    verbs: ['get'],
    purpose: 'makes the namespace the owner of tenant pods, because drains and autoscalers require an owner',
  },
  {
    group: '',
    resources: ['namespaces'],
    verbs: ['list', 'watch', 'create', 'patch', 'delete'],
    purpose:
      'creates a host namespace for each tenant namespace, with placement "namespaces", and updates its labels and annotations',
    clusterWide: true,
  },
  {
    group: '',
    resources: ['serviceaccounts'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'creates the service accounts that tenant pods run as, with the annotations for workload identity',
  },
  {
    group: '',
    resources: ['resourcequotas', 'limitranges'],
    verbs: ['list'],
    purpose: 'keeps a host namespace that contains objects of other owners when the tenant deletes its namespace',
    clusterWide: true,
  },
  {
    group: 'rbac.authorization.k8s.io',
    resources: ['rolebindings'],
    verbs: ['list'],
    purpose: 'keeps a host namespace that contains RoleBindings of other owners when the tenant deletes its namespace',
    clusterWide: true,
  },
  {
    group: '',
    resources: ['nodes'],
    verbs: ['list', 'watch'],
    purpose: "mirrors the nodes that run a tenant's pods into its virtual cluster",
    clusterWide: true,
  },
  {
    group: 'networking.k8s.io',
    resources: ['networkpolicies'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'syncs tenant NetworkPolicies and enforces network isolation',
  },
  {
    group: 'policy',
    resources: ['poddisruptionbudgets'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'syncs tenant PodDisruptionBudgets, so that drains of host nodes respect them',
  },
  {
    group: '',
    resources: ['persistentvolumeclaims'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'syncs tenant PersistentVolumeClaims, so that the host provisions their volumes',
  },
  {
    group: '',
    resources: ['persistentvolumes'],
    verbs: ['get', 'patch'],
    purpose: 'rebinds a retained volume when its tenant claims it in another namespace',
    clusterWide: true,
  },
  {
    group: 'storage.k8s.io',
    resources: ['storageclasses', 'volumeattributesclasses'],
    verbs: ['list', 'watch'],
    purpose: 'mirrors the allowed classes into virtual clusters',
    clusterWide: true,
  },
  {
    group: 'storage.k8s.io',
    resources: ['csidrivers'],
    verbs: ['list', 'watch'],
    purpose: 'reports a driver that the rule csiDrivers names and the host lacks',
    clusterWide: true,
  },
  {
    group: 'resource.k8s.io',
    resources: ['resourceclaims'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'syncs the ResourceClaims of tenant pods',
  },
  {
    group: 'resource.k8s.io',
    resources: ['deviceclasses'],
    verbs: ['list', 'watch'],
    purpose: 'mirrors the allowed classes into virtual clusters',
    clusterWide: true,
  },
  {
    group: SNAPSHOTS,
    resources: ['volumesnapshots'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'syncs tenant VolumeSnapshots',
  },
  {
    group: SNAPSHOTS,
    resources: ['volumesnapshotcontents'],
    verbs: ['get', 'create', 'patch', 'delete'],
    purpose:
      'binds a retained snapshot again when its tenant uses it in another namespace, and clones the volumes of a fork',
    clusterWide: true,
  },
  {
    group: SNAPSHOTS,
    resources: ['volumesnapshotclasses'],
    verbs: ['list', 'watch'],
    purpose: 'mirrors the allowed classes into virtual clusters',
    clusterWide: true,
  },
  {
    group: '',
    resources: ['events'],
    verbs: ['list', 'watch', 'create', 'patch'],
    purpose: 'copies the events of tenant pods to virtual clusters, and records events on VirtualClusters',
  },
  {
    group: 'networking.k8s.io',
    resources: ['servicecidrs'],
    verbs: ['list', 'watch'],
    purpose: 'mirrors the Service IP ranges into virtual clusters',
    clusterWide: true,
  },
  { group: '', resources: ['pods/log'], verbs: ['get'], purpose: 'serves kubectl logs for tenants' },
  {
    group: '',
    resources: ['pods/exec', 'pods/attach', 'pods/portforward'],
    verbs: ['get', 'create'],
    purpose: 'serves kubectl exec, cp, attach and port-forward for tenants; the verb depends on the protocol',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose:
      'syncs tenant EndpointSlices, routes pods to their API server and traffic to the activator, and resolves headless Services',
  },
  {
    group: 'discovery.k8s.io',
    resources: ['endpointslices/restricted'],
    verbs: ['create'],
    purpose: 'writes pod IP addresses into EndpointSlices',
    only: 'OpenShift',
  },
  {
    group: 'networking.k8s.io',
    resources: ['ingresses'],
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'syncs tenant Ingresses, and exposes virtual clusters through an Ingress',
  },
  {
    group: 'node.k8s.io',
    resources: ['runtimeclasses'],
    verbs: ['list', 'watch'],
    purpose: 'mirrors the allowed classes into virtual clusters',
    clusterWide: true,
  },
  {
    group: 'scheduling.k8s.io',
    resources: ['priorityclasses'],
    verbs: ['list', 'watch'],
    purpose: 'looks up the classes that the host rule priorityClasses names',
    clusterWide: true,
  },
  {
    group: 'networking.k8s.io',
    resources: ['ingressclasses'],
    verbs: ['list', 'watch'],
    purpose: 'mirrors the allowed classes into virtual clusters',
    clusterWide: true,
  },
  {
    group: GATEWAY,
    resources: GATEWAY_API.filter((plural) => plural !== 'gatewayclasses'),
    verbs: ['get', 'list', 'watch', 'create', 'patch', 'delete'],
    purpose: 'syncs tenant Gateway API objects, and exposes virtual clusters through a Gateway',
  },
  {
    group: GATEWAY,
    resources: ['gatewayclasses'],
    verbs: ['list', 'watch'],
    purpose: 'mirrors the allowed classes into virtual clusters',
    clusterWide: true,
  },
  {
    group: 'metrics.k8s.io',
    resources: ['pods'],
    verbs: ['list'],
    purpose: 'serves pod metrics to tenants, for kubectl top and autoscalers',
    only: 'clusters with a metrics server',
  },
  {
    group: 'metrics.k8s.io',
    resources: ['nodes'],
    verbs: ['list'],
    purpose: 'serves node metrics to tenants',
    only: 'clusters with a metrics server',
    clusterWide: true,
  },
  {
    group: 'authentication.k8s.io',
    resources: ['tokenreviews'],
    verbs: ['create'],
    purpose: "authenticates requests for the manager's metrics",
    clusterWide: true,
  },
  {
    group: 'authorization.k8s.io',
    resources: ['subjectaccessreviews'],
    verbs: ['create'],
    purpose: "authorizes requests for the manager's metrics",
    clusterWide: true,
  },
]
