/** The settings and dependencies of a manager. */
import type { EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import type { Clock } from '../../client/clock.ts'
import type { Client } from '../../client/contract.ts'
import type { FairQueue } from '../../client/queue.ts'
import type { PortRange } from '../../cluster/startup/ports.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Store } from '../../store/contract.ts'
import type { SyncerOptions } from '../../syncer/syncer.ts'
import type { IsolationDefaults } from '../isolation/profiles.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import type { Watchdog } from '../quarantine/watchdog.ts'
import type { CoordinatorCallbacks, Member } from '../replicas/coordinator.ts'
import type { InstallationMonitor } from '../state/monitor.ts'
import type { EngineName } from '../api/auto-engine.ts'
import type { Engines } from '../engines/engine.ts'
import type { StoredStates } from '../engines/stored-states.ts'
import type { Unloader } from '../memory/unloader.ts'
import type { TrafficMetrics } from '../traffic/metrics.ts'
import type { RelayPool } from '../ports/splicing/relay-pool.ts'
import type { StandbyOptions } from '../ports/standby.ts'

export interface ManagerOptions {
  readonly host: Client
  readonly engines: Engines
  /** The relay processes of the engines and of the router. @default none */
  readonly relays?: Pick<RelayPool, 'close'> | undefined
  readonly storage: StoredStates
  /** Holds the state registry. */
  readonly store: Store
  /** Whether the store is a database that other replicas may share. */
  readonly isReplica: boolean
  createMember(callbacks: CoordinatorCallbacks): Member
  readonly monitor?: InstallationMonitor
  readonly budget: MemoryBudget
  readonly trafficMetrics: TrafficMetrics
  readonly countEngineMove: (to: EngineName) => void
  readonly countExit: (engine: EngineName) => void
  /** Bounds the connections and requests of sleeping clusters. */
  readonly fairShare: StandbyOptions['fairShare']
  /** Blames virtual clusters for crashes and stalls of this process. @default none */
  readonly watchdog?: Watchdog | undefined
  /** Directory of uploaded backups that are waiting to be restored. */
  readonly incoming: string
  /** The pod that this process runs in. @default none */
  readonly pod?: { readonly namespace: string; readonly name: string }
  /** Whether states are kept only in memory and are lost when this process exits. */
  readonly volatile: boolean
  /** Stops idle dedicated control planes until they are needed. Without it they keep running. */
  readonly unloader: Unloader | undefined
  /** Whether dedicated control planes run in pods. @default false */
  readonly hasControlPlanePods?: boolean
  /** Directory of the audit logs of virtual clusters. */
  readonly auditDir: string
  /** Directory of the scheduled backups with the storage type `volume`. @default such backups fail */
  readonly backupDir?: string | undefined
  /** Identifies the data directory and the current boot of its machine. See `Candidate.place`. */
  readonly place?: string
  /** Called when leadership is lost. The manager can no longer write and should be stopped. */
  readonly onLost?: (reason: string) => void
  /** Whether the host can be restored to an earlier state while the store keeps its own. @default false */
  readonly tracksHostHistory?: boolean
  newQueue<T>(): FairQueue<T>
  readonly clock: Clock
  readonly log: Log
  /** The addresses at which host pods reach this process, one per IP family. @default none */
  readonly advertised?: readonly string[]
  /** The address that DNS servers listen on. @default '127.0.0.1' */
  readonly address?: string
  /** Addresses at which the manager may check external endpoints. @default see EgressOptions */
  readonly egress?: EgressOptions | undefined
  /** See SyncerOptions. */
  readonly podCidrs?: readonly string[] | undefined
  /** Ports for DNS servers. @default see DnsServersOptions */
  readonly dnsPortRange?: PortRange | undefined
  /** The namespace of the installation whose DNS pods serve the zones. @default the manager serves them */
  readonly dnsPodsNamespace?: string | undefined
  /** Concurrent reconciliations. Their writes are batched into shared commits. @default 64 */
  readonly workers?: number
  /** See SyncerOptions. */
  readonly rules?: SyncerOptions['rules']
  /** Defaults for `spec.isolation`. */
  readonly isolation?: IsolationDefaults
  readonly waitForSeat?: SyncerOptions['waitForSeat']
  readonly onWait?: SyncerOptions['onWait']
  readonly onRemove?: SyncerOptions['onRemove']
}
