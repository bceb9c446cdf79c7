/** Creates a manager in this process, or a supervisor with workers. The probes and the metrics server treat both alike. */
import { fileURLToPath } from 'node:url'
import { Registry } from '../apiserver/metrics/registry.ts'
import { systemClock } from '../client/clock.ts'
import type { Connection } from '../client/connection.ts'
import type { Client } from '../client/contract.ts'
import { MultiNamespaceClient } from '../client/middleware/multi-namespace.ts'
import { registerProcessMetrics } from '../cluster/runtime/process-metrics.ts'
import type { Log } from '../controllers/contract.ts'
import { ownFile } from '../machinery/own-file.ts'
import type { Coordinator } from '../manager/replicas/coordinator.ts'
import type { ManagerSetup } from '../manager/setup.ts'
import type { WorkerProgram } from '../manager/supervisor/worker-process.ts'
import type { LabeledHost } from '../operations/virtual-clusters.ts'
import { buildHeapFlags, buildServerEnv, GROWTH_FLAG, hasHeapSize } from './heap.ts'
import type { ManagerStore, StoreSettings } from './manager-store.ts'
import type { Pod } from './pod.ts'

type Setup = Omit<ManagerSetup, 'host' | 'connection' | 'runtime' | 'log' | 'store'>

export interface ManagerSettings extends Setup {
  readonly store: StoreSettings
  /** The number of shared workers. @default 1, which needs no supervisor */
  readonly processes?: number
}

/** What a worker needs to create its manager. It has no credentials of the database. */
export interface WorkerSettings {
  readonly setup: Setup
  readonly connection: Connection
  readonly label: string
  readonly namespaces: readonly string[]
}

export interface ManagerSurroundings {
  readonly host: LabeledHost
  /** Empty for all namespaces. */
  readonly namespaces: readonly string[]
  readonly pod: Pod | undefined
  readonly log: Log
  readonly onLost: (reason: string) => void
}

export interface ManagerProcesses extends Pick<Coordinator, 'evict' | 'abandonStart'> {
  /** The metrics of this process. */
  readonly metrics: Registry
  /** Returns the pieces of a scrape of all processes. */
  renderMetrics(): Iterable<string> | Promise<Iterable<string>>
  warmUp(): Promise<void>
  start(): Promise<void>
  stop(): Promise<void>
  /** Closes the store, after the stop. */
  close(): Promise<void>
}

export function restrictClient(client: Client, [first, ...others]: readonly string[]): Client {
  return first === undefined ? client : new MultiNamespaceClient(client, [first, ...others])
}

export function createManagerProcesses(
  given: ManagerSettings,
  opened: ManagerStore,
  surroundings: ManagerSurroundings,
): Promise<ManagerProcesses> {
  const { store: _, processes = 1, ...settings } = given
  const { namespaces, pod } = surroundings
  const namespace = namespaces[0] ?? pod?.namespace
  const setup = { ...settings, ...(namespace !== undefined && { namespace }), ...(pod && { pod }), ownsProcess: true }
  return processes > 1
    ? createSupervisor(setup, opened, surroundings, processes)
    : createSingle(setup, opened, surroundings)
}

async function createSingle(
  setup: Setup,
  opened: ManagerStore,
  { host, namespaces, log, onLost }: ManagerSurroundings,
): Promise<ManagerProcesses> {
  const [{ Runtime }, { createManager }] = await Promise.all([
    import('../cluster/runtime/runtime.ts'),
    import('../manager/setup.ts'),
  ])
  const runtime = new Runtime({ log, store: opened.store })
  const manager = createManager({
    ...setup,
    host: restrictClient(host.client, namespaces),
    connection: host.connection,
    store: opened.setup,
    runtime,
    log,
    onLost,
    onPeerGone: () => opened.maintain(),
  })
  return {
    metrics: runtime.registry,
    renderMetrics: () => runtime.registry.renderInPieces(),
    evict: (reason) => manager.coordinator.evict(reason),
    abandonStart: () => manager.coordinator.abandonStart(),
    warmUp: () => opened.warmUp(),
    start: () => manager.start(),
    stop: () => manager.stop(),
    close: () => runtime.close(),
  }
}

async function createSupervisor(
  setup: Setup,
  opened: ManagerStore,
  { host, namespaces, log, onLost }: ManagerSurroundings,
  sharedWorkers: number,
): Promise<ManagerProcesses> {
  const [{ Supervisor }, { readAvailableBytes }] = await Promise.all([
    import('../manager/supervisor/supervisor.ts'),
    import('../manager/memory/setup.ts'),
  ])
  const metrics = new Registry()
  registerProcessMetrics(metrics)
  const memoryLimitBytes = setup.memoryLimitBytes ?? readAvailableBytes()
  const programs = setup.programs && { ...setup.programs, onProgress: undefined }
  const workerSettings: WorkerSettings = {
    setup: { ...setup, memoryLimitBytes, ...(programs && { programs }) },
    connection: host.connection,
    label: host.label,
    namespaces,
  }
  const supervisor = new Supervisor({
    ...setup,
    host: restrictClient(host.client, namespaces),
    advertised: setup.advertised ?? (setup.address === undefined ? [] : [setup.address]),
    store: opened.setup,
    data: opened.store,
    backend: opened.backend!,
    metrics,
    clock: systemClock,
    log,
    onLost,
    onPeerGone: () => opened.maintain(),
    sharedWorkers,
    memoryLimitBytes,
    program: describeWorkerProgram(setup.memoryLimitBytes),
    workerSettings,
  })
  return {
    metrics,
    renderMetrics: () => supervisor.renderMetrics(),
    evict: (reason) => supervisor.coordinator.evict(reason),
    abandonStart: async () => {
      const next = await supervisor.coordinator.abandonStart()
      // The workers would keep the process alive.
      if (next === 'exit') await supervisor.stop()
      return next
    },
    warmUp: () => Promise.resolve(),
    start: () => supervisor.start(),
    stop: () => supervisor.stop(),
    close: () => opened.store.close(),
  }
}

/** Any worker may hold most of the data, so each gets the heap of a single manager. The supervisor bounds their sum. */
function describeWorkerProgram(memoryLimitBytes: number | undefined): WorkerProgram {
  const heap =
    memoryLimitBytes === undefined || hasHeapSize([]) ? [] : [...buildHeapFlags(memoryLimitBytes), GROWTH_FLAG]
  return { args: [...heap, fileURLToPath(ownFile(import.meta.url, 'cli/worker'))], env: buildServerEnv() }
}
