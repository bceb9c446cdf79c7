/** The Cluster API resources that the provider and the escalation policy both refer to. */
import type { Resource } from '../../client/contract.ts'

export const CLUSTER_API = { group: 'cluster.x-k8s.io', version: 'v1beta2' } as const

function tenantry(resource: string, kind: string): Resource {
  return { group: 'tenantry.dev', version: 'v1alpha1', resource, kind, namespaced: true }
}

export const kinds = {
  clusters: { ...CLUSTER_API, resource: 'clusters', kind: 'Cluster', namespaced: true },
  controlPlanes: tenantry('tenantrycontrolplanes', 'TenantryControlPlane'),
  controlPlaneTemplates: tenantry('tenantrycontrolplanetemplates', 'TenantryControlPlaneTemplate'),
  infrastructures: tenantry('tenantryclusters', 'TenantryCluster'),
  infrastructureTemplates: tenantry('tenantryclustertemplates', 'TenantryClusterTemplate'),
} as const satisfies Record<string, Resource>
