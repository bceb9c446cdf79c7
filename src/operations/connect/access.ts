/** Finds the connection and the credentials with which a user reaches a virtual cluster. */
import { isIP } from 'node:net'
import type { Connection } from '../../client/connection.ts'
import type { Client } from '../../client/contract.ts'
import { HttpsClient } from '../../client/https.ts'
import { issueToken, type LimitedAccess } from '../../client/limited-access.ts'
import { hostOf } from '../../client/url-host.ts'
import { isAsleep } from '../../manager/api/lifecycle.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { toCliError } from '../errors.ts'
import { getVirtualCluster, waitFor, type Host } from '../virtual-clusters.ts'
import { probeEndpoint, readAdminConnections, type AdminConnections } from './route.ts'
import { openTenant } from './tenant.ts'

export interface ClusterAccess extends AdminConnections {
  readonly cluster: VirtualCluster
}

/** Reads a virtual cluster and its kubeconfig, waiting while it is Pending. @throws CliError */
export async function readCluster(host: Host, namespace: string, name: string): Promise<ClusterAccess> {
  try {
    let cluster = await getVirtualCluster(host, namespace, name)
    if ((cluster.status?.phase ?? 'Pending') === 'Pending')
      cluster = await waitFor(host, {
        namespace,
        name,
        seconds: 60,
        subject: `virtual cluster "${name}"`,
        done: (now) => ((now?.status?.phase ?? 'Pending') === 'Pending' ? undefined : now),
      })
    if (isAsleep(cluster)) host.notify(`virtual cluster "${name}" is asleep; the first request wakes it`)
    return { cluster, ...(await readAdminConnections(host, cluster)) }
  } catch (error) {
    throw toCliError(error, `cannot connect to virtual cluster "${name}"`)
  }
}

/** @param direct the admin's connection, if it needs no port-forward @throws CliError */
export async function getToken(
  host: Host,
  cluster: VirtualCluster,
  access: LimitedAccess,
  direct?: Connection,
): Promise<string> {
  await using cleanup = new AsyncDisposableStack()
  try {
    const admin = direct === undefined ? await openTenant(host, cluster, cleanup) : new HttpsClient(direct)
    cleanup.defer(() => admin.close())
    return await requestToken(host, admin, access)
  } catch (error) {
    throw toCliError(error, `cannot get a token for virtual cluster "${cluster.metadata.name!}"`)
  }
}

/** Returns a connection to the same cluster at another address, which its certificate may not cover. */
export async function overrideServer({ own, backend }: AdminConnections, server: string): Promise<Connection> {
  // Any address is taken for one of the proxy, unless the API server itself responds there.
  if (backend !== undefined)
    return (await probeEndpoint({ ...backend, server })) === 'no'
      ? { ...own, server }
      : overrideServer({ own: backend }, server)
  const overridden = { ...own, server }
  const found = await probeEndpoint(overridden)
  // If an IP address does not respond yet, assume that the certificate does not cover it, unless it is 127.0.0.1.
  const host = hostOf(new URL(server))
  const unnamed = found === 'no' && isIP(host) !== 0 && host !== '127.0.0.1'
  return found === 'other name' || unnamed
    ? { ...overridden, tlsServerName: own.tlsServerName ?? 'kubernetes' }
    : overridden
}

/** Issues the token and reports what it grants. */
async function requestToken(host: Host, admin: Client, access: LimitedAccess): Promise<string> {
  const { token, expires, namespace, name, isNewAccount } = await issueToken(admin, access)
  const role = access.clusterRole === undefined ? '' : ` with the ClusterRole ${access.clusterRole}`
  host.notify(`using the service account ${namespace}/${name}${role}; the token expires at ${expires}`)
  if (isNewAccount && access.clusterRole === undefined)
    host.notify('warning: the service account did not exist and was created; to bind a role to it, add --cluster-role')
  return token
}

export function replaceCredentials(connection: Connection, token: string | undefined): Connection {
  if (token === undefined) return connection
  const { clientCertificate: _certificate, clientKey: _key, ...rest } = connection
  return { ...rest, token }
}
