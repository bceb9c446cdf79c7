/** What the manager provides to every engine. */
import type { HostPodAccess } from '../../apiserver/connect/host-pods.ts'
import type { LogSource } from '../../apiserver/connect/logs.ts'
import type { EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import type { ServiceHost } from '../../apiserver/registry/services/host.ts'
import type { Runtime } from '../../cluster/runtime/runtime.ts'
import type { StateId } from '../api/ids.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import type { Splicer } from '../ports/splicing/splicer.ts'
import type { StoredStates } from './stored-states.ts'

/** The settings of the manager that apply to every control plane. They must be JSON. */
export interface SharedSettings {
  /** Where the manager listens for the clusters. @default '127.0.0.1' */
  readonly address?: string
  /** The address at which pods reach the manager. @default `address` */
  readonly advertiseAddress?: string
  /** The egress policy of tenants' API servers. @default this machine and cloud metadata services are denied */
  readonly egress?: EgressOptions
}

/** What one control plane needs from the host. */
export interface HostAccess {
  readonly logs: LogSource
  /** The access to the tenant's pods and Services. */
  readonly connections: HostPodAccess
  /** Allocates the addresses of the tenant's Services. */
  readonly serviceHost: ServiceHost
  /** The host's ranges of cluster IPs. @default see ClusterOptions */
  readonly serviceRange: string | undefined
  /** Whether an address in the host's network is unused. */
  readonly vacant: (address: string) => boolean | Promise<boolean>
}

export interface EngineOptions {
  readonly runtime: Runtime
  readonly budget: MemoryBudget
  readonly states: StoredStates
  readonly settings: SharedSettings
  /** Directory of the audit logs of clusters that have an audit policy. */
  readonly auditDir: string
  /** Copies the connections to dedicated control planes. @default this process copies them */
  readonly splicer?: Splicer | undefined
  getHostAccess(stateId: StateId): HostAccess
}
