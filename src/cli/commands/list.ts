import { getShownEngine } from '../../manager/api/engine-name.ts'
import type { Client } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { isReason } from '../../machinery/status.ts'
import { findUnappliedVersion } from '../../manager/api/readiness.ts'
import type { VirtualCluster } from '../../manager/api/virtual-cluster.ts'
import { annotations, labels } from '../../syncer/identity.ts'
import { age, summarizeCluster } from '../cluster-output.ts'
import { hostOptions, outputOption, readString, type Command } from '../command.ts'
import { exitCodes, toCliError } from '../../operations/errors.ts'
import { formatTimeLeft, hasTtl } from '../../operations/expiry.ts'
import { readListSelection } from '../flags/selection.ts'
import { formatListedNames } from '../listed-names.ts'
import { resolveTarget } from '../target.ts'
import { print, printMessage, formatTable } from '../output.ts'
import { checkManagerLease } from '../../operations/manager-liveness.ts'

const FORMATS = ['table', 'wide', 'name', 'json', 'yaml']

const MAX_REASON_LENGTH = 1000

export const command: Command = {
  name: 'list',
  summary: 'list the virtual clusters of a host',
  usage: 'list [OPTIONS]',
  options: {
    ...hostOptions,
    namespace: { ...hostOptions['namespace']!, default: "all, or the context's namespace if you may not list all" },
    'all-namespaces': { type: 'boolean', short: 'A', description: 'list all namespaces, even with --namespace' },
    selector: {
      type: 'string',
      short: 'l',
      value: 'SELECTOR',
      description: 'label selector, such as team=shop or "stage in (dev,test)"',
    },
    output: { ...outputOption['output']!, description: FORMATS.join(', '), choices: FORMATS },
  },
  words: [0, 0],
  examples: ['tenantry list', 'tenantry list --output wide', 'tenantry list --selector team=shop --output json'],

  async run(input) {
    const selection = readListSelection(input)
    await using target = await resolveTarget(input, { intent: 'read', selection })
    const { host, clusters } = target
    const format = readString(input, 'output')
    try {
      const items = clusters.map(({ listed }) => listed!)
      const selector = selection.labelSelector
      const tabular = format === undefined || format === 'table' || format === 'wide'
      if (items.length === 0 && tabular)
        printMessage(
          selector === undefined
            ? `no virtual clusters; create one with "${host.again('create NAME')}"`
            : `no virtual clusters match the selector "${selector}"`,
        )
      else if (format === 'name') {
        const names = await formatListedNames(host, clusters, selection)
        print(format, names, () => names.map((name) => `${name}\n`).join(''))
      } else {
        const wide = format === 'wide' ? await loadWideCells(host.client) : undefined
        print(format, items.map(summarizeCluster), () => formatClusterTable(items, wide))
      }
      const managerWarning = items.length === 0 ? undefined : await checkManagerLease(host.client)
      if (managerWarning !== undefined) printMessage(managerWarning)
    } catch (error) {
      throw toCliError(error, 'cannot list virtual clusters')
    }
    return exitCodes.ok
  },
}

/** Formats the number of pods of a virtual cluster. */
type PodCounter = (cluster: VirtualCluster) => string

/** Formats the cells that only the wide table has. */
type WideCells = (cluster: VirtualCluster) => string[]

async function loadWideCells(client: Client): Promise<WideCells> {
  const { getEffectiveSpec } = await import('../../manager/api/effective-spec.ts')
  const pods = await countPods(client)
  return (vc) => [vc.spec.nodeView, `${getEffectiveSpec(vc).weight}`, pods(vc)]
}

function formatClusterTable(items: readonly VirtualCluster[], wideCells: WideCells | undefined): string {
  const reasons = items.map(describeReason)
  const troubled = reasons.some((reason) => reason !== '')
  const wide = wideCells === undefined ? [] : ['NODE VIEW', 'WEIGHT', 'PODS']
  const hasClasses = items.some(({ spec }) => Boolean(spec.className))
  const expires = items.some(hasTtl)
  const header = [
    'NAME',
    'NAMESPACE',
    'PHASE',
    'ENDPOINT',
    'ENGINE',
    'PLACEMENT',
    'AGE',
    ...(expires ? ['TTL'] : []),
    ...wide,
    ...(hasClasses ? ['CLASS'] : []),
  ]
  const rows = items.map((vc, i) => [
    vc.metadata.name!,
    vc.metadata.namespace!,
    vc.status?.phase ?? 'Pending',
    vc.status?.endpoint ?? '<none>',
    getShownEngine(vc),
    vc.spec.placement,
    age(vc),
    ...(expires ? [formatTimeLeft(vc)] : []),
    ...(wideCells?.(vc) ?? []),
    ...(hasClasses ? [vc.spec.className || '<none>'] : []),
    ...(troubled ? [reasons[i]!] : []),
  ])
  return formatTable(troubled ? [...header, 'REASON'] : header, rows)
}

/** Returns why a virtual cluster is not running as its spec says, or an empty string. */
function describeReason(object: VirtualCluster): string {
  const { status } = object
  if (status?.phase === undefined) return 'no manager has reconciled it yet'
  const ready = status.conditions?.find(({ type }) => type === 'Ready')
  const cause = ready?.status === 'False' ? ready : findUnappliedVersion(object)
  // The condition Ready of a stopped cluster does not mention an invalid spec.
  const isStopped = status.phase === 'Paused' || status.phase === 'Sleeping'
  const spec = isStopped ? status.conditions?.find(({ type }) => type === 'SpecValid') : undefined
  // These leave the phase at Running.
  const worker = status.conditions?.find(({ type }) => type === 'WorkerApplied')
  const quarantine = status.conditions?.find((one) => one.type === 'Quarantined' && one.status === 'True')
  const text = [
    ...[cause, spec, worker].flatMap((condition) => condition?.message.replaceAll('\n', ' ') ?? []),
    ...(quarantine === undefined ? [] : [`it is quarantined (${quarantine.reason}); see "tenantry status"`]),
  ].join('; ')
  return text.length > MAX_REASON_LENGTH ? `${text.slice(0, MAX_REASON_LENGTH)}… see "tenantry status"` : text
}

async function countPods(host: Client): Promise<PodCounter> {
  try {
    const { items } = await host.list(resources.pods, { labelSelector: labels.cluster })
    const pods = Map.groupBy(items, ({ metadata }) => metadata.annotations?.[annotations.cluster])
    return ({ metadata }) => `${pods.get(`${metadata.namespace!}/${metadata.name!}`)?.length ?? 0}`
  } catch (error) {
    if (!isReason(error, 'Forbidden')) throw error
    return () => '<unknown>'
  }
}
