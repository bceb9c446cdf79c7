/** Runs the code of a command on a host of the library. */
import { CliError } from '../operations/errors.ts'
import type { Host } from '../operations/virtual-clusters.ts'
import { HttpsClient } from '../client/https.ts'
import { parseKubeconfig } from '../client/kubeconfig.ts'
import type { HostCluster } from './host.ts'

/** As long as `tenantry pause` waits, which is the slowest command. */
export const TIMEOUT_SECONDS = 660

/** The operation has a client of its own, so that its watches end with it. */
export async function runCommand<T>(cluster: HostCluster, run: (host: Host) => Promise<T>): Promise<T> {
  await cluster.manager()
  const { log, warn } = cluster.reporting
  const connection = parseKubeconfig(cluster.kubeconfig)
  const client = new HttpsClient(connection)
  const notify = (line: string): void => {
    const [, warning] = /^(?:warning|note): (.*)/s.exec(line) ?? []
    if (warning === undefined) log.info(line)
    else warn(warning)
  }
  try {
    return await run({ client, connection, notify, again: (words) => `tenantry ${words}` })
  } catch (error) {
    if (!(error instanceof CliError)) throw error
    // The library's host is not one that the commands find.
    const hint = error.hint?.includes('"tenantry ') === false ? `. ${error.hint}` : ''
    throw new Error(error.message + hint, { cause: error })
  } finally {
    await client.close()
  }
}
