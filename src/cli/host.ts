/** Selects and opens the host cluster that a command acts on. */
import { delimiter, resolve } from 'node:path'
import { quoteShellWord } from '../machinery/shell-word.ts'
import { trustSystemCas } from '../client/credentials/system-cas.ts'
import type { Connection, ContextSource } from '../client/connection.ts'
import { isUnavailable } from '../client/errors.ts'
import { HttpsClient } from '../client/https.ts'
import { kubeconfigPaths, loadContext, type Context, type LoadOptions } from '../client/kubeconfig.ts'
import { Transport } from '../client/transport.ts'
import type { LabeledHost } from '../operations/virtual-clusters.ts'
import { readString, type Input } from './command.ts'
import { readMark } from '../operations/connect/contexts.ts'
import { CliError, exitCodes } from '../operations/errors.ts'
import { printMessage } from './output.ts'
import { printOnSignal } from './signals.ts'
import { readState } from './state.ts'
import { TenantCheckWire } from '../operations/tenant-check.ts'
import { SlowRequestWire } from '../operations/slow-request-notice.ts'

export interface OpenHost extends LabeledHost, AsyncDisposable {
  /** The kubeconfig and context by which another command finds this host. */
  readonly contextSource: ContextSource
  /** The virtual cluster, `namespace/name`, whose context pointed to this host. */
  readonly cluster?: string
}

/**
 * Opens the host that the options name, else a running `up`, else the current kubeconfig. The context of a virtual cluster
 * resolves to its host. Prints the chosen host on standard error.
 */
export async function openHost(input: Input): Promise<OpenHost> {
  const choice = choose(input)
  const host = await open(choice, input)
  const cluster = choice.embedded === true ? await findCurrentCluster(host.contextSource) : undefined
  return cluster === undefined ? host : { ...host, cluster }
}

/** Returns the virtual cluster of the user's current context, if that virtual cluster runs on the given host. */
async function findCurrentCluster({ kubeconfig }: ContextSource): Promise<string | undefined> {
  const mark = readMark((await loadContext({}).catch(() => undefined))?.fields)
  return mark?.host?.kubeconfig === kubeconfig ? mark.cluster : undefined
}

/** The cluster of `--kubeconfig` and `--context`, as kubectl finds it; never a running `up`. */
export async function openCluster(input: Input): Promise<OpenHost> {
  const kubeconfig = readString(input, 'kubeconfig')
  const context = readString(input, 'context')
  return open(
    { ...chooseKubeconfig(kubeconfig, context), hint: 'Name a cluster with --kubeconfig FILE or --context NAME.' },
    input,
  )
}

interface Choice {
  /** @default the user's usual files */
  readonly kubeconfig?: string
  readonly context?: string
  readonly source: string
  /** Whether the host is a running `up`, which was found without reading the user's kubeconfig. */
  readonly embedded?: boolean
  /** The advice if the kubeconfig cannot be used. @default to start a host or name one */
  readonly hint?: string
}

function chooseKubeconfig(kubeconfig: string | undefined, context: string | undefined): Choice {
  const source = [kubeconfig ?? 'current kubeconfig', ...(context === undefined ? [] : [`context ${context}`])].join(
    ', ',
  )
  return { source, ...(kubeconfig !== undefined && { kubeconfig }), ...(context !== undefined && { context }) }
}

/** The maximum number of distinct watch errors that are printed. */
const MAX_WATCH_ERRORS = 100
/** The request timeout in milliseconds. It leaves time for the host's admission webhooks. */
const REQUEST_TIMEOUT_MS = 35_000
/** A manager serves its tenants on the event loop that also handles the host's responses and events. */
const TICK_BUDGET_MS = 10

async function open(choice: Choice, input: Input): Promise<OpenHost> {
  const { source, contextSource, cluster, ...found } = await find(choice)
  const connection: Connection = { ...found.connection, source: contextSource }
  const label = `${connection.server} (${source})`
  printMessage(`host: ${label}`)
  if (connection.ca === undefined) trustSystemCas()
  const wire = new SlowRequestWire(
    new TenantCheckWire(new Transport(connection, { timeout: REQUEST_TIMEOUT_MS }), connection),
    printMessage,
  )
  const client = new HttpsClient(wire, {
    reflector: { onError: createWatchErrorPrinter(connection.server) },
    tickBudgetMs: TICK_BUDGET_MS,
  })
  return {
    client,
    connection,
    label,
    contextSource,
    ...(cluster !== undefined && { cluster }),
    again: (words, without) => formatCommandLine(words, input, without),
    notify: printMessage,
    notifyOnInterrupt: printOnSignal,
    [Symbol.asyncDispose]: () => client.close(),
  }
}

/** Prints each permanent watch error once. */
function createWatchErrorPrinter(server: string): (error: unknown) => void {
  const printed = new Set<string>()
  return (error) => {
    const why = error instanceof Error ? error.message : String(error)
    // The informer retries while the host is unavailable.
    if (isUnavailable(error) || printed.has(why) || printed.size >= MAX_WATCH_ERRORS) return
    printed.add(why)
    printMessage(`${server}: ${why}`)
  }
}

interface Found {
  readonly connection: Connection
  readonly contextSource: ContextSource
  readonly source: string
  readonly cluster?: string
}

async function find({ source: named, kubeconfig, context, hint }: Choice): Promise<Found> {
  const options = { ...(kubeconfig !== undefined && { path: kubeconfig }), ...(context !== undefined && { context }) }
  const { connection, name, fields } = await load(options, hint)
  const mark = readMark(fields)
  // An explicit context is used as it is, even if it belongs to a virtual cluster.
  if (mark?.cluster === undefined || context !== undefined) {
    const files = kubeconfig === undefined ? kubeconfigPaths() : [kubeconfig]
    const contextSource = {
      kubeconfig: files.map((file) => resolve(file)).join(delimiter),
      ...(name !== undefined && { context: name }),
    }
    return { connection, contextSource, source: named }
  }
  const contextSource = mark.host!
  const host = await load({
    env: { ...process.env, KUBECONFIG: contextSource.kubeconfig },
    ...(contextSource.context !== undefined && { context: contextSource.context }),
  })
  const where =
    contextSource.context === undefined
      ? contextSource.kubeconfig
      : `${contextSource.kubeconfig}, context ${contextSource.context}`
  const source = `${where}; the current context belongs to virtual cluster ${mark.cluster}`
  return { connection: host.connection, contextSource, source, cluster: mark.cluster }
}

async function load(
  options: LoadOptions,
  hint = 'Start one with "tenantry up", or name one with --kubeconfig FILE.',
): Promise<Context> {
  try {
    return await loadContext(options)
  } catch (error) {
    throw new CliError(`no host cluster: ${(error as Error).message}`, exitCodes.unreachable, hint)
  }
}

function choose(input: Input): Choice {
  const kubeconfig = readString(input, 'kubeconfig')
  const context = readString(input, 'host-context')
  const dataDir = readString(input, 'data-dir')
  if ((kubeconfig ?? context) !== undefined && dataDir !== undefined)
    throw new CliError(
      `--${kubeconfig === undefined ? 'host-context' : 'kubeconfig'} and --data-dir cannot be used together`,
      exitCodes.usage,
    )
  if (kubeconfig !== undefined || context !== undefined) return chooseKubeconfig(kubeconfig, context)
  const state = readState(dataDir)
  if (state !== undefined)
    return { kubeconfig: state.kubeconfig, source: `tenantry up, ${state.dataDir}`, embedded: true }
  if (dataDir !== undefined) {
    throw new CliError(
      `"tenantry up" is not running in ${dataDir}`,
      exitCodes.unreachable,
      `Start it with "tenantry up --data-dir ${quoteShellWord(dataDir)}".`,
    )
  }
  return chooseKubeconfig(undefined, undefined)
}

/** The options that select the host and the namespace. */
const HOST_OPTION_NAMES = ['kubeconfig', 'host-context', 'data-dir', 'namespace'] as const

function formatCommandLine(words: string, input: Input, without?: string): string {
  const options = HOST_OPTION_NAMES.flatMap((name) => {
    const value = readString(input, name)
    return value === undefined || name === without
      ? []
      : [`--${name} ${/^[\w@%+=:,./~-]+$/.test(value) ? value : `'${value}'`}`]
  })
  return ['tenantry', words, ...options].join(' ')
}
