import { kubeconfigPaths } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import { runForEach } from '../batch.ts'
import { hostOptions, readSeconds, type Command } from '../command.ts'
import { removeContextsOf } from '../connect/contexts.ts'
import { CliError, exitCodes, toCliError } from '../errors.ts'
import { openHost, type OpenHost } from '../host.ts'
import { resolveNamespace } from '../namespace.ts'
import { printMessage } from '../output.ts'
import { printOnSignal } from '../signals.ts'
import { checkManagerLease } from '../manager-liveness.ts'
import { getVirtualCluster, waitFor } from '../virtual-clusters.ts'

export const command: Command = {
  name: 'delete',
  summary: 'delete virtual clusters and all their objects on the host',
  usage: 'delete NAME …|--all [OPTIONS]',
  options: {
    ...hostOptions,
    timeout: { type: 'string', value: 'TIME', description: 'how long to wait', default: '120' },
    all: { type: 'boolean', description: 'delete all virtual clusters in the namespace' },
    'ignore-not-found': { type: 'boolean', description: 'succeed if a virtual cluster does not exist' },
    'no-wait': { type: 'boolean', description: 'return once deletion has started' },
  },
  words: [0, Infinity],
  completesClusterNames: true,
  examples: ['tenantry delete team-a', 'tenantry delete team-a team-b --ignore-not-found --no-wait'],

  async run(input) {
    const timeout = readSeconds(input, 'timeout') ?? 120
    const all = input.options['all'] === true
    // With --all, a virtual cluster that someone else has deleted meanwhile is no failure.
    const ignoreNotFound = all || input.options['ignore-not-found'] === true
    if (all === input.words.length > 0)
      throw new CliError(
        all ? '--all cannot be used with names' : `usage: tenantry ${command.usage}`,
        exitCodes.usage,
        'See "tenantry help delete".',
      )
    await using host = await openHost(input)
    const namespace = await resolveNamespace(host, input)
    const names = all ? await listNames(host, namespace) : [...new Set(input.words)]
    if (names.length === 0) printMessage(`there are no virtual clusters in namespace "${namespace}"`)
    const wait = input.options['no-wait'] !== true
    const managerWarning = wait && names.length > 0 ? await checkManagerLease(host.client) : undefined
    if (managerWarning !== undefined) printMessage(managerWarning)
    const cancelNotice = printOnSignal(() => `${names.join(', ')}: deletion continues in the background`)
    await runForEach(names, (name) =>
      deleteOne(host, { namespace, name, seconds: timeout, wait }).catch((error: unknown) => {
        const failure = toCliError(error, `cannot delete virtual cluster "${name}"`)
        if (!ignoreNotFound || failure.code !== exitCodes.notFound) throw failure
      }),
    ).finally(cancelNotice)
    return exitCodes.ok
  },
}

async function listNames({ client }: OpenHost, namespace: string): Promise<string[]> {
  try {
    return (await client.list(resources.virtualclusters, { namespace })).items.map(({ metadata }) => metadata.name!)
  } catch (error) {
    throw toCliError(error, 'cannot list virtual clusters')
  }
}

interface DeleteRequest {
  readonly namespace: string
  readonly name: string
  readonly seconds: number
  readonly wait: boolean
}

async function deleteOne(host: OpenHost, { namespace, name, seconds, wait }: DeleteRequest): Promise<void> {
  const started = performance.now()
  const { uid } = (await getVirtualCluster(host, namespace, name)).metadata
  await host.client.delete(resources.virtualclusters, name, { namespace, preconditions: { uid: uid! } })
  for (const context of await removeContextsOf(kubeconfigPaths()[0], uid!)) printMessage(`context "${context}" removed`)
  if (!wait) {
    printMessage(`virtual cluster "${name}" is being deleted`)
    return
  }
  await waitFor(host, {
    namespace,
    name,
    seconds,
    subject: `deletion of virtual cluster "${name}"`,
    done: (now) => (now === undefined || now.metadata.uid !== uid ? true : undefined),
  })
  printMessage(`virtual cluster "${name}" deleted (${Math.round(performance.now() - started)} ms)`)
}
