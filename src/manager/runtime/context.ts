/** The inputs of the actions in actions/. */
import type { Client } from '../../client/contract.ts'
import type { Store } from '../../store/contract.ts'
import type { Owner } from '../../syncer/host/control-plane-services.ts'
import type { HostRules } from '../../syncer/policy/host-rules.ts'
import type { IsolationPolicy } from '../../syncer/policy/isolation.ts'
import type { WithdrawnRules } from '../../syncer/policy/withdrawn-rules.ts'
import type { EngineName } from '../api/auto-engine.ts'
import type { UpstreamServer } from '../api/kubernetes.ts'
import type { Reason } from '../api/reasons.ts'
import type { AppliedClass, VirtualCluster, VirtualClusterSpec } from '../api/virtual-cluster.ts'
import type { CopyAdmission } from '../backup/copy-admission.ts'
import type { Transfers } from '../backup/transfers.ts'
import type { ControlPlaneSpec, Engines } from '../engines/engine.ts'
import type { IsolationDefaults } from '../isolation/profiles.ts'
import type { Plan } from '../lifecycle/plan.ts'
import type { Outcome } from '../lifecycle/status.ts'
import type { Unloader } from '../memory/unloader.ts'
import type { ResolvedDns } from '../networking/dns-settings.ts'
import type { ControlPlaneServices } from '../networking/host-services.ts'
import type { Standby, StandbySettings } from '../ports/standby.ts'
import type { IdentifiedState } from '../state/identify.ts'
import type { StorePlace } from '../state/recovery.ts'
import type { StateRegistry } from '../state/registry.ts'
import type { ValidSpecs } from '../state/valid-specs.ts'
import type { Activator } from '../traffic/cluster-traffic.ts'
import type { ClusterRuntime, RuntimeServices } from './cluster-runtime.ts'
import type { KubeconfigExports } from './kubeconfigs/exports.ts'
import type { Runtimes } from './runtimes.ts'
import type { StatusUpdate, StatusWriter } from './status-writer.ts'

/** The dependencies that all reconciliations share. */
export interface ReconcileContext extends RuntimeServices {
  readonly host: Client
  readonly runtimes: Runtimes
  readonly engines: Engines
  readonly services: ControlPlaneServices
  readonly activator: Activator
  readonly states: StateRegistry
  readonly specs: ValidSpecs
  readonly store: Store
  readonly storePlace: StorePlace
  readonly statusWriter: StatusWriter
  readonly copies: CopyAdmission
  readonly transfers: Transfers
  readonly kubeconfigs: KubeconfigExports
  /** Undefined if idle control planes keep their processes. */
  readonly unloader: Unloader | undefined
  readonly isolation?: IsolationDefaults | undefined
  /** Where the manager listens. */
  readonly address: string
  /** Whether states are kept only in memory and are lost when this process exits. */
  readonly volatile: boolean
  readonly now: () => number
  createStandby(keyspace: string, settings: StandbySettings, onWake: (cause: string) => void): Standby
  /** Counts a move of `spec.engine: auto` for the metrics. */
  countEngineMove(to: EngineName): void
  /** Counts an unexpected exit of a control plane for the metrics. */
  countExit(engine: EngineName): void
  /** Records an event on the VirtualCluster. */
  event(object: VirtualCluster, type: 'Normal' | 'Warning', reason: string, message: string, action?: string): void
}

/** Why the current version of a class cannot be used. */
export interface ClassProblem {
  readonly reason: Exclude<Reason<'ClassApplied'>, 'Applied'>
  readonly message: string
}

/** A valid spec, with everything that it refers to. */
export interface ResolvedSettings {
  /** Includes what the class supplies. */
  readonly spec: VirtualClusterSpec
  /** Whether it is the last valid spec in place of an invalid one. @default false */
  readonly isPrevious?: boolean
  readonly access: Pick<ControlPlaneSpec, 'authentication' | 'audit' | 'serviceAccountIssuer' | 'tokenGrants'>
  /** Undefined for the own API server. */
  readonly server: UpstreamServer | undefined
  /** Whether the own API server may take the place of `server`: see `applyMinimumVersion`. @default false */
  readonly isMinimumVersion?: boolean
  readonly isolation: IsolationPolicy
  /** The manager's host rules, replaced key by key by `spec.rules`. */
  readonly rules: HostRules
  readonly withdrawnRules: WithdrawnRules | undefined
  readonly dns: ResolvedDns
}

/** A virtual cluster that this manager holds. */
export interface Subject {
  readonly object: VirtualCluster
  readonly owner: Owner
  readonly state: IdentifiedState
  readonly runtime: ClusterRuntime
  /** Undefined for a virtual cluster without a class. */
  readonly wantedClass: AppliedClass | ClassProblem | undefined
}

/** One plan being carried out. `object` has the spec of the settings, if there are any. */
export interface Reconciliation extends Subject {
  readonly plan: Plan
  /** Aborted when the manager stops or the cluster moves. */
  readonly signal: AbortSignal
  /** Writes the status during an action that may last long. */
  reportProgress(outcome: Outcome): Promise<void>
  /** Writes fields that must be stored before the action continues, and leaves the rest of the status as it is. */
  recordFields(fields: NonNullable<StatusUpdate['fields']>): Promise<void>
}

/** Returns a function that awaits a step, and attributes the next one to the cluster, so that each can earn a strike. */
export function attributeSteps(
  { trials }: ReconcileContext,
  { id }: ClusterRuntime,
): <T>(step: Promise<T>) => Promise<T> {
  const begin = (): void => trials.beginStep(id)
  begin()
  return (step) => step.finally(begin)
}

/** Like `Promise.all`, but nothing is still in progress when the reconciliation fails. */
export async function settle<A, B>(first: Promise<A>, second: Promise<B>): Promise<[A, B]> {
  await Promise.allSettled([first, second])
  return [await first, await second]
}
