import type { Client } from '../../src/client/contract.ts'
import { resources } from '../../src/client/resources.ts'
import type { Secret } from '../../src/machinery/types/generated/kinds.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { eventually } from '../../test/support/eventually.ts'

export const at = { namespace: 'tenantry' }

/** Creates a virtual cluster, and resolves when it runs. */
export async function createTenant(
  host: Client,
  name: string,
  engine: string,
): Promise<{ uid: string; kubeconfig: string }> {
  const object = { apiVersion: 'tenantry.dev/v1alpha1', kind: 'VirtualCluster', metadata: { name }, spec: { engine } }
  const { metadata } = await host.create(resources.virtualclusters, object, at)
  await eventually(`${name} runs`, async () => {
    const { status } = await host.get<VirtualCluster>(resources.virtualclusters, name, at)
    return status?.phase === 'Running'
  })
  const { data } = await host.get<Secret>(resources.secrets, `${name}-kubeconfig`, at)
  return { uid: metadata.uid!, kubeconfig: Buffer.from(data!['kubeconfig']!, 'base64').toString() }
}
