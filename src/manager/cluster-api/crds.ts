/** The CRDs of Tenantry's Cluster API provider. */
import type { KubeObject } from '../../machinery/object.ts'
import type { Resource } from '../../client/contract.ts'
import { conditionsSchema, virtualClusterCrd } from '../api/crd.ts'
import { selectFields } from '../api/fields.ts'
import { CLUSTER_API, kinds } from './contract.ts'

interface Schema {
  readonly [key: string]: unknown
}

const text = (description: string, more: Schema = {}): Schema => ({ type: 'string', description, ...more })

/** The VirtualCluster spec without its defaults, so that only the fields that the user set are stored here. */
const virtualCluster = ((): Schema => {
  const { properties } = virtualClusterCrd['spec'].versions[0].schema.openAPIV3Schema.properties.spec as {
    readonly properties: Readonly<Record<string, Schema>>
  }
  const plain = Object.entries(selectFields(properties, 'clusterApi', true)).map(([name, schema]) => {
    const { default: _, ...rest } = schema!
    return [name, rest] as const
  })
  return {
    type: 'object',
    description: 'The spec of the VirtualCluster that is created.',
    properties: Object.fromEntries(plain),
  }
})()

const shared = {
  host: {
    type: 'object',
    required: ['kubeconfigSecret'],
    description:
      'The host cluster that runs the virtual cluster. It must have a Tenantry manager. Defaults to the management cluster. Required if the control plane is moved to another management cluster.',
    properties: {
      kubeconfigSecret: text(
        'A Secret of type cluster.x-k8s.io/secret in this namespace, with a kubeconfig under the key "value".',
        { minLength: 1, maxLength: 253 },
      ),
    },
  },
  virtualCluster,
}

const endpoint = {
  type: 'object',
  description: 'The endpoint of the API server. Set by Tenantry.',
  properties: {
    host: { type: 'string', maxLength: 512 },
    port: { type: 'integer', format: 'int32', minimum: 1, maximum: 65_535 },
  },
}

const initialization = (field: string, description: string): Schema => ({
  type: 'object',
  description: 'The initial provisioning status, which the Cluster API waits for.',
  properties: { [field]: { type: 'boolean', description } },
})

const controlPlane = {
  spec: {
    type: 'object',
    required: ['version'],
    properties: {
      version: text(
        'The minimum Kubernetes version, such as v1.37.1. With an older minor version than that of Tenantry, a new control plane runs kube-apiserver of this version where it is available.',
        { pattern: '^v?(0|[1-9][0-9]*)\\.(0|[1-9][0-9]*)\\.(0|[1-9][0-9]*)([-+][-+.0-9A-Za-z]*)?$', maxLength: 256 },
      ),
      controlPlaneEndpoint: endpoint,
      ...shared,
    },
  },
  status: {
    type: 'object',
    properties: {
      initialization: initialization('controlPlaneInitialized', 'Whether the API server has become available.'),
      versions: {
        type: 'array',
        description: 'The Kubernetes version that is served.',
        items: {
          type: 'object',
          required: ['version', 'replicas'],
          properties: { version: { type: 'string' }, replicas: { type: 'integer', format: 'int32' } },
        },
      },
      externalManagedControlPlane: {
        type: 'boolean',
        description: 'Always true, because the control plane has no Machines.',
      },
      observedGeneration: { type: 'integer', format: 'int64' },
      conditions: conditionsSchema,
    },
  },
}

const infrastructure = {
  spec: { type: 'object', description: "Empty, because pods run on the host's nodes.", properties: {} },
  status: {
    type: 'object',
    properties: {
      initialization: initialization(
        'provisioned',
        'Whether the infrastructure is provisioned, which happens immediately.',
      ),
      conditions: conditionsSchema,
    },
  },
}

const template = (properties: Schema): { readonly spec: Schema } => ({
  spec: {
    type: 'object',
    required: ['template'],
    properties: {
      template: {
        type: 'object',
        required: ['spec'],
        properties: {
          metadata: {
            type: 'object',
            properties: Object.fromEntries(
              ['labels', 'annotations'].map((name) => [
                name,
                { type: 'object', additionalProperties: { type: 'string' } },
              ]),
            ),
          },
          spec: { type: 'object', properties },
        },
      },
    },
  },
})

interface Column {
  readonly name: string
  readonly type: string
  readonly jsonPath: string
}

const age: Column = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' }
const column = (name: string, jsonPath: string): Column => ({ name, type: 'string', jsonPath })

function buildCrd(
  { group, version, resource, kind }: Resource,
  description: string,
  properties: { readonly spec: Schema; readonly status?: Schema },
  columns: readonly Column[] = [],
): KubeObject {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${resource}.${group}`,
      // This label tells the Cluster API which API version implements which contract.
      labels: { [`${CLUSTER_API.group}/${CLUSTER_API.version}`]: version },
    },
    spec: {
      group,
      scope: 'Namespaced',
      names: {
        kind,
        listKind: `${kind}List`,
        plural: resource,
        singular: kind.toLowerCase(),
        categories: ['cluster-api'],
      },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          ...(properties.status !== undefined && { subresources: { status: {} } }),
          additionalPrinterColumns: [...columns, age],
          schema: {
            openAPIV3Schema: {
              type: 'object',
              description,
              properties: {
                apiVersion: { type: 'string' },
                kind: { type: 'string' },
                metadata: { type: 'object' },
                ...properties,
              },
            },
          },
        },
      ],
    },
  }
}

export const controlPlaneCrds: readonly KubeObject[] = [
  buildCrd(kinds.controlPlanes, 'A virtual cluster as the control plane of a Cluster.', controlPlane, [
    column('Cluster', '.metadata.labels.cluster\\.x-k8s\\.io/cluster-name'),
    column('Available', '.status.conditions[?(@.type=="Available")].status'),
    column('Version', '.status.versions[0].version'),
  ]),
  buildCrd(
    kinds.controlPlaneTemplates,
    'A template from which a ClusterClass creates a TenantryControlPlane.',
    template(shared),
  ),
]

export const infrastructureCrds: readonly KubeObject[] = [
  buildCrd(
    kinds.infrastructures,
    'The infrastructure of a Cluster, for a ClusterClass that requires one.',
    infrastructure,
    [column('Provisioned', '.status.initialization.provisioned')],
  ),
  buildCrd(
    kinds.infrastructureTemplates,
    'A template from which a ClusterClass creates a TenantryCluster.',
    template({}),
  ),
]
