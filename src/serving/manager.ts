/** Runs a manager with its store, probes and metrics. */
import type { Server } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { systemClock } from '../client/clock.ts'
import type { Log } from '../controllers/contract.ts'
import { toCliError } from '../operations/errors.ts'
import { makeDataDir } from '../operations/paths.ts'
import type { LabeledHost } from '../operations/virtual-clusters.ts'
import type { Store } from '../store/contract.ts'
import { TickLimit } from '../store/tick-limit.ts'
import { setTickLimit } from '../store/time-budget.ts'
import { createHostCheck, createStoreCheck, HOST_RETRY_MS, waitForHost } from './checks.ts'
import { optimizeEarly } from './early-optimization.ts'
import { registerHealthMetrics } from './health-metrics.ts'
import { createHostVersionCheck } from './host-version.ts'
import { createManagerProcesses, type ManagerProcesses, type ManagerSettings } from './manager-processes.ts'
import { openManagerStore } from './manager-store.ts'
import { serveGuardedMetrics, serveLocalMetrics } from './metrics.ts'
import { POD_LOCAL_METRICS_PORT, POD_METRICS_PORT, type Pod } from './pod.ts'
import { serveProbes, type Check } from './probes.ts'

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
  const { pod, probePort, log } = options
  setTickLimit(new TickLimit(systemClock))
  const health: Health = { isReady: false, hasRun: false, host: await options.openHost(), localStore: undefined }
  const started: Check = { name: 'started', problem: () => (health.isReady ? undefined : 'the manager is starting') }
  const hostCheck: Check = { name: 'host', problem: () => createHostCheck(health.host).problem() }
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
    const restart = await serve(options, health)
    if (restart === undefined) break
    // Nothing of the previous manager is reused, because its data and its caches of the host may be out of date.
    log.warn(restart)
    health.host = await options.openHost()
  }
  probes?.close()
}

/** Runs a manager on `health.host`, which it closes. Resolves with a message if another manager must follow. */
async function serve(
  { settings, pod, metricsPort, namespaces, log, ended, onReady }: ServeOptions,
  health: Health,
): Promise<string | undefined> {
  await using host = health.host
  const { dataDir } = settings
  makeDataDir(dataDir)
  const lost = Promise.withResolvers<string>()
  await using opened = await openManagerStore(settings.store, {
    dataDir,
    log,
    waits: pod !== undefined || health.hasRun,
    ended,
    onLost: (reason): void => manager.evict(reason),
  })
  if (opened === undefined) return undefined
  health.localStore = opened.probed
  const surroundings = { host, namespaces, pod, log, onLost: lost.resolve }
  const manager: ManagerProcesses = await createManagerProcesses(settings, opened, surroundings)
  const hostVersion = createHostVersionCheck(manager.metrics, host, log)
  const updateHealth = registerHealthMetrics(manager.metrics, {
    host: createHostCheck(host),
    hostVersion,
    store: opened.probed && createStoreCheck(() => opened.probed, 'readiness'),
    dataDir,
    steady: systemClock.steady,
  })
  const render = (): Promise<Iterable<string>> => updateHealth().then(() => manager.renderMetrics())
  const metrics: Server[] = []
  let reason: string | undefined
  const waiting = new AbortController()
  const start = async (): Promise<void> => {
    if (pod !== undefined || health.hasRun) await waitForHost(host, log, waiting.signal)
    if (!health.hasRun) await manager.warmUp()
    // The warning also helps to explain a start that fails.
    await Promise.all([hostVersion.problem(), manager.start()])
    if (waiting.signal.aborted) return
    optimizeEarly()
    health.isReady = health.hasRun = true
    onReady(host)
    opened.maintain()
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
    if (!health.hasRun && (await manager.abandonStart()) === 'exit')
      throw toCliError(error, `cannot manage ${host.label}`)
    // The outage that caused the eviction may not be over.
    reason = `cannot manage ${host.label}: ${String(error)}`
    await delay(HOST_RETRY_MS)
  }
  waiting.abort()
  if (reason !== undefined) health.isReady = false
  host.notify('stopping …')
  for (const server of metrics) server.close()
  await manager.stop()
  // A closed store must not fail the probes of a process that starts again.
  health.localStore = undefined
  await manager.close()
  return reason === undefined ? undefined : opened.describeRestart(reason)
}
