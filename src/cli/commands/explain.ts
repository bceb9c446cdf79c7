import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { addAliases } from '../../syncer/explain/explanation.ts'
import type { Kinds, SyncedKind } from '../../syncer/resources/registry.ts'
import { hostOptions, readString, type Command, type Input } from '../command.ts'
import { openTenant } from '../../operations/connect/tenant.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { explainInCluster, getSyncedKinds } from '../../operations/explain/cluster.ts'
import { formatExplanation } from '../explain/text.ts'
import { selectPod, listKindNames, findWorkload } from '../../operations/explain/workload.ts'
import { resolveTarget, type Target } from '../target.ts'
import { print, printMessage } from '../output.ts'
import { getVirtualCluster } from '../../operations/virtual-clusters.ts'

const PERMISSION_HINT =
  '"tenantry explain" reads all namespaces of the host. Without that permission, run "kubectl describe" in the virtual cluster: its events name the same blockers.'

export const command: Command = {
  name: 'explain',
  summary: 'show how an object is synced to the host, and what blocks it',
  usage: 'explain KIND/NAME [OPTIONS]',
  options: {
    ...hostOptions,
    namespace: {
      type: 'string',
      short: 'n',
      value: 'NAME',
      description: 'namespace of the object in the virtual cluster',
      default: 'default',
    },
    cluster: {
      type: 'string',
      value: '[NAMESPACE/]NAME',
      description: 'virtual cluster that has the object',
      default: 'the virtual cluster of the current context, else the only virtual cluster',
    },
    output: {
      type: 'string',
      short: 'o',
      value: 'FORMAT',
      description: 'text, json or yaml',
      default: 'text',
      choices: ['text', 'json', 'yaml'],
    },
  },
  words: [1, 2],
  examples: [
    'tenantry explain pod/web -n shop --cluster team-a',
    'tenantry explain deployment/web',
    'tenantry explain ingress web -o json',
  ],

  async run(input) {
    const [word, name] = parseObjectArgument(input)
    // --namespace refers to the virtual cluster here, not to the host.
    const hostInput = { ...input, options: { ...input.options, namespace: undefined } }
    const given = readString(input, 'cluster')
    const formatOption = (other: string): string => `--cluster ${other}/${given?.split('/').at(-1) ?? 'NAME'}`
    await using target = await resolveTarget(hostInput, {
      intent: 'read',
      names: given === undefined ? [] : [given],
      defaultsToCurrent: true,
      selection: { scope: 'readable' },
      formatOption,
    })
    const { host } = target
    const cluster = await getOnlyCluster(target, formatOption)
    const kinds = getSyncedKinds(cluster)
    const workload = findWorkload(word)
    const synced = resolveKind(workload === undefined ? word : 'pod', kinds, cluster.spec.nodes === 'own')
    const { kind, resource } = kinds.of(synced)
    const namespace = resource.namespaced ? (readString(input, 'namespace') ?? 'default') : ''
    await using cleanup = new AsyncDisposableStack()
    try {
      const tenant = await openTenant(host, cluster, cleanup)
      cleanup.defer(() => tenant.close())
      const named = { kind: synced, name, namespace }
      const pod =
        workload &&
        (await selectPod(tenant, workload, { namespace, name }, (actAs) =>
          openTenant(host, cluster, cleanup, { actAs }),
        ))
      if (workload !== undefined && pod !== undefined) {
        named.name = pod.name
        printMessage(`pods of ${workload.kind} "${name}": ${pod.count}; showing "${pod.name}"`)
      }
      const explanation = await explainInCluster(host.client, tenant, cluster, named)
      if (explanation === undefined) {
        const place = resource.namespaced ? ` in its namespace "${named.namespace}"` : ''
        const what = `${kind} "${named.name}"${place}`
        throw new CliError(`the virtual cluster "${cluster.metadata.name!}" has no ${what}`, exitCodes.notFound)
      }
      const whole = { ...explanation, holds: [...(pod?.blockers ?? []), ...explanation.holds] }
      print(readString(input, 'output'), addAliases(whole), () => formatExplanation(whole, Date.now()))
    } catch (error) {
      const failure = toCliError(error, `cannot explain ${workload?.kind ?? kind} "${name}"`)
      throw isReason(error, 'Forbidden') ? new CliError(failure.message, failure.code, PERMISSION_HINT) : failure
    }
    return exitCodes.ok
  },
}

/** @throws CliError */
function parseObjectArgument(input: Input): readonly [word: string, name: string] {
  const words = input.words.length === 1 ? input.words[0]!.split('/') : input.words
  const [word = '', name = ''] = words
  if (words.length !== 2 || word === '' || name === '')
    throw new CliError(`usage: tenantry ${command.usage}`, exitCodes.usage, 'For example: "tenantry explain pod/web".')
  return [word, name]
}

/** @throws CliError */
function resolveKind(word: string, kinds: Kinds, own: boolean): SyncedKind {
  if (!own && listKindNames(resources.endpoints).includes(word.toLowerCase()))
    throw new CliError(
      'Endpoints reach the host as EndpointSlices of their Service',
      exitCodes.usage,
      'Run "tenantry explain service/NAME", which shows the addresses that are not synced.',
    )
  const kind = kinds.all.find((one) => listKindNames(kinds.of(one).resource).includes(word.toLowerCase()))
  if (kind === undefined)
    throw new CliError(
      own ? `kind "${word}" cannot be explained` : `kind "${word}" is not synced to the host`,
      exitCodes.usage,
      `${own ? 'Supported' : 'Synced'} kinds: ${kinds.all.map((one) => kinds.of(one).resource.resource).join(', ')}.`,
    )
  return kind
}

/** @throws CliError */
async function getOnlyCluster(
  { host, clusters }: Target,
  formatOption: (other: string) => string,
): Promise<VirtualCluster> {
  if (clusters.length !== 1) {
    const names = clusters.map(({ namespace, name }) => `${namespace}/${name}`).join(', ')
    const what =
      clusters.length === 0
        ? 'there is no virtual cluster on this host'
        : `there are several virtual clusters: ${names}`
    throw new CliError(what, exitCodes.usage, 'Select one with --cluster.')
  }
  const { namespace, name, listed } = clusters[0]!
  try {
    return listed ?? (await getVirtualCluster(host, namespace, name, formatOption))
  } catch (error) {
    throw toCliError(error, 'cannot find the virtual cluster')
  }
}
