/** Opens an admin client of a virtual cluster from any machine that reaches its host. */
import type { Client } from '../../client/contract.ts'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import type { OpenHost } from '../host.ts'
import { readAdminKubeconfig } from '../virtual-clusters.ts'
import { openPortForward } from './port-forward.ts'
import { resolveConnection } from './route.ts'

/** Connects directly or through a port-forward. @param cleanup the caller disposes of it after closing the client */
export async function openTenant(
  host: OpenHost,
  cluster: VirtualCluster,
  cleanup: AsyncDisposableStack,
): Promise<Client> {
  const own = parseKubeconfig(await readAdminKubeconfig(host, cluster))
  const { way, connection } = await resolveConnection(host.client, cluster, own)
  if (way === 'nowhere') throw new Error('the virtual cluster is unreachable from this machine')
  if (way === 'straight') return new HttpsClient(connection)
  return new HttpsClient(cleanup.use(await openPortForward(host, way, own, undefined)).connection)
}
