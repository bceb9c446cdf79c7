/** Runs a manager with its store, probes and metrics. */
import type { Server } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { systemClock } from '../client/clock.ts'
import { MultiNamespaceClient } from '../client/middleware/multi-namespace.ts'
import type { Log } from '../controllers/contract.ts'
import { HOST_RESTORED_REASON } from '../manager/leader-election/elector.ts'
import type { Manager } from '../manager/manager.ts'
import type { ManagerSetup } from '../manager/setup.ts'
import { CliError, exitCodes, toCliError } from '../operations/errors.ts'
import { makeDataDir } from '../operations/paths.ts'
import type { LabeledHost } from '../operations/virtual-clusters.ts'
import type { Store } from '../store/contract.ts'
import type { PostgresOptions } from '../store/postgres.ts'
import { createHostCheck, createStoreCheck } from './checks.ts'
import { optimizeEarly } from './early-optimization.ts'
import { registerHealthMetrics } from './health-metrics.ts'
import { createHostVersionCheck } from './host-version.ts'
import { serveGuardedMetrics, serveLocalMetrics } from './metrics.ts'
import { POD_LOCAL_METRICS_PORT, POD_METRICS_PORT, type Pod } from './pod.ts'
import { serveProbes, type Check } from './probes.ts'

export type ManagerSettings = Omit<ManagerSetup, 'host' | 'connection' | 'runtime' | 'log' | 'store'> & {
  readonly dataDir: string
  readonly store: 'sqlite' | 'memory' | PostgresOptions
}

type ManagedHost = LabeledHost & AsyncDisposable

/** What the probes report. */
interface Health {
  isReady: boolean
  /** Whether a manager of this process has been ready before. Its successor outlasts outages, as in a pod. */
  hasRun: boolean
  host: ManagedHost
  localStore: Store | undefined
}

interface ServeOptions {
  readonly settings: ManagerSettings
  readonly pod: Pod | undefined
  readonly probePort: number | undefined
  readonly metricsPort: number | undefined
  /** Empty for all namespaces. */
  readonly namespaces: readonly string[]
  readonly log: Log
  /** Resolves when the process is asked to stop. */
  readonly ended: Promise<unknown>
  openHost(): Promise<ManagedHost>
  onReady(host: LabeledHost): void
}

/** Runs one manager after another until `ended` resolves. @throws CliError */
export async function serveManager(options: ServeOptions): Promise<void> {
  const { settings, pod, probePort, log } = options
  const health: Health = { isReady: false, hasRun: false, host: await options.openHost(), localStore: undefined }
  const started: Check = { name: 'started', problem: () => (health.isReady ? undefined : 'the manager is starting') }
  const hostCheck: Check = { name: 'host', problem: () => createHostCheck(health.host).problem() }
  // No probe depends on a database: a restart cannot repair it, and would lose the memory that serves reads.
  const stored = createStoreCheck(() => health.localStore, 'readiness')
  const alive = createStoreCheck(() => health.localStore, 'liveness')
  const probes =
    probePort === undefined
      ? undefined
      : await serveProbes(
          probePort,
          pod === undefined ? '127.0.0.1' : '::',
          { '/startupz': [started], '/livez': [alive], '/readyz': [started, hostCheck, stored] },
          systemClock.steady,
        )
  // A store that cannot be opened must end the process.
  probes?.unref()
  for (;;) {
    const lost = await serve(options, health)
    if (lost === undefined) break
    const isSole = typeof settings.store === 'string'
    if (isSole && lost !== HOST_RESTORED_REASON)
      throw new CliError(`${lost}: two managers must not use the same stored data`, exitCodes.failed)
    // Nothing of the previous manager is reused, because its data and its caches of the host may be out of date.
    log.warn(`${lost}; ${isSole ? 'starting' : 'joining the replicas'} again`)
    health.host = await options.openHost()
  }
  probes?.close()
}

/** Runs a manager on `health.host`, which it closes. Resolves with the reason if the manager has lost its data to another. */
async function serve(
  { settings, pod, metricsPort, namespaces, log, ended, onReady }: ServeOptions,
  health: Health,
): Promise<string | undefined> {
  await using host = health.host
  const [{ Runtime }, { openStore }, { createManager }, { REGISTRY_KEYSPACE }] = await Promise.all([
    import('../cluster/runtime/runtime.ts'),
    import('../cluster/storage/store.ts'),
    import('../manager/setup.ts'),
    import('../manager/state/registry.ts'),
  ])
  const { dataDir, store: chosen } = settings
  makeDataDir(dataDir)
  const lost = Promise.withResolvers<string>()
  const databases = typeof chosen === 'string' ? undefined : await import('./manager-database.ts')
  const onFenced = (reason: string): void => manager.coordinator.evict(reason)
  await using database =
    typeof chosen === 'string'
      ? undefined
      : await databases!.connectDatabase({
          dataDir,
          settings: chosen,
          log,
          waits: pod !== undefined || health.hasRun,
          ended,
          onLost: onFenced,
        })
  const store = typeof chosen === 'string' ? chosen : database
  if (store === undefined) return undefined
  const opened =
    typeof store === 'string'
      ? (health.localStore = await openStore({ store, dataDir, essentialKeyspace: REGISTRY_KEYSPACE }))
      : store.store
  const runtime = new Runtime({ log, store: opened })
  const [first, ...others] = namespaces
  const home = first ?? pod?.namespace
  // A replica that has left may have been the last one that wrote with an old encryption key.
  const maintain = (): void => void (database && databases!.maintainDatabase(database, log))
  const manager: Manager = createManager({
    ...settings,
    host: first === undefined ? host.client : new MultiNamespaceClient(host.client, [first, ...others]),
    ...(home !== undefined && { namespace: home }),
    onLost: lost.resolve,
    onPeerGone: maintain,
    ownsProcess: true,
    ...(pod !== undefined && { pod }),
    connection: host.connection,
    runtime,
    log,
    store,
  })
  const hostVersion = createHostVersionCheck(runtime.registry, host, log)
  const updateHealth = registerHealthMetrics(runtime.registry, {
    host: createHostCheck(host),
    hostVersion,
    store: database === undefined ? createStoreCheck(() => opened, 'readiness') : undefined,
    dataDir,
    steady: systemClock.steady,
  })
  const render = (): Promise<string> => updateHealth().then(() => runtime.registry.render())
  const metrics: Server[] = []
  let reason: string | undefined
  const waiting = new AbortController()
  const start = async (): Promise<void> => {
    if (pod !== undefined || health.hasRun) await waitForHost(host, log, waiting.signal)
    // Clients wait while a replica starts the clusters that are handed to it, and cold code is ten times slower.
    if (database !== undefined && !health.hasRun) await (await import('./warm-up.ts')).warmUp()
    // The warning also helps to explain a start that fails.
    await Promise.all([hostVersion.problem(), manager.start()])
    if (waiting.signal.aborted) return
    optimizeEarly()
    health.isReady = health.hasRun = true
    onReady(host)
    maintain()
  }
  try {
    const port = metricsPort ?? (pod && POD_LOCAL_METRICS_PORT)
    if (port !== undefined) metrics.push(await serveLocalMetrics(port, render))
    const token = process.env['TENANTRY_METRICS_TOKEN']
    if (pod !== undefined)
      metrics.push(
        await serveGuardedMetrics({
          port: POD_METRICS_PORT,
          host: host.client,
          clock: systemClock,
          render,
          ...(token && { token }),
        }),
      )
    // A signal must stop the process even while startup waits for an unresponsive host.
    reason = await Promise.race([ended.then(() => undefined), start().then(() => lost.promise)])
  } catch (error) {
    if (!health.hasRun && (await manager.coordinator.abandonStart()) === 'exit')
      throw toCliError(error, `cannot manage ${host.label}`)
    // The outage that caused the eviction may not be over.
    reason = `cannot manage ${host.label}: ${String(error)}`
    await delay(RETRY_INTERVAL_MS)
  }
  waiting.abort()
  if (reason !== undefined) health.isReady = false
  host.notify('stopping …')
  for (const server of metrics) server.close()
  await manager.stop()
  // A closed store must not fail the probes of a process that starts again.
  health.localStore = undefined
  await runtime.close()
  return reason
}

/** The interval between checks of an unavailable host. */
const RETRY_INTERVAL_MS = 2000

/** Waits until the host responds. Exiting instead would incur the kubelet's growing restart backoff. */
async function waitForHost(host: ManagedHost, log: Log, signal: AbortSignal): Promise<void> {
  const check = createHostCheck(host)
  for (let logged = false; (await check.problem()) !== undefined; logged = true) {
    signal.throwIfAborted()
    if (!logged) log.warn('the host is unavailable; waiting for it', { host: host.label })
    await delay(RETRY_INTERVAL_MS, undefined, { signal })
  }
}
