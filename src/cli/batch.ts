import { CliError, exitCodes, toCliError } from '../operations/errors.ts'
import { printMessage } from './output.ts'
import type { Selection, Target, TargetCluster } from './target.ts'

/**
 * Runs an action for all virtual clusters concurrently. A failure does not stop the others. A selected virtual cluster that
 * someone else has deleted meanwhile is no failure.
 * @throws CliError the last failure, after printing the earlier ones
 */
export async function runForEach(
  { clusters, namespace }: Target,
  action: (cluster: TargetCluster) => Promise<void>,
  selection?: Selection,
): Promise<void> {
  const isEverywhere = selection?.scope === 'all'
  if (clusters.length === 0) {
    const place = isEverywhere ? 'any namespace' : `namespace "${namespace}"`
    const matching =
      selection?.labelSelector === undefined ? '' : ` that match the selector "${selection.labelSelector}"`
    printMessage(`there are no virtual clusters in ${place}${matching}`)
  }
  // The messages of an action have only the name, which several namespaces may have.
  const showsNamespace = isEverywhere || clusters.some((one) => one.namespace !== clusters[0]!.namespace)
  const run = async (cluster: TargetCluster): Promise<CliError[]> => {
    const prefix = showsNamespace ? `namespace "${cluster.namespace}": ` : ''
    try {
      await action({ ...cluster, host: { ...cluster.host, notify: (line) => cluster.host.notify(prefix + line) } })
      return []
    } catch (error) {
      const { message, code, hint } = toCliError(error)
      return selection !== undefined && code === exitCodes.notFound ? [] : [new CliError(prefix + message, code, hint)]
    }
  }
  const errors = (await Promise.all(clusters.map(run))).flat()
  const last = errors.pop()
  for (const { message } of errors) printMessage(`tenantry: ${message}`)
  if (last !== undefined) throw last
}
