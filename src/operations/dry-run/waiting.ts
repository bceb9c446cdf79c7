/** Predicts whether a command can wait for its virtual cluster. */
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { isAllowed } from '../access.ts'
import { CliError, exitCodes } from '../errors.ts'
import { checkManagerLease } from '../manager-liveness.ts'
import type { Host } from '../virtual-clusters.ts'

/** @throws CliError */
export async function checkWaiting({ client }: Host, { metadata }: VirtualCluster): Promise<void> {
  const { name = '', namespace = '' } = metadata
  const fail = (problem: string, hint: string): CliError =>
    new CliError(`the wait for virtual cluster "${name}" would fail: ${problem}`, exitCodes.failed, hint)
  for (const verb of ['list', 'watch'])
    if (!(await isAllowed(client, { verb, namespace, name })))
      throw fail(
        `you may not ${verb} virtualclusters in namespace "${namespace}"`,
        'Ask an administrator for that permission, or add --no-wait.',
      )
  const problem = await checkManagerLease(client)
  if (problem !== undefined) throw fail(problem, 'Start the manager, or add --no-wait.')
}
