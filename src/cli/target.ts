/** Resolves the host, the namespace and the names of the virtual clusters that a command acts on. */
import { resources } from '../client/resources.ts'
import { isReason } from '../machinery/status.ts'
import type { VirtualCluster } from '../manager/api/virtual-cluster.ts'
import { CliError, exitCodes, toCliError } from '../operations/errors.ts'
import { DEFAULT_NAMESPACE } from '../operations/virtual-clusters.ts'
import { parseClusterName, type ClusterName } from './cluster-names.ts'
import type { Input } from './command.ts'
import { openHost, type OpenHost } from './host.ts'
import {
  checkPresence,
  chooseNamespace,
  findConflict,
  listNeighborNamespaces,
  readNamespaceOption,
  type NamespaceChoice,
} from './namespace.ts'
import { printMessage } from './output.ts'

export interface Selection {
  /**
   * - `namespace`: the namespace of a bare name.
   * - `all`: all namespaces.
   * - `readable`: all namespaces, or the namespace of the context for a user who may not list all.
   */
  readonly scope: 'namespace' | 'all' | 'readable'
  readonly labelSelector?: string | undefined
}

export interface TargetRequest {
  /** A command that changes something is rejected if the context's namespace makes its target ambiguous. */
  readonly intent: 'read' | 'change'
  /** Each is `NAME` or `NAMESPACE/NAME`. @default the positional arguments */
  readonly names?: readonly string[]
  /** Whether the virtual cluster of the current context is the target if there are no names. */
  readonly defaultsToCurrent?: boolean
  /** Selects the virtual clusters if there are no names. */
  readonly selection?: Selection | undefined
  /** Returns the option that selects another namespace. @default `-n NAMESPACE` */
  readonly formatOption?: (namespace: string) => string
}

export interface TargetCluster {
  /** The host, whose suggested command lines lead to this virtual cluster. */
  readonly host: OpenHost
  readonly namespace: string
  readonly name: string
  /** The object, if a selection has found it. A named virtual cluster need not exist. */
  readonly listed?: VirtualCluster
}

/** Disposal closes the host. */
export interface Target extends AsyncDisposable {
  readonly host: OpenHost
  /** The namespace of the bare names. It has no meaning if no name or selection depends on it. */
  readonly namespace: string
  /** In the order of the names, without duplicates. */
  readonly clusters: readonly TargetCluster[]
}

/** Opens the host and resolves the names or the selection. @throws CliError */
export async function resolveTarget(input: Input, request: TargetRequest): Promise<Target> {
  await using cleanup = new AsyncDisposableStack()
  const host = cleanup.use(await openHost(input))
  const words = request.names ?? input.words
  const current = request.defaultsToCurrent === true && host.cluster !== undefined ? [host.cluster] : []
  const names = (words.length > 0 ? words : current).map(parseClusterName)
  const selection = names.length > 0 ? undefined : request.selection
  const needsNamespace =
    names.length > 0
      ? names.some(({ namespace }) => namespace === undefined)
      : (selection?.scope ?? 'namespace') === 'namespace'
  const given = needsNamespace ? readNamespaceOption(input) : DEFAULT_NAMESPACE
  const choice = given === undefined ? await chooseNamespace(host) : { namespace: given, alternatives: [] }
  const found =
    selection === undefined
      ? await resolveNames(host, choice, names, request)
      : await resolveSelection(host, choice, selection, request)
  if (given === undefined) printChoice(host, choice, request)
  const isImplied = (namespace: string): boolean =>
    needsNamespace && namespace === choice.namespace && choice.alternatives.length === 0
  const scopeHost = (namespace: string): OpenHost => (isImplied(namespace) ? host : addNamespace(host, namespace))
  const owner = cleanup.move()
  return {
    host: needsNamespace ? scopeHost(choice.namespace) : host,
    namespace: choice.namespace,
    clusters: found.map((cluster) => ({ ...cluster, host: scopeHost(cluster.namespace) })),
    [Symbol.asyncDispose]: () => owner.disposeAsync(),
  }
}

/** Checks bare names that something else has resolved, such as a backup. @throws CliError for an ambiguous name */
export async function checkResolvedNames(
  host: OpenHost,
  clusters: readonly Pick<TargetCluster, 'namespace' | 'name'>[],
): Promise<void> {
  if (clusters.length === 0) return
  const choice = await chooseNamespace(host)
  const names = clusters
    .filter(({ namespace }) => namespace === choice.namespace)
    .map(({ name }) => ({ namespace: undefined, name }))
  await resolveNames(host, choice, names, { intent: 'change' })
}

type Found = Omit<TargetCluster, 'host'>

function addNamespace(host: OpenHost, namespace: string): OpenHost {
  return {
    ...host,
    again: (words, without) => `${host.again(words, 'namespace')}${without ? '' : ` --namespace ${namespace}`}`,
  }
}

function printChoice(host: OpenHost, { namespace, alternatives }: NamespaceChoice, request: TargetRequest): void {
  const { formatOption = (other: string): string => `-n ${other}` } = request
  const expected = alternatives.find((one) => one.namespace !== 'default')
  if (namespace !== DEFAULT_NAMESPACE)
    host.notify(
      `using namespace "${namespace}" of the context: no permission for virtual clusters in "${DEFAULT_NAMESPACE}"`,
    )
  else if (expected !== undefined)
    host.notify(
      `using namespace "${namespace}"; to use the namespace of the context, add ${formatOption(expected.namespace)}`,
    )
}

/** Checks every name before the command acts on any. @throws CliError for an ambiguous name */
async function resolveNames(
  { client, notify }: OpenHost,
  { namespace, alternatives }: NamespaceChoice,
  names: readonly ClusterName[],
  { intent }: TargetRequest,
): Promise<Found[]> {
  const found = names.map((one) => ({ namespace: one.namespace ?? namespace, name: one.name }))
  const elsewhere = Map.groupBy(
    found.filter((one) => one.namespace !== namespace),
    (one) => one.namespace,
  )
  for (const { name } of names.filter((one) => one.namespace === undefined)) {
    const check = (other: string) => checkPresence(client, other, name)
    const others = [...(intent === 'change' ? alternatives : []), ...listNeighborNamespaces(elsewhere, name)]
    const conflict = await findConflict(others, check)
    if (conflict === undefined) continue
    if ((await check(namespace)) !== 'absent')
      throw new CliError(
        `the name "${name}" is ambiguous: it can mean ${conflict}/${name} or ${namespace}/${name}`,
        exitCodes.usage,
        `Nothing was changed. Write ${conflict}/${name} or ${namespace}/${name}.`,
      )
    // Otherwise `create --upgrade` and `delete --ignore-not-found` would succeed without a word about that virtual cluster.
    notify(
      `warning: "${name}" means ${namespace}/${name}; to select the existing virtual cluster, write ${conflict}/${name}`,
    )
  }
  return [...new Map(found.map((one) => [`${one.namespace}/${one.name}`, one])).values()]
}

/** @throws CliError */
async function resolveSelection(
  host: OpenHost,
  choice: NamespaceChoice,
  { scope, labelSelector }: Selection,
  { intent }: TargetRequest,
): Promise<Found[]> {
  const list: Lister = async (namespace) => {
    const query = {
      ...(namespace !== undefined && { namespace }),
      ...(labelSelector !== undefined && { labelSelector }),
    }
    return (await host.client.list<VirtualCluster>(resources.virtualclusters, query)).items
  }
  try {
    const items = await (scope === 'readable'
      ? listReadable(host, list)
      : list(scope === 'all' ? undefined : choice.namespace))
    if (intent === 'change' && items.length > 0) await rejectAmbiguousSelection(choice, labelSelector, list)
    return items.map((listed) => ({ namespace: listed.metadata.namespace!, name: listed.metadata.name!, listed }))
  } catch (error) {
    throw toCliError(error, 'cannot list virtual clusters')
  }
}

/** Lists the selected virtual clusters of a namespace, or of all namespaces. */
type Lister = (namespace?: string) => Promise<readonly VirtualCluster[]>

async function listReadable({ connection }: OpenHost, list: Lister): Promise<readonly VirtualCluster[]> {
  try {
    return await list()
  } catch (error) {
    if (!isReason(error, 'Forbidden')) throw error
    for (const namespace of new Set([connection.namespace ?? DEFAULT_NAMESPACE, DEFAULT_NAMESPACE])) {
      const items = await list(namespace).catch(() => undefined)
      if (items === undefined) continue
      printMessage(`showing namespace "${namespace}" only: no permission to list virtual clusters in all namespaces`)
      return items
    }
    throw error
  }
}

/** `--all` names nothing, so it is ambiguous even if the namespace that the user has selected is empty. */
async function rejectAmbiguousSelection(
  { namespace, alternatives }: NamespaceChoice,
  labelSelector: string | undefined,
  list: Lister,
): Promise<void> {
  const conflict = await findConflict(alternatives, async (other) => {
    const isSelected = alternatives.some((one) => one.namespace === other && one.isSelected)
    try {
      return (await list(other)).length > 0 || (labelSelector === undefined && isSelected) ? 'present' : 'absent'
    } catch (error) {
      if (isReason(error, 'Forbidden')) return 'forbidden'
      throw error
    }
  })
  if (conflict === undefined) return
  const subject = labelSelector === undefined ? '--all' : `the selector "${labelSelector}"`
  throw new CliError(
    `${subject} is ambiguous: it can mean the context's namespace "${conflict}" or namespace "${namespace}"`,
    exitCodes.usage,
    `Nothing was changed. Add -n ${conflict} or -n ${namespace}.`,
  )
}
