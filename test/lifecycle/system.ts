/** What the commands need from an installation. simulation/ and processes/ implement it. */
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'

export const NAMES = ['a', 'b', 'c'] as const
export type Name = (typeof NAMES)[number]
export const CLASS_NAME = 'standard'
/** In the simulation, a kube-apiserver with this feature gate does not start. */
export const BROKEN_GATE = 'Broken'
export const AUTHENTICATION = '{"apiVersion":"apiserver.config.k8s.io/v1","kind":"AuthenticationConfiguration"}'

export const FAULTS = [
  'kill',
  'freeze',
  'evict',
  'handOver',
  'endEngine',
  'failHost',
  'delayHost',
  'loseHostResponse',
  'loseCommitResponse',
  'delayInformer',
  'fillMemory',
] as const
/** Each hits the cluster's worker. With workers, `kill`, `freeze`, `evict` and `handOver` hit all processes of a manager. */
export const WORKER_FAULTS = ['killWorker', 'freezeWorker', 'hangWorker', 'moveToNextWorker'] as const
export type Fault = (typeof FAULTS)[number] | (typeof WORKER_FAULTS)[number]

export const WORKER_TOPOLOGIES = ['the workers of a single manager', 'the workers of replicas'] as const
export type Topology = 'replicas' | (typeof WORKER_TOPOLOGIES)[number]

export const isDataKey = (key: string): boolean => /^(claim|snap)-/.test(key)
export const toKind = (key: string) => (key.startsWith('claim-') ? 'PersistentVolumeClaim' : 'VolumeSnapshot')
export const toVolumeName = (key: string): string => `${key.startsWith('claim-') ? 'pvc' : 'snapcontent'}-${key}`

/** A field is undefined if the system cannot see it without changing the cluster's state. */
export interface View {
  readonly object: VirtualCluster | undefined
  /** The names of the tenant's ConfigMaps, Pods, claims and snapshots. */
  readonly keys?: readonly string[] | undefined
  readonly hostPods: readonly { readonly name: string; readonly isTerminating: boolean }[]
  /** The host claims and snapshots, each with the key that it was created for. */
  readonly hostData: readonly { readonly key: string; readonly isRetained: boolean }[]
  readonly running?:
    | {
        readonly engine: string
        readonly storeLimit?: string | undefined
        readonly kubernetes?: { readonly version: string } | undefined
      }
    | undefined
}

export interface System {
  /** A `spec.sleep` that is due after {@link idle} and {@link reachWakeTime}, and never otherwise. */
  readonly sleep: object
  create(name: Name, spec: object): Promise<void>
  patch(name: Name, body: object, subresource?: 'status'): Promise<void>
  delete(name: Name): Promise<void>
  setClass(defaults: object): Promise<void>
  /** Creates or deletes the ConfigMap of `spec.authenticationFrom`, which has the cluster's name. */
  setConfig(name: Name, exists: boolean): Promise<void>
  /**
   * Reads, or creates the ConfigMap `map-N`, the Pod `pod-N`, the claim `claim-N` or its snapshot `snap-M-of-claim-N`.
   * Resolves with whether the request has succeeded.
   */
  request(name: Name, key?: string): Promise<boolean>
  /** Keeps the cluster's present host pods from terminating, or lets them go. */
  setStuck(name: Name, isStuck: boolean): Promise<void>
  backUp(name: Name): Promise<void>
  restore(name: Name, deletesNewerVolumes?: boolean): Promise<void>
  /** Deletes a claim or snapshot, and its volume or content. Resolves with whether the requests have succeeded. */
  deleteData(name: Name, key: string): Promise<boolean>
  /** Creates a deleted host claim or snapshot again, as a backup tool does. Resolves with false if it still exists. */
  putBack(name: Name, key: string): Promise<boolean>
  /** Restarts the managers with a store that lacks the cluster's data, or has it again. */
  setLost(name: Name, isLost: boolean): Promise<void>
  setReplicas(count: 1 | 2): Promise<void>
  restart(): Promise<void>
  idle(): Promise<void>
  /** Moves the recorded time of a sleeping cluster's wake schedule to a moment in the next seconds. */
  reachWakeTime(name: Name): Promise<void>
  now(): number
  /** Starts `operation`, and lets the fault hit the cluster's holder after this many units of progress. */
  interrupt(operation: () => Promise<void>, name: Name, after: number, fault: Fault | undefined): Promise<void>
  /** Ends the faults and lets the managers finish. `check` must pass then. */
  settle(check: (name: Name, view: View) => void): Promise<void>
}

/** The operations that only the simulation has. */
export interface SimulatedSystem extends System {
  /** Restarts the managers with an older copy of the cluster's data. */
  outdate(name: Name): Promise<void>
  /** Recreates the VirtualCluster as if a restore of the store had brought deleted data back. Returns that data's id. */
  orphan(name: Name): Promise<string>
  /** Sets the managers' wall clock wrong for a while. */
  shiftClock(byMs: number): Promise<void>
  /** Sends a request to the cluster's application. Resolves with whether it has reached a pod. */
  visit(name: Name): Promise<boolean>
  /** Like `idle`, but the application of one cluster has a few visitors meanwhile. */
  idleWithTraffic(name: Name): Promise<void>
  waitForDeletion(name: Name): Promise<void>
  /** Sets the share of the time in which the cluster is busy, and lets 35 minutes pass. */
  setLoad(name: Name, busyShare: number): Promise<void>
  /** Starts a fault as a step of its own. */
  inject(fault: Fault, name: Name): void
}
