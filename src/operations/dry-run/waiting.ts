/** Predicts whether a command can wait for its virtual cluster. */
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { isAllowed } from '../access.ts'
import { CliError, exitCodes } from '../errors.ts'
import { checkManagerLease } from '../manager-liveness.ts'
import type { Host } from '../virtual-clusters.ts'

const createFailure = ({ metadata }: VirtualCluster, problem: string, hint: string): CliError =>
  new CliError(`the wait for virtual cluster "${metadata.name!}" would fail: ${problem}`, exitCodes.failed, hint)

const createDenial = (object: VirtualCluster, verb: string): CliError =>
  createFailure(
    object,
    `you may not ${verb} virtualclusters in namespace "${object.metadata.namespace!}"`,
    'Ask an administrator for that permission, or add --no-wait.',
  )

const may = ({ client }: Host, verb: string, { metadata: { name = '', namespace = '' } }: VirtualCluster) =>
  isAllowed(client, { verb, namespace, name })

/** The check of a dry run. @throws CliError */
export async function checkWaiting(host: Host, object: VirtualCluster): Promise<void> {
  for (const verb of ['list', 'watch']) if (!(await may(host, verb, object))) throw createDenial(object, verb)
  const problem = await checkManagerLease(host.client)
  if (problem !== undefined) throw createFailure(object, problem, 'Start the manager, or add --no-wait.')
}

/**
 * The check before a write. A manager may start during the wait, and repeated lists can replace a watch, so only a denied list
 * is certain to fail. A user who may not write either gets the host's message about that.
 * @throws CliError
 */
export async function checkMayWait(host: Host, object: VirtualCluster): Promise<void> {
  if (await may(host, 'list', object)) return
  if ((await may(host, 'create', object)) || (await may(host, 'patch', object))) throw createDenial(object, 'list')
}
