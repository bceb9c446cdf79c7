/** The VirtualCluster CRD, with the schema that the host's API server validates. */
import type { KubeObject } from '../../machinery/object.ts'
import { ENGINE_NAMES, ENGINE_STATUS_SCHEMA } from './auto-engine.ts'
import { REVISION_ANNOTATIONS } from './crd-revision.ts'
import { CREDENTIALS_VERSION_SCHEMA } from './credentials.ts'
import { DELETION_BLOCK_SCHEMA, DELETION_PROTECTION_SCHEMA } from './deletion.ts'
import { DNS_SCHEMA, DNS_STATUS_SCHEMA } from './dns.ts'
import { selectFields, type SpecField } from './fields.ts'
import { FORK_STATUS_SCHEMA, FROM_RULE, FROM_SCHEMA } from './fork.ts'
import { NEXT_SLEEP_SCHEMA, NEXT_WAKE_SCHEMA, SLEEP_SCHEMA } from './sleep.ts'
import { INIT_SCHEMA, INIT_STATUS_SCHEMA } from './init.ts'
import { TEXT_SOURCE_PROPERTIES } from './key-reference.ts'
import { KUBECONFIG_SECRETS_SCHEMA } from './kubeconfig-secrets.ts'
import { KUBERNETES_SCHEMA, KUBERNETES_STATUS_SCHEMA } from './kubernetes.ts'
import { EXPOSE_SCHEMA } from './expose-schema.ts'
import { ISOLATION_SCHEMA, quantityMap } from './isolation-schema.ts'
import { BYTES_PATTERN, DEFAULT_STORE_LIMIT } from './store-limit.ts'
import { QUARANTINE_SCHEMA } from './quarantine.ts'
import { BACKUP_SCHEMA, BACKUP_STATUS_SCHEMA } from './backup.ts'
import { EXPIRY_SCHEMA, TTL_SCHEMA } from './ttl.ts'
import { MAX_NAME_LENGTH, type VirtualClusterSpec } from './virtual-cluster.ts'
import { LIFECYCLE_SCHEMA } from './lifecycle.ts'
import { WORKER_SCHEMA } from './worker.ts'

/** The schema of `status.conditions`, shared by all Tenantry CRDs. */
export const conditionsSchema = {
  type: 'array',
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['type'],
  items: {
    type: 'object',
    required: ['type', 'status', 'reason', 'message', 'lastTransitionTime'],
    properties: {
      type: { type: 'string' },
      status: { type: 'string', enum: ['True', 'False', 'Unknown'] },
      reason: { type: 'string' },
      message: { type: 'string' },
      lastTransitionTime: { type: 'string', format: 'date-time' },
      observedGeneration: { type: 'integer', format: 'int64' },
    },
  },
}

const defaultedEnum = (values: readonly string[], description: string) => ({
  type: 'string',
  enum: values,
  default: values[0],
  description,
})

const SPEC_SCHEMAS = {
  className: {
    type: 'string',
    maxLength: 253,
    pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$',
    description:
      'The VirtualClusterClass that supplies the fields and host rules that this spec does not set. A new virtual cluster without it gets the default class, if there is one. An empty string means no class.',
  },
  engine: defaultedEnum(
    [...ENGINE_NAMES, 'auto'],
    "Where the control plane runs. packed: in the manager's process. dedicated: in its own pod, or in its own process outside an installation. auto: dedicated while the virtual cluster is persistently busy or large, else packed. A change restarts the API server, but none of the tenant's pods.",
  ),
  worker: WORKER_SCHEMA,
  kubernetes: KUBERNETES_SCHEMA,
  controlPlaneResources: {
    type: 'object',
    description:
      "The resources of a dedicated control plane's pod. Each amount replaces that of the install option dedicated.resources. A change replaces the pod.",
    properties: {
      requests: quantityMap('Resource requests, such as cpu: 500m.'),
      limits: quantityMap('Resource limits, such as memory: 2Gi.'),
    },
  },
  placement: defaultedEnum(
    ['namespaces', 'single'],
    'Where synced objects are created. namespaces: in one host namespace per tenant namespace. single: all in the namespace of the VirtualCluster. Cannot be changed.',
  ),
  nodeView: defaultedEnum(
    ['needed', 'all'],
    'Which host nodes the tenant sees. needed: those that run its pods. all: every node. Cannot be changed.',
  ),
  nodes: defaultedEnum(
    ['shared', 'own', 'mixed'],
    'Where pods run. shared: on the host\'s nodes. own: on nodes that join the virtual cluster with "tenantry node-token". mixed: on both. Cannot be changed.',
  ),
  serviceCIDR: {
    type: 'string',
    maxLength: 18,
    description:
      "The virtual cluster's own IPv4 range of cluster IPs, such as 10.200.0.0/16. Other virtual clusters may use the same range, but the host must not. Needs isolation.services: node. By default the host allocates cluster IPs. Cannot be changed.",
  },
  weight: {
    type: 'integer',
    format: 'int32',
    minimum: 1,
    maximum: 100,
    default: 1,
    description: "The virtual cluster's share of the syncer, relative to other tenants.",
  },
  storeLimit: {
    type: 'string',
    maxLength: 24,
    pattern: BYTES_PATTERN,
    description: `How much data the virtual cluster may store, such as 512Mi. Past it, writes that add data are rejected. The default is the manager's --store-limit, ${DEFAULT_STORE_LIMIT} unless set.`,
  },
  from: FROM_SCHEMA,
  sleep: SLEEP_SCHEMA,
  paused: {
    type: 'boolean',
    description: 'Stops the pods and then the API server. All objects and volumes are kept.',
  },
  ttl: TTL_SCHEMA,
  deletionProtection: DELETION_PROTECTION_SCHEMA,
  credentialsVersion: CREDENTIALS_VERSION_SCHEMA,
  backup: BACKUP_SCHEMA,
  authentication: {
    type: 'object',
    'x-kubernetes-preserve-unknown-fields': true,
    description:
      'JWT issuers and anonymous access, in the format of an AuthenticationConfiguration (apiserver.config.k8s.io/v1).',
  },
  authenticationFrom: {
    type: 'object',
    minProperties: 1,
    maxProperties: 1,
    description:
      'A reference to an AuthenticationConfiguration document (apiserver.config.k8s.io/v1), which is reloaded when it changes. Mutually exclusive with authentication.',
    properties: TEXT_SOURCE_PROPERTIES,
  },
  serviceAccountIssuer: {
    type: 'string',
    maxLength: 255,
    pattern: '^https://[^?#@ ]+$',
    description:
      'The https URL that service account tokens name as their issuer. {name} and {namespace} stand for those of the VirtualCluster. The API server then serves the discovery document and the keys without credentials.',
  },
  isolation: ISOLATION_SCHEMA,
  rules: {
    type: 'object',
    'x-kubernetes-preserve-unknown-fields': true,
    description:
      "Host rules for this virtual cluster, in the format of the manager's --rules. Each replaces the manager's rule of the same name. clusterDomain and exclusiveHosts cannot be set here.",
  },
  dns: DNS_SCHEMA,
  init: INIT_SCHEMA,
  kubeconfigSecrets: KUBECONFIG_SECRETS_SCHEMA,
  expose: EXPOSE_SCHEMA,
  audit: {
    type: 'object',
    required: ['policy'],
    description: "Audit logging of the virtual cluster's API server.",
    properties: {
      policy: {
        type: 'object',
        'x-kubernetes-preserve-unknown-fields': true,
        description: 'An audit Policy (audit.k8s.io/v1).',
      },
    },
  },
} satisfies Record<keyof VirtualClusterSpec, object> satisfies Record<SpecField, object>

/** Before the first start, the manager copies the values of the class into the spec. */
const IS_CORRECTABLE =
  "has(oldSelf.status) && has(oldSelf.status.phase) && (oldSelf.status.phase == 'Failed' || oldSelf.status.phase == 'Pending' && has(oldSelf.status.class) && !has(oldSelf.status.endpoint))"

function formatUnchanged(field: string, schema: object): string {
  const [now, before] = [`self.spec.${field}`, `oldSelf.spec.${field}`]
  const isEqual = `${now} == ${before}`
  return 'default' in schema ? isEqual : `(has(${now}) ? has(${before}) && ${isEqual} : !has(${before}))`
}

/** These rules still allow repairing and deleting an invalid object that an earlier version accepted. */
const rules = [
  // An object has no status on creation, so only new objects are checked.
  {
    rule: `size(self.metadata.name) <= ${MAX_NAME_LENGTH} || has(self.status)`,
    message: `metadata.name must have at most ${MAX_NAME_LENGTH} characters`,
  },
  ...Object.entries(selectFields(SPEC_SCHEMAS, 'mutable', 'never')).map(([field, schema]) => ({
    rule: `${formatUnchanged(field, schema)} || (${IS_CORRECTABLE})`,
    fieldPath: `.spec.${field}`,
    message: 'cannot be changed; delete and recreate the virtual cluster',
  })),
  FROM_RULE,
]

const UNAPPLIED_FIELDS_SCHEMA = {
  type: 'array',
  description:
    'While the last valid spec stays in force: the fields in which it differs from the spec. Forks and backups take these values.',
  items: {
    type: 'object',
    required: ['name'],
    properties: {
      name: { type: 'string', description: 'The field of the spec.' },
      inForce: {
        'x-kubernetes-preserve-unknown-fields': true,
        description: 'Its value. Absent if the field is in force as if the spec left it out.',
      },
    },
  },
}

/** The CustomResourceDefinition that the manager installs on the host. */
export const virtualClusterCrd: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'virtualclusters.tenantry.dev', annotations: REVISION_ANNOTATIONS },
  spec: {
    group: 'tenantry.dev',
    scope: 'Namespaced',
    names: {
      kind: 'VirtualCluster',
      listKind: 'VirtualClusterList',
      plural: 'virtualclusters',
      singular: 'virtualcluster',
      shortNames: ['vc'],
    },
    versions: [
      {
        name: 'v1alpha1',
        served: true,
        storage: true,
        subresources: { status: {} },
        additionalPrinterColumns: [
          { name: 'Phase', type: 'string', jsonPath: '.status.phase' },
          { name: 'Endpoint', type: 'string', jsonPath: '.status.endpoint' },
          { name: 'Class', type: 'string', jsonPath: '.spec.className', priority: 1 },
          { name: 'Engine', type: 'string', jsonPath: '.spec.engine', priority: 1 },
          { name: 'Version', type: 'string', jsonPath: '.status.version', priority: 1 },
          { name: 'Placement', type: 'string', jsonPath: '.spec.placement', priority: 1 },
          { name: 'Replica', type: 'string', jsonPath: '.status.replica', priority: 1 },
          { name: 'Expires', type: 'string', jsonPath: '.status.expiry.time', priority: 1 },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            'x-kubernetes-validations': rules,
            description: 'A virtual Kubernetes cluster for one tenant, whose pods run on this host cluster.',
            properties: {
              apiVersion: { type: 'string' },
              kind: { type: 'string' },
              metadata: { type: 'object' },
              spec: {
                type: 'object',
                default: {},
                description: 'The desired state of the virtual cluster.',
                properties: SPEC_SCHEMAS,
              },
              status: {
                type: 'object',
                // Helm and Flux use kstatus, which takes an object without a status for ready.
                default: { observedGeneration: 0, classPending: true },
                description: 'The observed state of the virtual cluster.',
                properties: {
                  phase: {
                    type: 'string',
                    enum: ['Pending', 'Running', 'Pausing', 'Paused', 'Sleeping', 'Waiting', 'Failed', 'Terminating'],
                  },
                  classPending: {
                    type: 'boolean',
                    description: 'True until a manager has looked for the default class of a new virtual cluster.',
                  },
                  endpoint: { type: 'string', description: 'The URL of the API server.' },
                  nextSleep: NEXT_SLEEP_SCHEMA,
                  nextWake: NEXT_WAKE_SCHEMA,
                  lifecycle: LIFECYCLE_SCHEMA,
                  engine: ENGINE_STATUS_SCHEMA,
                  version: { type: 'string', description: 'The Kubernetes version of the API server.' },
                  kubernetes: KUBERNETES_STATUS_SCHEMA,
                  dataVersion: {
                    type: 'string',
                    description:
                      'The Kubernetes version that has written the data of a fork or a backup, until the first start.',
                  },
                  unappliedFields: UNAPPLIED_FIELDS_SCHEMA,
                  invalidFields: {
                    type: 'array',
                    items: { type: 'string' },
                    description:
                      'While the last valid spec stays in force: the fields that take part in the problem that SpecValid reports.',
                  },
                  awaitedVersion: {
                    type: 'string',
                    description:
                      'The value of the annotation tenantry.dev/accept-version for which a rejected or held-back move waits.',
                  },
                  isolation: {
                    type: 'object',
                    'x-kubernetes-preserve-unknown-fields': true,
                    description: 'The effective isolation settings.',
                  },
                  class: {
                    type: 'object',
                    'x-kubernetes-preserve-unknown-fields': true,
                    description:
                      'The version of the class that is in force: its name, uid and generation, its defaults with its rules, and in heldBack the fields that the virtual cluster cannot take.',
                  },
                  used: {
                    type: 'object',
                    additionalProperties: { type: 'string' },
                    description: 'Current usage of the quota.',
                  },
                  store: {
                    type: 'object',
                    description: 'How much data the virtual cluster stores.',
                    properties: {
                      used: { type: 'string', description: 'Stored data without events, rounded up.' },
                      limit: { type: 'string', description: "spec.storeLimit, or the manager's default." },
                    },
                  },
                  outdatedPods: {
                    type: 'integer',
                    format: 'int32',
                    description: 'The number of running pods that the current isolation settings would reject.',
                  },
                  heldBackObjects: {
                    type: 'integer',
                    format: 'int32',
                    description: 'The number of objects that the quota or the limits keep off the host.',
                  },
                  unsyncedObjects: {
                    type: 'integer',
                    format: 'int32',
                    description:
                      'The number of objects that are not on the host for any cause, or whose latest change is not.',
                  },
                  waitMilliseconds: {
                    type: 'integer',
                    format: 'int64',
                    description: 'The approximate time that recent changes waited to be synced to the host.',
                  },
                  rules: {
                    type: 'object',
                    'x-kubernetes-preserve-unknown-fields': true,
                    description: 'The effective host rules that differ from the defaults.',
                  },
                  withdrawnRules: {
                    type: 'object',
                    'x-kubernetes-preserve-unknown-fields': true,
                    description:
                      'Former host rules whose kinds may still have objects on the host. They grant nothing.',
                  },
                  replica: {
                    type: 'string',
                    description:
                      'The manager replica that serves the virtual cluster: the name of its pod, or else its address. Absent on SQLite.',
                  },
                  init: INIT_STATUS_SCHEMA,
                  dns: DNS_STATUS_SCHEMA,
                  fork: FORK_STATUS_SCHEMA,
                  quarantine: QUARANTINE_SCHEMA,
                  backup: BACKUP_STATUS_SCHEMA,
                  expiry: EXPIRY_SCHEMA,
                  deletionBlocked: DELETION_BLOCK_SCHEMA,
                  credentialsVersion: {
                    type: 'string',
                    description: 'The last spec.credentialsVersion that was applied.',
                  },
                  localEndpoint: {
                    type: 'string',
                    description:
                      "The URL of an exposed API server on the manager's machine, if the manager listens on a loopback address.",
                  },
                  kubeconfigSecret: {
                    type: 'string',
                    description: 'The Secret in this namespace that holds a kubeconfig.',
                  },
                  state: {
                    type: 'object',
                    description: "What the manager has observed of the virtual cluster's stored data.",
                    required: ['revision'],
                    properties: {
                      revision: {
                        type: 'integer',
                        format: 'int64',
                        description: 'A revision that the data has reached. Data with a lower revision is outdated.',
                      },
                      volatile: {
                        type: 'boolean',
                        description: 'Whether the data is kept only in memory and is lost when the manager exits.',
                      },
                    },
                  },
                  observedGeneration: { type: 'integer', format: 'int64' },
                  conditions: conditionsSchema,
                },
              },
            },
          },
        },
      },
    ],
  },
}
