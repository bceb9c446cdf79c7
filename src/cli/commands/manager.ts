import { systemClock } from '../../client/clock.ts'
import type { Server } from 'node:http'
import { resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { MultiNamespaceClient } from '../../client/middleware/multi-namespace.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Store } from '../../store/contract.ts'
import { optimizeEarly } from '../../serving/early-optimization.ts'
import { createHostCheck, createStoreCheck } from '../../serving/checks.ts'
import { readInteger, readString, readStrings, type Command, type Input } from '../command.ts'
import { CliError, exitCodes, toCliError } from '../../operations/errors.ts'
import { openHost, type OpenHost } from '../host.ts'
import { HOST_RESTORED_REASON } from '../../manager/leader-election/elector.ts'
import type { Manager } from '../../manager/manager.ts'
import type { ManagerSetup } from '../../manager/setup.ts'
import { createStderrLog, printMessage } from '../output.ts'
import { defaultDataDir, makeDataDir } from '../../operations/paths.ts'
import { databaseOptions, takeStoreSettings } from '../flags/database.ts'
import { dnsOptions, readDnsPortRange } from '../flags/dns.ts'
import { memoryOptions, readMemoryFlags } from '../flags/memory.ts'
import { registerHealthMetrics } from '../../serving/health-metrics.ts'
import { serveGuardedMetrics, serveLocalMetrics } from '../../serving/metrics.ts'
import {
  readOwnPod,
  POD_DATA_DIR,
  POD_LOCAL_METRICS_PORT,
  POD_METRICS_PORT,
  POD_PROBE_PORT,
  type Pod,
} from '../../serving/pod.ts'
import { serveProbes, type Check } from '../../serving/probes.ts'
import { readEgressFlags, egressOptions } from '../flags/egress.ts'
import { readPolicyFlags, rulesOptions } from '../flags/rules.ts'
import { waitForSignal } from '../signals.ts'
import { applyHttp2Option, runOptions } from '../flags/run-options.ts'

export const command: Command = {
  name: 'manager',
  summary: 'run the manager, with any Kubernetes cluster as the host',
  usage: 'manager --kubeconfig FILE [OPTIONS]',
  options: {
    kubeconfig: {
      type: 'string',
      value: 'FILE',
      description: 'kubeconfig of the host cluster',
      default: 'a running "tenantry up", else the current kubeconfig, else the service account of the pod',
    },
    'data-dir': {
      ...runOptions['data-dir']!,
      default: `${runOptions['data-dir']!.default!}, in an installation ${POD_DATA_DIR}`,
    },
    store: {
      ...runOptions['store']!,
      description: 'sqlite (in the data directory), postgres or memory',
      default: 'postgres if a database URL is set, else sqlite',
      choices: ['sqlite', 'postgres', 'memory'],
    },
    ...databaseOptions,
    http2: runOptions['http2']!,
    address: {
      type: 'string',
      value: 'IP',
      description: 'address on which the API servers of virtual clusters listen; each replica needs its own',
      default: 'all addresses in an installation, else 127.0.0.1',
    },
    'advertise-address': {
      type: 'string',
      value: 'IP,…',
      description: 'addresses at which host pods reach those API servers, one per IP family',
      default: 'the pod IPs in an installation, else the value of --address',
    },
    namespace: {
      type: 'string',
      short: 'n',
      value: 'NAME',
      description:
        'restrict the manager to this host namespace, so that it needs no cluster-wide permissions; can be repeated',
      default: 'all namespaces',
      multiple: true,
    },
    ...dnsOptions,
    'control-plane-pods-namespace': {
      type: 'string',
      value: 'NAME',
      description:
        'run dedicated control planes as pods of the installation in this namespace; "tenantry install" sets it',
      default: 'they are child processes',
    },
    ...egressOptions,
    ...rulesOptions,
    ...memoryOptions,
    'no-escalation-policy': {
      type: 'boolean',
      description: 'let every user who may create a VirtualCluster exceed the defaults, without the verb "escalate"',
    },
    'audit-dir': {
      type: 'string',
      value: 'DIR',
      description: 'directory of the audit logs of virtual clusters, which replicas can share',
      default: 'audit in the data directory',
    },
    'backup-dir': {
      type: 'string',
      value: 'DIR',
      description: 'directory of the scheduled backups with the storage type volume, which replicas must share',
      default: 'such backups fail',
    },
    'lease-duration': {
      type: 'string',
      value: 'SECONDS',
      description: 'time after which other managers take over from this one if it does not respond',
      default: '10 with --store postgres, else 30',
    },
    'metrics-port': {
      type: 'string',
      value: 'N',
      description: 'serve metrics on this port of 127.0.0.1, at /metrics',
      default: `in an installation ${POD_LOCAL_METRICS_PORT}, else not served`,
    },
    'probe-port': {
      type: 'string',
      value: 'N',
      description: 'serve /startupz, /livez and /readyz on this port',
      default: `in an installation ${POD_PROBE_PORT} on all addresses, else not served`,
    },
  },
  words: [0, 0],
  stays: true,
  examples: [
    'tenantry manager --kubeconfig ~/.kube/config',
    'tenantry manager --kubeconfig host.kubeconfig --data-dir ./data',
  ],

  async run(input) {
    const ended = waitForSignal()
    applyHttp2Option(input)
    const pod = readOwnPod()
    const probePort = readInteger(input, 'probe-port', 1, 65_535) ?? (pod === undefined ? undefined : POD_PROBE_PORT)
    const settings = await readSettings(input, pod)
    const health: Health = { isReady: false, hasRun: false, host: await openOwnHost(input), localStore: undefined }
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
    const log = createStderrLog('info')
    for (;;) {
      const lost = await serve({ input, settings, pod, health, log, ended })
      if (lost === undefined) break
      const isSole = typeof settings.store === 'string'
      if (isSole && lost !== HOST_RESTORED_REASON)
        throw new CliError(`${lost}: two managers must not use the same stored data`, exitCodes.failed)
      // Nothing of the previous manager is reused, because its data and its caches of the host may be out of date.
      log.warn(`${lost}; ${isSole ? 'starting' : 'joining the replicas'} again`)
      health.host = await openOwnHost(input)
    }
    probes?.close()
    return exitCodes.ok
  },
}

const openOwnHost = (input: Input): Promise<OpenHost> =>
  openHost({ ...input, options: { kubeconfig: input.options['kubeconfig'] } })

/** Reads the flags that can be wrong, before anything is opened. @throws CliError */
async function readSettings(input: Input, pod: Pod | undefined) {
  const auditDir = readString(input, 'audit-dir')
  const backupDir = readString(input, 'backup-dir')
  const leaseSeconds = readInteger(input, 'lease-duration', 2, 600)
  return {
    dataDir: resolve(readString(input, 'data-dir') ?? (pod === undefined ? defaultDataDir() : POD_DATA_DIR)),
    auditDir: auditDir && resolve(auditDir),
    backupDir: backupDir ? resolve(backupDir) : undefined,
    dnsPortRange: readDnsPortRange(input),
    ...(await readPolicyFlags(input)),
    ...readMemoryFlags(input),
    ...(leaseSeconds !== undefined && { leaseSeconds }),
    store: takeStoreSettings(input),
  }
}

/** What the probes report. */
interface Health {
  isReady: boolean
  /** Whether a manager of this process has been ready before. Its successor outlasts outages, as in a pod. */
  hasRun: boolean
  host: OpenHost
  localStore: Store | undefined
}

interface ServeOptions {
  readonly input: Input
  readonly settings: Awaited<ReturnType<typeof readSettings>>
  readonly pod: Pod | undefined
  readonly health: Health
  readonly log: Log
  /** Resolves when the process is asked to stop. */
  readonly ended: Promise<unknown>
}

/** Runs a manager on `health.host`, which it closes. Resolves with the reason if the manager has lost its data to another. */
async function serve({ input, settings, pod, health, log, ended }: ServeOptions): Promise<string | undefined> {
  await using host = health.host
  const [{ Runtime }, { openStore }, { createManager }, { REGISTRY_KEYSPACE }] = await Promise.all([
    import('../../cluster/runtime/runtime.ts'),
    import('../../cluster/storage/store.ts'),
    import('../../manager/setup.ts'),
    import('../../manager/state/registry.ts'),
  ])
  const { dataDir, store: chosen } = settings
  makeDataDir(dataDir)
  const lost = Promise.withResolvers<string>()
  const databases = typeof chosen === 'string' ? undefined : await import('../../serving/manager-database.ts')
  const onFenced = (reason: string): void => manager.replica?.membership.end(reason)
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
  const [first, ...others] = readStrings(input, 'namespace')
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
    dnsPodsNamespace: readString(input, 'dns-pods-namespace'),
    controlPlanePodsNamespace: readString(input, 'control-plane-pods-namespace'),
    egress: readEgressFlags(input),
    escalationPolicy: input.options['no-escalation-policy'] !== true,
    ...resolveAddresses(readString(input, 'address'), readString(input, 'advertise-address')?.split(',') ?? pod?.ips),
  })
  const updateHealth = registerHealthMetrics(runtime.registry, {
    host: createHostCheck(host),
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
    if (database !== undefined && !health.hasRun) await (await import('../../serving/warm-up.ts')).warmUp()
    await manager.start()
    if (waiting.signal.aborted) return
    optimizeEarly()
    health.isReady = health.hasRun = true
    process.stdout.write(`manager is ready: host ${host.label}\n`)
    maintain()
  }
  try {
    const port = readInteger(input, 'metrics-port', 1, 65_535) ?? (pod && POD_LOCAL_METRICS_PORT)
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
    if (!health.hasRun && manager.replica?.membership.signal.aborted !== true) {
      // A replica's ports and heartbeats would keep the process alive.
      await manager.replica?.close()
      throw toCliError(error, `cannot manage ${host.label}`)
    }
    // The outage that caused the eviction may not be over.
    reason = `cannot manage ${host.label}: ${String(error)}`
    await delay(RETRY_INTERVAL_MS)
  }
  waiting.abort()
  if (reason !== undefined) health.isReady = false
  printMessage('stopping …')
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
async function waitForHost(host: OpenHost, log: Log, signal: AbortSignal): Promise<void> {
  const check = createHostCheck(host)
  for (let logged = false; (await check.problem()) !== undefined; logged = true) {
    signal.throwIfAborted()
    if (!logged) log.warn('the host is unavailable; waiting for it', { host: host.label })
    await delay(RETRY_INTERVAL_MS, undefined, { signal })
  }
}

/** A manager in a pod listens on all addresses. Elsewhere it listens on loopback, unless the flags say otherwise. */
function resolveAddresses(
  address?: string,
  advertised?: readonly string[],
): Pick<ManagerSetup, 'address' | 'advertised'> {
  const every = advertised?.some((one) => one.includes(':')) === true ? '::' : '0.0.0.0'
  const listen = address ?? (advertised === undefined ? undefined : every)
  return {
    ...(listen !== undefined && { address: listen }),
    ...(advertised !== undefined && { advertised }),
  }
}
