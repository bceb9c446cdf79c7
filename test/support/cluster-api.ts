/** A Cluster API management cluster without its controllers. The test does their work. */
import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { KubeObject } from '../../src/machinery/object.ts'
import {
  CLUSTER_API,
  kinds,
  type Cluster,
  type ControlPlane,
  type ControlPlaneSpec,
} from '../../src/manager/cluster-api/contract.ts'
import { controlPlaneCrds, infrastructureCrds } from '../../src/manager/cluster-api/crds.ts'
import { eventually } from './eventually.ts'

export const CLUSTER_API_VERSION = `${CLUSTER_API.group}/${CLUSTER_API.version}`

/** Installs the Cluster CRD without its schema, and Tenantry's CRDs. */
export async function installClusterApi(client: Client): Promise<void> {
  const { resource: plural, kind, group } = kinds.clusters
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const cluster = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural, kind, singular: 'cluster', listKind: 'ClusterList' },
      versions: [{ name: CLUSTER_API.version, served: true, storage: true, schema, subresources: { status: {} } }],
    },
  }
  for (const one of [cluster, ...controlPlaneCrds, ...infrastructureCrds])
    await client.create(resources.customresourcedefinitions, one)
  for (const kind of Object.values(kinds)) await eventually(`${kind.kind} is served`, () => client.list(kind))
}

export class ManagementCluster {
  readonly client: Client
  readonly namespace: string

  constructor(client: Client, namespace: string) {
    this.client = client
    this.namespace = namespace
  }

  /**
   * Creates a Cluster and its control plane, which reference each other as the Cluster API's controllers would set up.
   */
  async create(name: string, spec: Partial<ControlPlaneSpec> = {}, metadata: object = {}): Promise<ControlPlane> {
    const at = { namespace: this.namespace }
    const cluster = await this.client.create<Cluster>(
      kinds.clusters,
      { apiVersion: CLUSTER_API_VERSION, kind: 'Cluster', metadata: { name }, spec: {} },
      at,
    )
    const owner = { apiVersion: CLUSTER_API_VERSION, kind: 'Cluster', name, uid: cluster.metadata.uid! }
    return this.client.create<ControlPlane>(
      kinds.controlPlanes,
      {
        apiVersion: 'tenantry.dev/v1alpha1',
        kind: 'TenantryControlPlane',
        metadata: { name, ownerReferences: [owner], ...metadata },
        spec: { version: 'v1.37.1', ...spec },
      },
      at,
    )
  }

  get(name: string): Promise<ControlPlane> {
    return this.client.get<ControlPlane>(kinds.controlPlanes, name, { namespace: this.namespace })
  }

  /** Waits until a condition of the control plane has this status and a matching message. */
  condition(name: string, type: string, status: string, like = /(?:)/): Promise<ControlPlane> {
    return eventually(`${type} of ${name} is ${status}`, async () => {
      const now = await this.get(name)
      const found = now.status?.conditions?.find((one) => one.type === type)
      if (found?.status === status && like.test(found.message)) return now
      throw new Error(JSON.stringify(now.status))
    })
  }

  change(kind: 'clusters' | 'controlPlanes', name: string, body: object): Promise<KubeObject> {
    return this.client.patch(kinds[kind], name, { type: 'merge', body }, { namespace: this.namespace })
  }
}
