/**
 * Every option of an installation: one table for `tenantry install --set`, the values of the Helm chart and their
 * schema, and the documentation. The default says what an option is without a word of the user; an empty one means
 * "left out" unless `about` says else.
 */
import { BYTES_PATTERN, DEFAULT_STORE_LIMIT } from '../manager/api/store-limit.ts'
import { INSTALLATION } from '../manager/api/virtual-cluster.ts'
import type { Json } from './template.ts'

export type OptionType =
  /** A text, or a whole number, or true and false. */
  | 'text'
  | 'integer'
  | 'boolean'
  /** A list of texts. */
  | 'texts'
  /** Names with a text each, as labels are. */
  | 'map'
  /** As Kubernetes has it in the place that `about` names; the host's API server checks it. */
  | 'object'
  | 'objects'

export interface OptionSpec {
  readonly type: OptionType
  readonly default: Json
  /** What it means, with its unit. */
  readonly about: string
  readonly choices?: readonly string[]
  /** What a text must match, the whole of it, written so that JavaScript and Go read it alike. */
  readonly pattern?: string
  /** The same for people: `an amount such as 10Gi`. */
  readonly like?: string
  /** Bounds of an integer. */
  readonly least?: number
  readonly most?: number
  /** Keys of a map that are the installation's own. */
  readonly reserved?: readonly string[]
}

const QUANTITY = '^[0-9]+(\\.[0-9]+)?(m|k|Ki|M|Mi|G|Gi|T|Ti|P|Pi|E|Ei)?$'

/** Labels by which the parts of an installation find each other. Syncers never give a tenant's objects such keys. */
export const OWN_LABELS = {
  component: 'tenantry.dev/component',
  name: 'app.kubernetes.io/name',
  managedBy: 'app.kubernetes.io/managed-by',
  version: 'app.kubernetes.io/version',
} as const

const RESERVED = Object.values(OWN_LABELS)

export const OPTIONS = {
  'image.repository': {
    type: 'text',
    default: 'tenantry',
    about: 'Where the image is, without tag: registry.example/tenantry.',
    pattern: '^[a-z0-9][-a-z0-9._:/]*$',
    like: 'an image without tag, such as registry.example/tenantry',
  },
  'image.tag': { type: 'text', default: '', about: 'Tag of the image. Empty: the version that this installs.' },
  'image.digest': {
    type: 'text',
    default: '',
    about: 'Exactly this image, whatever its tag says.',
    pattern: '^(sha256:[0-9a-f]{64})?$',
    like: 'a digest, such as sha256: and 64 digits',
  },
  'image.pullPolicy': {
    type: 'text',
    default: 'IfNotPresent',
    about: 'When nodes ask the registry.',
    choices: ['Always', 'IfNotPresent', 'Never'],
  },
  'image.pullSecrets': {
    type: 'texts',
    default: [],
    about: 'Secrets in this namespace with credentials of the registry.',
  },

  namespaces: {
    type: 'texts',
    default: [],
    about:
      'Namespaces that the manager works in, with no rights beyond; the status of virtual clusters says what they do without. Empty: all.',
  },

  'persistence.enabled': {
    type: 'boolean',
    default: true,
    about:
      'Keep the state of all virtual clusters on a volume. false: it is lost with the pod, and all virtual clusters with it.',
  },
  'persistence.size': {
    type: 'text',
    default: '10Gi',
    about: 'Size of the volume. It may grow later, where the storage class allows it.',
    pattern: QUANTITY,
    like: 'an amount such as 10Gi',
  },
  'persistence.storageClass': {
    type: 'text',
    default: '',
    about: "Storage class of the volume. Empty: the cluster's default. Cannot be changed.",
  },
  'persistence.accessMode': {
    type: 'text',
    default: 'ReadWriteOnce',
    about: 'ReadWriteOncePod lets only one pod have the volume; the storage must be a CSI driver. Cannot be changed.',
    choices: ['ReadWriteOnce', 'ReadWriteOncePod'],
  },
  'persistence.existingClaim': {
    type: 'text',
    default: '',
    about: 'A PersistentVolumeClaim in this namespace to use instead of a new one.',
  },

  resources: {
    type: 'object',
    default: { requests: { cpu: '100m', memory: '512Mi' }, limits: { memory: '2Gi' } },
    about: 'What the manager requests, and its limits.',
  },
  storeLimit: {
    type: 'text',
    default: DEFAULT_STORE_LIMIT,
    about: 'How much data a virtual cluster without spec.storeLimit may store.',
    pattern: BYTES_PATTERN,
    like: 'an amount such as 256Mi',
  },
  dnsPortRange: {
    type: 'text',
    default: '',
    about:
      'UDP and TCP ports for the DNS servers of virtual clusters. Firewalls between nodes must allow them. Empty: 11000-19999.',
    pattern: '^([0-9]{4,5}-[0-9]{4,5})?$',
    like: 'a range of ports, such as 11000-19999',
  },
  fsGroup: {
    type: 'integer',
    default: 65_532,
    about:
      'Group that the volume is given to, so that the manager may write whatever user it runs as. 0: none. Left out on OpenShift, which has its own.',
    least: 0,
    most: 2_147_483_647,
  },
  terminationGracePeriodSeconds: {
    type: 'integer',
    default: 60,
    about: 'Seconds that the manager has to stop.',
    least: 1,
    most: 3600,
  },
  priorityClassName: { type: 'text', default: '', about: 'Priority class of the manager.' },
  nodeSelector: { type: 'map', default: {}, about: 'Labels of nodes that the manager may run on.' },
  tolerations: { type: 'objects', default: [], about: 'Taints that the manager tolerates, as in a pod.' },
  affinity: { type: 'object', default: {}, about: 'Affinity of the manager, as in a pod.' },
  labels: { type: 'map', default: {}, about: 'Labels for every object of the installation.', reserved: RESERVED },
  annotations: {
    type: 'map',
    default: {},
    about: 'Annotations for every object of the installation.',
    reserved: [INSTALLATION],
  },
  podLabels: { type: 'map', default: {}, about: "Labels for the manager's pod.", reserved: RESERVED },
  podAnnotations: { type: 'map', default: {}, about: "Annotations for the manager's pod." },
  extraArgs: { type: 'texts', default: [], about: 'More words for "tenantry manager".' },
  extraEnv: { type: 'objects', default: [], about: 'More environment variables, as in a container.' },

  'metrics.tokenSecret': {
    type: 'text',
    default: '',
    about:
      'Secret in this namespace whose key "token" opens /metrics. Empty: tokens of who may get /metrics of the host cluster do, which needs rights beyond named namespaces.',
  },
  'serviceMonitor.enabled': {
    type: 'boolean',
    default: false,
    about: "Tell Prometheus about the manager, by the Prometheus operator's ServiceMonitor.",
  },
  'serviceMonitor.interval': { type: 'text', default: '30s', about: 'Time between two looks of Prometheus.' },
  'networkPolicy.enabled': {
    type: 'boolean',
    default: false,
    about: 'Allow what the manager needs, in a namespace whose other policies deny it.',
  },

  'podDisruptionBudget.enabled': { type: 'boolean', default: true, about: 'Say how many managers a drain may end.' },
  'podDisruptionBudget.maxUnavailable': {
    type: 'integer',
    default: 1,
    about:
      '1: a drain of the node moves the manager, virtual clusters answer again when it runs elsewhere. 0: a drain waits until somebody deletes the pod.',
    least: 0,
    most: 1,
  },

  'nodeServices.enabled': {
    type: 'boolean',
    default: false,
    about:
      'Run "tenantry node" on each node, for virtual clusters with isolation.services node. Its pods need rights on their nodes that the namespace has to allow, and read pods and Services of all namespaces.',
  },
  'nodeServices.resources': {
    type: 'object',
    default: { requests: { cpu: '20m', memory: '100Mi' } },
    about: 'What it requests on each node, and its limits.',
  },
  'nodeServices.nodeSelector': { type: 'map', default: {}, about: 'Labels of nodes that it runs on.' },
  'nodeServices.tolerations': {
    type: 'objects',
    default: [{ operator: 'Exists' }],
    about: 'Taints that it tolerates, as in a pod.',
  },

  'crd.install': {
    type: 'boolean',
    default: true,
    about: 'Install the definition of VirtualCluster. false: somebody else does.',
  },
  'escalationPolicy.enabled': {
    type: 'boolean',
    default: true,
    about:
      "Install a ValidatingAdmissionPolicy with the CRD: a VirtualCluster that is weaker or larger than the manager's defaults needs the verb escalate on virtualclusters. false: any user who may create a VirtualCluster can run privileged pods on the nodes.",
  },
  'rights.install': {
    type: 'boolean',
    default: true,
    about: "Install the manager's roles and their bindings. false: somebody else does.",
  },
} as const satisfies Readonly<Record<string, OptionSpec>>

export type OptionName = keyof typeof OPTIONS

export const optionNames = Object.keys(OPTIONS) as readonly OptionName[]
