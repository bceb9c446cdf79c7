/** Reads the kubeconfig Secret of a virtual cluster. */
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { StringMap } from '../../machinery/object.ts'
import { DIRECT_KUBECONFIG_KEY, KUBECONFIG_KEY, kubeconfigSecretName, type VirtualCluster } from './virtual-cluster.ts'

export interface AdminKubeconfigs {
  /** For `status.endpoint`. */
  readonly text: string
  /** See DIRECT_KUBECONFIG_KEY. Undefined without a proxy. */
  readonly direct: string | undefined
}

const decode = (value: string): string => Buffer.from(value, 'base64').toString()

export async function readKubeconfigSecret(
  host: Pick<Client, 'get'>,
  { metadata, status }: Pick<VirtualCluster, 'metadata' | 'status'>,
): Promise<AdminKubeconfigs> {
  const name = status?.kubeconfigSecret ?? kubeconfigSecretName(metadata)
  const data = (await host.get(resources.secrets, name, { namespace: metadata.namespace! }))['data'] as StringMap
  const direct = data[DIRECT_KUBECONFIG_KEY]
  return { text: decode(data[KUBECONFIG_KEY]!), direct: direct && decode(direct) }
}
