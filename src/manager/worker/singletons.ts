/** The controllers that an installation runs once: in its only manager, or in one of its replicas. */
import { forEachInBatches } from '../../client/batches.ts'
import type { Client, Informer } from '../../client/contract.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { ClassCatalog } from '../controller/classes/catalog.ts'
import { ClassController } from '../controller/classes/class-controller.ts'
import { ClaimGuard } from '../controller/deletion/claim-guard.ts'
import { ExpiryController } from '../controller/expiry/expiry-controller.ts'
import type { HostHistory } from '../controller/expiry/host-history.ts'
import type { UptimeCounter } from '../controller/expiry/uptime.ts'
import { Provider } from '../cluster-api/provider.ts'
import type { Leadership } from '../leader-election/elector.ts'
import { FencedClient } from '../leader-election/fenced-client.ts'
import type { ManagerOptions } from './options.ts'
import type { RegistryEntries } from '../state/registry-entries.ts'

export interface SingletonOptions extends Pick<
  ManagerOptions,
  'newQueue' | 'clock' | 'log' | 'store' | 'monitor' | 'pod'
> {
  /** Writes only while this process is the leader. */
  readonly host: Client
  readonly leadership: Leadership
  readonly uptime: UptimeCounter
  readonly history: HostHistory | undefined
  readonly entries: RegistryEntries
  readonly classes: ClassCatalog
  readonly virtualClusters: Informer<VirtualCluster>
}

/** Starts the controllers, and returns a function that stops them. */
export function startSingletons(options: SingletonOptions): () => Promise<void> {
  const { host, leadership, classes, virtualClusters, uptime, history, pod, clock, log } = options
  const identity = leadership.namespace
  const controllers = [
    new Provider({
      client: host,
      fenced: (client) => new FencedClient(client, leadership),
      newQueue: () => options.newQueue(),
      clock,
      log,
    }),
    new ClassController({
      host,
      catalog: classes,
      virtualClusters,
      queue: options.newQueue(),
      log,
      now: () => clock.now(),
    }),
    ...(history === undefined ? [] : [history]),
    new ExpiryController({ host, virtualClusters, identity, uptime, classes, history, clock, log }),
    new ClaimGuard({ host, virtualClusters, identity, classes, pod, queue: options.newQueue(), log }),
  ]
  // Each controller reads all virtual clusters at its start.
  const started = forEachInBatches(controllers, (controller) => controller.start(), 1)
  const stopMonitor = options.monitor?.start({ ...options, namespace: leadership.namespace })
  return async () => {
    await started
    await Promise.all([stopMonitor?.(), ...controllers.map((controller) => controller.stop())])
  }
}
