/** What a manager does once, whether it has workers or not: it installs its API on the host, and acquires the Lease. */
import type { Registry } from '../../apiserver/metrics/registry.ts'
import type { Clock } from '../../client/clock.ts'
import { retryTransient } from '../../client/retry.ts'
import { getStoreLocation, type StoreChoice } from '../../cluster/storage/store.ts'
import type { Store } from '../../store/contract.ts'
import { defaultRules, getNonDefaultRules } from '../../syncer/policy/host-rules.ts'
import { omitIfLarge } from '../api/capabilities.ts'
import { getInstallationNamespace, installCrd } from '../api/install-crd.ts'
import { checkSettings, type SettingsCheck } from '../controller/weaker-settings.ts'
import { preparePolicy, reconcilePolicy } from '../escalation/host.ts'
import { registerWeakeningMetric } from '../metrics.ts'
import { readClusterDomain } from '../networking/resolv-conf.ts'
import type { Splicer } from '../ports/splicing/splicer.ts'
import type { CoordinatorCallbacks, Member, PodCoordinator } from '../replicas/coordinator.ts'
import { registerReplicaMetrics } from '../replicas/metrics.ts'
import { Replica } from '../replicas/replica.ts'
import { SoleManager } from '../replicas/sole.ts'
import { claimDataFormat } from '../state/data-format.ts'
import type { Database } from '../state/database.ts'
import { REGISTRY_KEYSPACE } from '../state/registry.ts'

export interface JoinOptions extends Omit<SettingsCheck, 'namespace' | 'entries'> {
  /** The kind of `data`, or the database that it belongs to. */
  readonly store: StoreChoice['store'] | Database
  /** Holds the registry. */
  readonly data: Store
  readonly dataDir: string
  readonly metrics: Registry
  readonly clock: Clock
  /** The namespace of the Lease. @default the installation's namespace, or 'default' without one */
  readonly namespace?: string | undefined
  /** The pod that this process runs in. @default none */
  readonly pod?: { readonly namespace: string; readonly name: string } | undefined
  /** Where control planes listen. @default '127.0.0.1' */
  readonly address?: string | undefined
  /** The addresses at which host pods reach this manager, one per IP family. */
  readonly advertised: readonly string[]
  /** @default 10 for a replica, else 30 */
  readonly leaseSeconds?: number | undefined
  /** The version of Tenantry, which `tenantry version` reads from the Lease. @default not reported */
  readonly version?: string | undefined
  /** See RouterOptions. */
  readonly splicer?: Splicer | undefined
  /** Whether this process supervises workers. @default false */
  readonly hasWorkers?: boolean
  /** Called when another replica of the database has left. */
  readonly onPeerGone?: (() => void) | undefined
}

export function createHostMember(options: JoinOptions, callbacks: CoordinatorCallbacks): Member<PodCoordinator> {
  const { host, log, store, data, dataDir, isolation, version } = options
  const coordinator = createCoordinator(options, callbacks)
  // An embedded host in memory has no earlier manager.
  const hasEarlier = store !== 'memory' || options.hasEmbeddedHost !== true
  const reportWeakening = hasEarlier ? registerWeakeningMetric(options.metrics) : undefined
  const place = typeof store === 'string' ? getStoreLocation({ store, dataDir }) : store.location
  const join: Member['join'] = async ({ step, signal }, reportExits) => {
    await step(retryTransient(() => installCrd(host, log, () => preparePolicy(options))))
    await step(reportExits())
    // In a shared database, opening the registry to read its seed would fence the current leader.
    const seed =
      typeof store === 'string' ? (await step(data.open(REGISTRY_KEYSPACE))).identity.seed : store.installation
    // Other managers look for the Lease there, so a host has one manager unless each is given its own namespace.
    const namespace =
      options.namespace ?? (await step(retryTransient(() => getInstallationNamespace(host)))) ?? 'default'
    const rules = getNonDefaultRules({ ...defaultRules, clusterDomain: readClusterDomain(), ...options.rules })
    const capabilities = {
      sandbox: isolation?.sandbox !== undefined,
      nodeServices: isolation?.gate !== undefined,
      workers: options.hasWorkers === true,
      namespaces: host.namespaces,
      defaults: omitIfLarge({ isolation, rules }),
    }
    const candidate = { namespace, data: seed, version, capabilities, ...(place !== undefined && { place }) }
    await step(coordinator.join(candidate, signal))
    claimDataFormat(coordinator.registry, log)
    reportWeakening?.(await step(checkSettings({ ...options, namespace, entries: coordinator.registry })))
    await step(retryTransient(() => reconcilePolicy(options)))
  }
  return { coordinator, join }
}

function createCoordinator(options: JoinOptions, callbacks: CoordinatorCallbacks): PodCoordinator {
  const { host, store, data, address = '127.0.0.1', advertised, pod, leaseSeconds, clock, log, onPeerGone } = options
  const common = { ...callbacks, host, address, leaseSeconds, clock, log }
  if (typeof store === 'string') return new SoleManager({ ...common, store: data, endsAtRestore: store !== 'memory' })
  const { splicer } = options
  const replica = new Replica({
    ...common,
    onPeerGone,
    splicer,
    database: store.backend,
    advertised: advertised[0],
    pod,
  })
  registerReplicaMetrics(options.metrics, () => replica)
  return replica
}
