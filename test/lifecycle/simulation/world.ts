/** Everything that outlasts a manager's process: the host, the database and the pods. */
import { EventEmitter } from 'node:events'
import { REVISION_BUMP } from '../../../src/cluster/storage/revision-check.ts'
import type { KubeObject } from '../../../src/machinery/object.ts'
import type { WorkerKind } from '../../../src/manager/replicas/coordinator.ts'
import { annotations, identityOf } from '../../../src/syncer/identity.ts'
import type { Model } from '../model.ts'
import { isDataKey, type Name } from '../system.ts'
import { Host } from './host.ts'
import type { Loop } from './loop.ts'

const GRACE_MS = 300

export interface Keyspace {
  revision: number
  /** For a Pod, whether it is bound to a host pod. */
  readonly keys: Map<string, boolean>
  /** The retained volumes and snapshot contents, by name. */
  volumes?: Map<string, KubeObject> | undefined
}

export interface HostPod {
  readonly id: string
  readonly cluster: Name
  readonly name: string
  /** The revision of the keyspace from which it was synced. */
  readonly revision: number
  isStuck: boolean
  endsAt?: number
}

export class World {
  readonly loop: Loop
  readonly model: Model
  readonly host: Host
  readonly changes = new EventEmitter<{
    pods: [id: string]
    endpoints: [id: string]
    class: []
    config: []
    registry: []
    placement: [name: Name]
  }>().setMaxListeners(0)
  /** The registry as the list of its changes. */
  readonly registryLog: (readonly [key: string, value: string | undefined])[] = []
  /** By state id, like the next four. */
  readonly keyspaces = new Map<string, Keyspace>()
  readonly uploads = new Map<string, readonly string[]>()
  /** When each pod is ready, by its name. A move between API servers has two pods. */
  readonly controlPlanePods = new Map<string, Map<string, number>>()
  /** The process that may commit, and the one that syncs. */
  readonly writers = new Map<string, { readonly isDead: boolean }>()
  readonly syncers = new Map<string, { readonly isDead: boolean }>()
  readonly hostPods = new Set<HostPod>()
  /** The host claims and snapshots, by uid. */
  readonly hostData = new Map<string, KubeObject>()
  createdHostData = 0
  /** The states whose upload came with `--delete-newer-volumes`. */
  readonly deletingUploads = new Set<string>()
  /** By cluster name, with the port of the endpoints. */
  readonly services = new Map<string, number | undefined>()
  /** The states that have a Service with a node port. The first pod brings it. */
  readonly exposed = new Set<string>()
  /** By cluster name. @default 0 */
  readonly busyShares = new Map<string, number>()
  /** The kind of worker that the supervisors should give a cluster that is not quarantined. @default 'shared' */
  readonly placements = new Map<Name, WorkerKind>()
  /** What listens on each `ADDRESS:PORT` of an activator. The workers of a manager share its address. */
  readonly listeners = new Map<string, { readonly isDead: boolean }>()
  readonly configs = new Set<string>()
  class = { metadata: { name: '', uid: 'class', generation: 0 }, spec: {} }
  /** The error of the managers' wall clocks. */
  clockShiftMs = 0
  /** The manager would catch an exception, so the loop throws this after the turn. */
  violation: string | undefined

  constructor(loop: Loop, model: Model) {
    this.loop = loop
    this.model = model
    this.host = new Host(() => loop.now())
  }

  require(isTrue: boolean, violation: string): void {
    if (!isTrue) this.violation ??= violation
  }

  listPods(id: string): HostPod[] {
    return [...this.hostPods].filter((pod) => pod.id === id)
  }

  listHostData(id: string): KubeObject[] {
    return [...this.hostData.values()].filter((one) => identityOf(one)!.tenant === id)
  }

  /** The newest revision that the host objects record. */
  findNewestRevision(id: string): number {
    const synced = this.listHostData(id).map(({ metadata }) => Number(metadata.annotations![annotations.revision]))
    return Math.max(0, ...synced, ...this.listPods(id).map(({ revision }) => revision))
  }

  terminate(pod: HostPod): void {
    if (pod.endsAt !== undefined) return
    pod.endsAt = this.loop.now() + GRACE_MS
    this.changes.emit('endpoints', pod.id)
    this.loop.after(GRACE_MS, () => this.reap(pod))
  }

  reap(pod: HostPod): void {
    if (!pod.isStuck && pod.endsAt !== undefined && this.hostPods.delete(pod)) this.changes.emit('pods', pod.id)
  }

  /** @param keepsPods whether the Pods that run now stay bound */
  restore(id: string, seenRevision: number, keepsPods: boolean): void {
    const before = this.keyspaces.get(id)
    const keys = new Map(this.uploads.get(id)!.map((key) => [key, keepsPods && before?.keys.get(key) === true]))
    const isNewer = (key: string): boolean => isDataKey(key) && !keys.has(key)
    const retains = !this.deletingUploads.has(id) && before?.keys.keys().some(isNewer) === true
    const bump = retains || (before?.revision ?? 0) < seenRevision ? REVISION_BUMP : 0
    const revision = Math.max(before?.revision ?? 0, seenRevision) + bump + 1
    this.keyspaces.set(id, { keys, volumes: before?.volumes, revision })
  }
}
