/** The definition of VirtualCluster, as the host's API server checks it. */
import type { KubeObject } from '../../machinery/object.ts'
import { BYTES_PATTERN } from './store-limit.ts'
import { MAX_NAME } from './virtual-cluster.ts'

/** Of the status of any kind. */
export const conditions = {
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

const keyReference = (description: string) => ({
  type: 'object',
  description,
  required: ['name', 'key'],
  properties: {
    name: { type: 'string', minLength: 1, maxLength: 253, pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$' },
    key: { type: 'string', minLength: 1, maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$' },
  },
})

const immutableEnum = (values: readonly string[], description: string) => ({
  type: 'string',
  enum: values,
  default: values[0],
  description,
})

/** What was accepted by an earlier version can be put right, and deleted. */
const rules = [
  // Whoever makes one says nothing of its status.
  {
    rule: `size(self.metadata.name) <= ${MAX_NAME} || has(self.status)`,
    message: `a name has at most ${MAX_NAME} characters`,
  },
  ...['engine', 'placement', 'nodeView', 'nodes'].map((field) => ({
    rule: `self.spec.${field} == oldSelf.spec.${field} || (has(oldSelf.status) && oldSelf.status.phase == 'Failed')`,
    fieldPath: `.spec.${field}`,
    message: 'cannot be changed; delete the virtual cluster and make it again',
  })),
]

const host = (description: string) => ({ type: 'string', minLength: 1, maxLength: 253, description })
const port = (description: string) => ({ type: 'integer', format: 'int32', minimum: 1, maximum: 65_535, description })
const annotations = {
  type: 'object',
  additionalProperties: { type: 'string' },
  description: 'For the controller that serves it.',
}

const amounts = (description: string) => ({
  type: 'object',
  // A structural schema has no type for "number or string", and int-or-string rejects 0.5. So the other types are ruled out.
  additionalProperties: {
    'x-kubernetes-preserve-unknown-fields': true,
    maxProperties: 0,
    maxItems: 0,
    not: { enum: [true, false] },
  },
  description,
})

const openings = (description: string) => ({
  type: 'array',
  maxItems: 100,
  items: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
  description,
})

const networkPolicy = {
  type: 'object',
  description:
    'A wall around the network of its pods: others get no further than the rest of the world, and pods of other tenants not in. By default there is one with the profiles sandboxed and dedicated.',
  properties: {
    enabled: { type: 'boolean', description: 'Whether there is one; true, where anything of it is said.' },
    publicEgress: {
      type: 'object',
      description: 'Where its pods may go outside of the host cluster, whose own addresses are always left out.',
      properties: {
        enabled: { type: 'boolean', description: 'Whether they may at all; true by default.' },
        cidr: { type: 'string', description: 'A range of addresses; all by default.' },
        except: {
          type: 'array',
          items: { type: 'string' },
          description: 'Ranges of it where they may not go; private and link-local addresses by default.',
        },
      },
    },
    ingress: openings('Who may reach its pods besides: rules of a NetworkPolicy on the host.'),
    egress: openings('What its pods may reach besides: rules of a NetworkPolicy on the host.'),
  },
}

const isolation = {
  type: 'object',
  description: 'What its pods are kept behind. Its tenant may choose stronger for a pod, never weaker.',
  properties: {
    profile: {
      type: 'string',
      enum: ['shared', 'sandboxed', 'dedicated', 'trusted'],
      description:
        "shared: nodes with others. sandboxed: a runtime class with a kernel of its own. dedicated: nodes of its own. trusted: pods may have what is the node's. The fields below change parts of it.",
    },
    podSecurity: {
      type: 'string',
      enum: ['privileged', 'baseline', 'restricted'],
      description: 'The Pod Security Standard that every pod keeps to.',
    },
    runtimeClass: { type: 'string', description: 'The runtime class of pods that name none.' },
    runtimeClasses: { type: 'array', items: { type: 'string' }, description: 'Runtime classes that pods may name.' },
    nodeSelector: {
      type: 'object',
      additionalProperties: { type: 'string' },
      description: 'Labels of the nodes that its pods run on.',
    },
    tolerations: {
      type: 'array',
      items: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
      description: 'Tolerations that every pod gets, as in a pod.',
    },
    networkPolicy,
    services: {
      type: 'string',
      enum: ['host', 'node'],
      description:
        'Who leads its pods to Services. host: the rules of the nodes, as a kube-proxy has them; the default. node: the DaemonSet tenantry-node, inside of each pod, for pods whose traffic does not pass these rules.',
    },
    quota: amounts('What all its namespaces may use together, by the names of a ResourceQuota: pods, requests.cpu …'),
    limits: {
      type: 'array',
      maxItems: 16,
      description: 'Defaults and bounds in each of its namespaces, as limits of a LimitRange.',
      items: {
        type: 'object',
        required: ['type'],
        properties: {
          type: { type: 'string', description: 'Container, Pod or PersistentVolumeClaim.' },
          default: amounts('Limits of containers that have none.'),
          defaultRequest: amounts('Requests of containers that have none.'),
          min: amounts('The least.'),
          max: amounts('The most.'),
          maxLimitRequestRatio: amounts('How many times its request a limit may be.'),
        },
      },
    },
  },
}

const expose = {
  type: 'object',
  description:
    'How it is reached from outside of this cluster. TLS ends at the virtual cluster, whose certificate follows.',
  properties: {
    loadBalancer: {
      type: 'object',
      description: 'Its Service becomes one of type LoadBalancer.',
      properties: {
        class: { type: 'string', description: 'As loadBalancerClass of a Service.' },
        annotations,
        sourceRanges: { type: 'array', items: { type: 'string' }, description: 'Who may come, as in a Service.' },
        host: host('A name that leads to it, instead of the address that it gets.'),
        port: port('The port of the load balancer, if not 443. Another port uses a second Service, NAME-lb.'),
      },
    },
    nodePort: {
      type: 'object',
      description: 'Its Service becomes one of type NodePort.',
      properties: {
        port: port('One of the node ports, instead of a free one.'),
        host: host('A name or address of the nodes, instead of the address of one of them.'),
      },
    },
    ingress: {
      type: 'object',
      required: ['host'],
      description: 'An Ingress whose controller passes TLS on.',
      properties: {
        host: host('The name that clients use.'),
        class: { type: 'string', description: 'As ingressClassName of an Ingress.' },
        annotations,
        port: port('Where the controller listens, if not at 443.'),
      },
    },
    gateway: {
      type: 'object',
      required: ['host', 'name'],
      description: 'A TLSRoute at a Gateway with a listener in mode Passthrough.',
      properties: {
        host: host('The name that clients use.'),
        name: { type: 'string', description: 'The Gateway.' },
        namespace: { type: 'string', description: 'Its namespace, if it is another one.' },
        section: { type: 'string', description: 'One of its listeners.' },
        port: port('Where the listener listens, if not at 443.'),
      },
    },
    names: {
      type: 'array',
      maxItems: 64,
      items: host('A name or an address.'),
      description: 'What its certificate is good for, beside what is known.',
    },
  },
}

/** The CustomResourceDefinition that the manager installs on the host. */
export const definition: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'virtualclusters.tenantry.dev' },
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
          { name: 'Engine', type: 'string', jsonPath: '.spec.engine', priority: 1 },
          { name: 'Placement', type: 'string', jsonPath: '.spec.placement', priority: 1 },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
        ],
        schema: {
          openAPIV3Schema: {
            type: 'object',
            'x-kubernetes-validations': rules,
            description: 'A Kubernetes cluster of its own for one tenant, whose pods run on this cluster.',
            properties: {
              apiVersion: { type: 'string' },
              kind: { type: 'string' },
              metadata: { type: 'object' },
              spec: {
                type: 'object',
                default: {},
                description: 'What the virtual cluster should be.',
                properties: {
                  engine: immutableEnum(
                    ['packed', 'dedicated'],
                    'packed runs in the manager, dedicated in a process of its own. Cannot be changed.',
                  ),
                  placement: immutableEnum(
                    ['namespaces', 'single'],
                    'namespaces gives each namespace of the tenant one on this cluster, single puts all objects beside this one. Cannot be changed.',
                  ),
                  nodeView: immutableEnum(
                    ['needed', 'all'],
                    'Which nodes the tenant sees: those that run its pods, or all. Cannot be changed.',
                  ),
                  nodes: immutableEnum(
                    ['shared', 'own', 'mixed'],
                    'Where its pods run: shared is on nodes of this cluster, own on nodes that join its API server with "tenantry node-token", mixed on both. Cannot be changed.',
                  ),
                  weight: {
                    type: 'integer',
                    format: 'int32',
                    minimum: 1,
                    maximum: 100,
                    default: 1,
                    description: 'Share of the syncer beside other tenants.',
                  },
                  storeLimit: {
                    type: 'string',
                    maxLength: 24,
                    pattern: BYTES_PATTERN,
                    description:
                      "How much data the virtual cluster may store, such as 512Mi. Past it, writes that add data are rejected. The default is the manager's --store-limit, 256Mi unless set.",
                  },
                  paused: {
                    type: 'boolean',
                    description:
                      'Whether its API server is stopped and its pods are taken off this cluster. Everything else stays.',
                  },
                  authentication: {
                    type: 'object',
                    'x-kubernetes-preserve-unknown-fields': true,
                    description:
                      'Issuers of identity tokens and limits of anonymous requests, as in AuthenticationConfiguration of apiserver.config.k8s.io/v1.',
                  },
                  authenticationFrom: {
                    type: 'object',
                    minProperties: 1,
                    maxProperties: 1,
                    description:
                      'Where an AuthenticationConfiguration of apiserver.config.k8s.io/v1 stands as text, instead of authentication. It is read again when it changes.',
                    properties: {
                      configMapKeyRef: keyReference('A key of a ConfigMap in this namespace.'),
                      secretKeyRef: keyReference('A key of a Secret in this namespace.'),
                    },
                  },
                  isolation,
                  expose,
                  audit: {
                    type: 'object',
                    required: ['policy'],
                    description: 'What is logged of which requests.',
                    properties: {
                      policy: {
                        type: 'object',
                        'x-kubernetes-preserve-unknown-fields': true,
                        description: 'As Policy of audit.k8s.io/v1.',
                      },
                    },
                  },
                },
              },
              status: {
                type: 'object',
                description: 'What is known of the virtual cluster.',
                properties: {
                  phase: {
                    type: 'string',
                    enum: ['Pending', 'Running', 'Pausing', 'Paused', 'Waiting', 'Failed', 'Terminating'],
                  },
                  endpoint: { type: 'string', description: 'Where the API server answers.' },
                  version: { type: 'string', description: 'The version of Kubernetes that it has.' },
                  isolation: {
                    type: 'object',
                    'x-kubernetes-preserve-unknown-fields': true,
                    description: 'What its pods are kept behind.',
                  },
                  used: {
                    type: 'object',
                    additionalProperties: { type: 'string' },
                    description: 'What it uses of the quota.',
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
                    description: 'Pods that run and would be refused today.',
                  },
                  waitMilliseconds: {
                    type: 'integer',
                    format: 'int64',
                    description: 'How long its last changes waited until the host was told, about.',
                  },
                  rules: {
                    type: 'object',
                    'x-kubernetes-preserve-unknown-fields': true,
                    description: 'What its objects may say to the host, where that is not the default.',
                  },
                  kubeconfigSecret: {
                    type: 'string',
                    description: 'The Secret in this namespace that holds a kubeconfig.',
                  },
                  state: {
                    type: 'object',
                    description: 'What was seen of its state.',
                    required: ['revision'],
                    properties: {
                      revision: { type: 'integer', format: 'int64', description: 'A revision that it had.' },
                      volatile: { type: 'boolean', description: "Whether it ends with the manager's process." },
                    },
                  },
                  observedGeneration: { type: 'integer', format: 'int64' },
                  conditions,
                },
              },
            },
          },
        },
      },
    ],
  },
}
