/** The kubeconfigs of a cluster behind a proxy that terminates TLS, which no client certificate passes. */
import type { Connection } from '../../../client/connection.ts'
import { formatKubeconfig, parseKubeconfig } from '../../../client/kubeconfig.ts'
import { issueAdminToken } from '../../../cluster/authentication/kubeconfig-tokens.ts'
import { withServer } from '../../../cluster/pki/kubeconfig.ts'
import type { ProxySpec } from '../../api/expose-proxy.ts'

/** Returns the connection of the administrator through the proxy at `server`. */
export function connectThroughProxy(admin: Connection, server: string, { caBundle }: ProxySpec): Connection {
  return { server, ...(caBundle !== undefined && { ca: caBundle }), token: issueAdminToken(admin.clientKey!) }
}

/** Returns the admin kubeconfig for `status.endpoint`. @param kubeconfig that of the control plane */
export function formatPublicKubeconfig(
  name: string,
  kubeconfig: string,
  endpoint: string,
  proxy: ProxySpec | undefined,
): string {
  if (proxy === undefined) return withServer(kubeconfig, endpoint)
  return formatKubeconfig(name, connectThroughProxy(parseKubeconfig(kubeconfig), endpoint, proxy))
}
