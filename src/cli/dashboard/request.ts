/** What the requests of the dashboard share. */
import { HttpsClient } from '../../client/https.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import type { ClusterReference } from '../../ui/contract.ts'
import { CliError, toCliError } from '../../operations/errors.ts'
import type { OpenHost } from '../host.ts'
import { getVirtualCluster } from '../../operations/virtual-clusters.ts'

/**
 * Runs a request with a client of its own, so that its watches end with it.
 * @param action starts the message of a failure, such as `cannot pause virtual cluster "a"`
 * @throws Error with the message and the hint that the command would print
 */
export async function runRequest<T>(host: OpenHost, action: string, run: (host: OpenHost) => Promise<T>): Promise<T> {
  const client = new HttpsClient(host.connection)
  try {
    return await run({ ...host, client })
  } catch (error) {
    const { message, hint } = toCliError(error, action)
    throw new Error(hint === undefined ? message : `${message}\n${hint}`, { cause: error })
  } finally {
    await client.close()
  }
}

/** @throws CliError */
export async function getReferenced(
  host: OpenHost,
  { namespace, name, uid }: ClusterReference,
): Promise<VirtualCluster> {
  const cluster = await getVirtualCluster(host, namespace, name)
  if (cluster.metadata.uid === uid) return cluster
  throw new CliError(`virtual cluster "${name}" was replaced by another one of the same name; check it and try again`)
}
