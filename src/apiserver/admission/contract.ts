/**
 * Admission: the mutating and validating passes between authorization and the registry.
 *
 * Quota is charged with the write. A plug-in's `reserve` runs in the same tick as the write, and its side writes join
 * the same transaction, so quotas are exact under any concurrency. The quota controller only has to release usage.
 */
import type { Authorizer, Call, Catalog, DeleteOptions, ServedResource } from '../contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { ResourceInfo } from '../../machinery/types/table.ts'
import type { ClusterMetrics } from '../metrics/cluster.ts'
import type { Reinvocation } from './reinvocation.ts'

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'

/** One write, as plug-ins see it. Objects are in the resource's storage version, defaulted. */
export interface AdmissionRequest {
  readonly operation: Operation
  /** The verb of an UPDATE. @default 'update' */
  readonly verb?: 'update' | 'patch'
  readonly resource: ServedResource
  /** The resource in the version of the request URL, against which policy and webhook rules are matched first. */
  readonly requested: ServedResource
  /** '' for the object itself. */
  readonly subresource: string
  readonly namespace: string
  /** '' for a create whose name is not generated yet, and for the objects of a deletecollection. */
  readonly name: string
  /**
   * Private to the request: the mutating pass changes it in place. For DELETE it is the stored object and must not be
   * changed. For CONNECT it is the options object.
   */
  readonly object: KubeObject
  /** The stored object, for UPDATE and DELETE. Shared: do not mutate. */
  readonly old: KubeObject | undefined
  readonly call: Call
  /** The options of a DELETE. */
  readonly options?: DeleteOptions
  readonly state: ClusterState
  /** Created by the first mutating plug-in that invokes a webhook or policy. */
  reinvocation?: Reinvocation
}

/** The cluster state that plug-ins can read. It is always current and includes writes whose commit is in flight. */
export interface ClusterState {
  /** Whether any object of the group is stored. A cheap check that lets a plug-in skip its lookups. */
  hasGroupObjects(group: string): boolean
  find(group: string, resource: string, namespace: string, name: string): KubeObject | undefined
  /** Committed objects of a namespace, or all for ''. */
  list(group: string, resource: string, namespace: string): readonly KubeObject[]
  readonly authorizer: Authorizer
  readonly catalog: Catalog
  /** A number in [0, 1). */
  random(): number
  readonly metrics: Pick<ClusterMetrics, 'admission'>
  /** The current time in the format of metadata timestamps. */
  now(): string
}

/** Another object that is written atomically with the request's object. */
export interface SideWrite {
  readonly group: string
  readonly resource: string
  /**
   * The new state, derived from the state that its resourceVersion names. Private, except for parts shared with that
   * state.
   */
  readonly object: KubeObject
}

/** An admission plug-in. It rejects a request by throwing StatusError. */
export interface AdmissionPlugin {
  /** The plug-in's name in kube-apiserver. */
  readonly name: string
  /** Called once per resource, operation and subresource. */
  handles(operation: Operation, resource: ResourceInfo, subresource: string): boolean
  mutate?(request: AdmissionRequest): void | Promise<void>
  validate?(request: AdmissionRequest): void | Promise<void>
  /**
   * Runs after all validations, in the same tick as the write, so the state that it reads is the state that the write
   * sees. It also runs for dry runs, whose side writes are dropped.
   */
  reserve?(request: AdmissionRequest): readonly SideWrite[]
}

export interface AdmissionChain {
  /**
   * Runs all mutating plug-ins in order, and again if one requests reinvocation. Returns a promise only when a plug-in
   * does.
   */
  mutate(request: AdmissionRequest): void | Promise<void>
  /** Runs all validating plug-ins in order. */
  validate(request: AdmissionRequest): void | Promise<void>
  /** Returns the side writes of all plug-ins. Call it immediately before the write. */
  reserve(request: AdmissionRequest): readonly SideWrite[]
}
