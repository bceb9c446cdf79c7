/** The inputs of the reconcile steps in steps/. */
import type { EgressOptions } from '../../apiserver/dial/egress-policy.ts'
import type { Client } from '../../client/contract.ts'
import type { Log } from '../../controllers/contract.ts'
import type { Store } from '../../store/contract.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { InitStatus } from '../api/init.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import type { VirtualCluster } from '../api/virtual-cluster.ts'
import type { CopyAdmission } from '../backup/copy-admission.ts'
import type { Transfers } from '../backup/transfers.ts'
import type { IsolationDefaults } from '../isolation/profiles.ts'
import type { ClusterOwnership } from '../leader-election/ownership.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import type { ControlPlaneServices } from '../networking/host-services.ts'
import type { IdentifiedState } from '../state/identify.ts'
import type { StateRegistry } from '../state/registry.ts'
import type { ClassCatalog } from './classes/catalog.ts'
import type { KubeconfigExports } from './kubeconfig-exports.ts'
import type { StatusWriter } from './status-writer.ts'
import type { ClusterTracker, ClusterTrackerOptions, RunningCluster } from './tracker.ts'
import type { StorePlace } from '../state/recovery.ts'

/** The dependencies that all reconciliations share. */
export interface ReconcileContext extends ClusterTrackerOptions {
  readonly host: Client
  readonly tracker: ClusterTracker
  readonly services: ControlPlaneServices
  readonly states: StateRegistry
  readonly store: Store
  readonly storePlace: StorePlace
  readonly budget: MemoryBudget
  readonly ownership: ClusterOwnership
  readonly statusWriter: StatusWriter
  readonly copies: CopyAdmission
  readonly transfers: Transfers
  readonly log: Log
  readonly classes: ClassCatalog
  readonly kubeconfigs: KubeconfigExports
  readonly isolation?: IsolationDefaults
  readonly egress?: EgressOptions | undefined
  /** Whether states are kept only in memory and are lost when this process exits. */
  readonly volatile: boolean
  readonly now: () => number
  /** Monotonic milliseconds. */
  steady(): number
  /** Reconciles the VirtualCluster again after a delay. */
  requeue(object: VirtualCluster, delayMs: number): void
  /** Lets the cluster's next connection request a reconciliation. */
  allowDemand(owner: Owner): void
  /** Records an event on the VirtualCluster. */
  event(object: VirtualCluster, type: 'Normal' | 'Warning', reason: string, message: string): void
}

/** One reconciliation of a virtual cluster that should run. */
export interface Reconciliation {
  /** Its `spec` is the effective one, which includes what the class supplies. */
  readonly object: VirtualCluster
  readonly owner: Owner
  readonly state: IdentifiedState
  /** The control plane that was running when the reconciliation began. A step that stops it clears this field. */
  running: RunningCluster | undefined
  /** The condition ControlPlanePod, once the engine has reported it. */
  podCondition?: ConditionUpdate
  /** The condition KubeconfigsWritten, if the spec has such Secrets. */
  exportCondition?: ConditionUpdate | undefined
  /** The progress of `spec.init`: the condition Initialized, and Ready if that is held back. */
  init?: { readonly status: InitStatus | undefined; readonly conditions: readonly ConditionUpdate[] } | undefined
}
