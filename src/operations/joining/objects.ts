/**
 * The objects that let nodes join a virtual cluster. `kubeadm init` creates them in an ordinary cluster, and `kubeadm
 * join` looks them up by name.
 */
import { load } from 'js-yaml'
import { dumpYaml } from '../../machinery/codec/yaml/dump.ts'
import { formatKubeconfig } from '../../client/kubeconfig.ts'
import type { Resource } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { DnsSettings } from '../../dns/contract.ts'
import { DEFAULT_CLUSTER_DOMAIN } from '../../machinery/names.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { timestamp } from '../../machinery/codec/times.ts'

/** The group of nodes that authenticate with a bootstrap token. */
export const BOOTSTRAP_GROUP = 'system:bootstrappers:kubeadm:default-node-token'
/** The ConfigMap from which a joining node discovers the cluster. */
export const CLUSTER_INFO = 'cluster-info'
/** The ConfigMap with kubeadm's ClusterConfiguration. */
export const KUBEADM_CONFIG = 'kubeadm-config'
/** The ConfigMap with the KubeletConfiguration of joining nodes. */
export const KUBELET_CONFIG = 'kubelet-config'
const NODES_GROUP = 'system:nodes'
const RBAC = 'rbac.authorization.k8s.io'

export interface JoinFacts {
  readonly name: string
  /** The API server's URL for nodes: `https://198.51.100.7:30443`. */
  readonly server: string
  /** The CA certificate, as PEM. */
  readonly ca: string
  /** The Kubernetes version, such as `v1.37.1`. */
  readonly version: string
  /** The CIDR range of cluster IPs. */
  readonly services: string
  readonly pods: string
  /** The cluster IP of the DNS server, if there is one. */
  readonly dns: string | undefined
  /** From `spec.dns`. @default none */
  readonly dnsSettings?: DnsSettings | undefined
}

export interface ResourceObject {
  readonly resource: Resource
  readonly object: KubeObject
}

/** Returns `host:port`. kubeadm rejects a join address without a port, and reads a stored endpoint without one as 6443. */
export function formatEndpoint(server: string): string {
  const { hostname, port } = new URL(server)
  return `${hostname}:${port === '' ? '443' : port}`
}

/**
 * Returns a stored ClusterConfiguration with the current endpoint and version; kubeadm refuses to join a cluster that seems
 * more than one minor version older than itself. The tenant's other settings stay.
 */
export function refreshClusterConfiguration(stored: string, { server, version }: JoinFacts): string {
  const before = load(stored) as Readonly<Record<string, unknown>>
  const current = { controlPlaneEndpoint: formatEndpoint(server), kubernetesVersion: version }
  const isCurrent = Object.entries(current).every(([field, value]) => before[field] === value)
  return isCurrent ? stored : dumpYaml({ ...before, ...current })
}

/** Returns a stored configuration in which the current cluster domain replaces an earlier one. A domain of the tenant's stays. */
export function refreshClusterDomain(stored: string, { dnsSettings }: JoinFacts): string {
  const { domain, formerDomains = [] } = dnsSettings ?? {}
  if (domain === undefined) return stored
  const earlier = [DEFAULT_CLUSTER_DOMAIN, ...formerDomains]
  return stored.replace(/(?<=^ *(?:clusterDomain|dnsDomain): ).+$/m, (old) => (earlier.includes(old) ? domain : old))
}

export function buildJoinObjects(facts: JoinFacts): ResourceObject[] {
  const { name, server, ca, version, services, pods, dns } = facts
  const domain = facts.dnsSettings?.domain ?? DEFAULT_CLUSTER_DOMAIN
  const cluster = {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'ClusterConfiguration',
    clusterName: name,
    controlPlaneEndpoint: formatEndpoint(server),
    kubernetesVersion: version,
    networking: { dnsDomain: domain, podSubnet: pods, serviceSubnet: services },
  }
  const kubelet = {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: '/etc/kubernetes/pki/ca.crt' },
    },
    authorization: { mode: 'Webhook' },
    cgroupDriver: 'systemd',
    ...(dns !== undefined && { clusterDNS: [dns] }),
    clusterDomain: domain,
    rotateCertificates: true,
    staticPodPath: '/etc/kubernetes/manifests',
  }
  const system = { namespace: 'kube-system' }
  return [
    buildConfigMap(
      { namespace: 'kube-public', name: CLUSTER_INFO },
      { kubeconfig: formatKubeconfig('', { server, ca }) },
    ),
    ...grantConfigMapRead('kubeadm:bootstrap-signer-clusterinfo', 'kube-public', CLUSTER_INFO, [
      { kind: 'User', name: 'system:anonymous' },
    ]),
    buildConfigMap({ ...system, name: KUBEADM_CONFIG }, { ClusterConfiguration: dumpYaml(cluster) }),
    ...grantConfigMapRead(
      'kubeadm:nodes-kubeadm-config',
      'kube-system',
      KUBEADM_CONFIG,
      groups(BOOTSTRAP_GROUP, NODES_GROUP),
    ),
    buildConfigMap({ ...system, name: KUBELET_CONFIG }, { kubelet: dumpYaml(kubelet) }),
    ...grantConfigMapRead(
      'kubeadm:kubelet-config',
      'kube-system',
      KUBELET_CONFIG,
      groups(BOOTSTRAP_GROUP, NODES_GROUP),
    ),
    {
      resource: resources.clusterroles,
      object: {
        apiVersion: `${RBAC}/v1`,
        kind: 'ClusterRole',
        metadata: { name: 'kubeadm:get-nodes' },
        rules: [{ apiGroups: [''], resources: ['nodes'], verbs: ['get'] }],
      },
    },
    buildClusterRoleBinding('kubeadm:get-nodes', 'kubeadm:get-nodes', group(BOOTSTRAP_GROUP)),
    buildClusterRoleBinding('kubeadm:kubelet-bootstrap', 'system:node-bootstrapper', group(BOOTSTRAP_GROUP)),
    buildClusterRoleBinding('kubeadm:node-autoapprove-bootstrap', `${CERTIFICATES}:nodeclient`, group(BOOTSTRAP_GROUP)),
    buildClusterRoleBinding(
      'kubeadm:node-autoapprove-certificate-rotation',
      `${CERTIFICATES}:selfnodeclient`,
      group(NODES_GROUP),
    ),
  ]
}

const CERTIFICATES = 'system:certificates.k8s.io:certificatesigningrequests'

export interface BootstrapToken {
  /** Six characters. */
  readonly id: string
  /** Sixteen characters. */
  readonly secret: string
  /** The expiry time, in milliseconds since the epoch. */
  readonly ends: number
}

export function buildTokenSecret({ id, secret, ends }: BootstrapToken): KubeObject {
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: `bootstrap-token-${id}`, namespace: 'kube-system' },
    type: 'bootstrap.kubernetes.io/token',
    stringData: {
      'token-id': id,
      'token-secret': secret,
      expiration: timestamp(ends),
      'usage-bootstrap-authentication': 'true',
      'usage-bootstrap-signing': 'true',
      'auth-extra-groups': BOOTSTRAP_GROUP,
    },
  }
}

function buildConfigMap(metadata: { readonly namespace: string; readonly name: string }, data: object): ResourceObject {
  return { resource: resources.configmaps, object: { apiVersion: 'v1', kind: 'ConfigMap', metadata, data } }
}

type Subject =
  | { readonly kind: 'User' | 'Group'; readonly name: string }
  | { readonly kind: 'ServiceAccount'; readonly name: string; readonly namespace: string }

const group = (name: string): Subject => ({ kind: 'Group', name })
const groups = (...names: readonly string[]): Subject[] => names.map(group)

/** Grants the subjects read access to one ConfigMap. */
function grantConfigMapRead(
  name: string,
  namespace: string,
  configMap: string,
  subjects: readonly Subject[],
): ResourceObject[] {
  const metadata = { name, namespace }
  const rules = [{ apiGroups: [''], resources: ['configmaps'], resourceNames: [configMap], verbs: ['get'] }]
  return [
    { resource: resources.roles, object: { apiVersion: `${RBAC}/v1`, kind: 'Role', metadata, rules } },
    {
      resource: resources.rolebindings,
      object: {
        apiVersion: `${RBAC}/v1`,
        kind: 'RoleBinding',
        metadata,
        roleRef: { apiGroup: RBAC, kind: 'Role', name },
        subjects: subjects.map(toRbacSubject),
      },
    },
  ]
}

const toRbacSubject = (subject: Subject): object =>
  subject.kind === 'ServiceAccount' ? subject : { apiGroup: RBAC, ...subject }

/** Binds a ClusterRole to a subject. */
export function buildClusterRoleBinding(name: string, role: string, subject: Subject): ResourceObject {
  return {
    resource: resources.clusterrolebindings,
    object: {
      apiVersion: `${RBAC}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name },
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: role },
      subjects: [toRbacSubject(subject)],
    },
  }
}
