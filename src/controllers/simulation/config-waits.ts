/** Tracks the simulated pods that wait for a ConfigMap or Secret, and since when their containers may start. */
import type { Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import type { ControllerContext } from '../contract.ts'
import { keyOf, parseTime } from '../meta.ts'
import type { ContainerStatus, Pod } from '../objects.ts'
import { findEnvironmentError, findMountErrors, type ConfigKind, type ConfigSpec, type FindConfig } from './config.ts'

/** Times are milliseconds since the epoch. */
export interface ConfigState {
  /** The messages of the volumes that cannot be set up. No container starts while there is one. */
  readonly mountErrors: readonly string[]
  /** When the last missing volume became available; 0 if none was missing. */
  readonly mountedAt: number
  /** By container: why its environment is incomplete, or when it became complete. */
  readonly containers: ReadonlyMap<string, string | number>
}

export const isWaiting = ({ mountErrors, containers }: ConfigState): boolean =>
  mountErrors.length > 0 || [...containers.values()].some((entry) => typeof entry === 'string')

export class ConfigWaits {
  readonly #context: ControllerContext
  readonly #informers: Readonly<Record<ConfigKind, Informer>>
  /** By pod uid. Only pods that have waited have an entry. */
  readonly #states = new Map<string, ConfigState>()
  /** The keys of the waiting pods, by `kind/namespace/name` of an object that they need and by uid. */
  readonly #waiters = new Map<string, Map<string, string>>()
  /** The keys in `#waiters` of each waiting pod, by uid. */
  readonly #awaited = new Map<string, readonly string[]>()
  #watching = false

  constructor(context: ControllerContext) {
    const { client } = context
    this.#context = context
    this.#informers = { ConfigMap: client.informer(resources.configmaps), Secret: client.informer(resources.secrets) }
  }

  /** Returns a promise only while the caches are being filled. */
  ready(): Promise<unknown> | undefined {
    const { ConfigMap, Secret } = this.#informers
    return ConfigMap.synced && Secret.synced ? undefined : Promise.all([ConfigMap.ready(), Secret.ready()])
  }

  /** Checks the parts of a pod that have not started. Returns undefined for a pod that has never had to wait. */
  check(pod: Pod, now: number): ConfigState | undefined {
    const { uid = '', namespace = '' } = pod.metadata
    const spec = pod.spec as ConfigSpec
    const before = this.#states.get(uid)
    const needed: string[] = []
    const find: FindConfig = (kind, name) => {
      needed.push(`${kind}/${namespace}/${name}`)
      return this.#informers[kind].get(namespace, name)
    }
    // A pod gets its address after its volumes are set up.
    const mountErrors = pod.status?.podIP === undefined ? findMountErrors(spec, find) : []
    const containers = new Map<string, string | number>()
    for (const container of [...(spec.initContainers ?? []), ...spec.containers]) {
      const { name } = container
      const status = findStatus(pod, name)
      const error = status?.containerID === undefined ? findEnvironmentError(container, namespace, find) : undefined
      const previous = before?.containers.get(name)
      const entry = error ?? (typeof previous === 'string' ? now : (previous ?? findLateStart(pod, status)))
      if (entry !== undefined) containers.set(name, entry)
    }
    if (before === undefined && mountErrors.length + containers.size === 0) return undefined
    const mountedAt = (before?.mountErrors.length ?? 0) > 0 ? now : (before?.mountedAt ?? 0)
    const state = { mountErrors, mountedAt, containers }
    this.forget(uid)
    this.#states.set(uid, state)
    if (isWaiting(state)) this.#await(pod, needed)
    return state
  }

  forget(uid: string): void {
    if (!this.#states.delete(uid)) return
    for (const key of this.#awaited.get(uid) ?? []) {
      this.#waiters.get(key)?.delete(uid)
      if (this.#waiters.get(key)?.size === 0) this.#waiters.delete(key)
    }
    this.#awaited.delete(uid)
  }

  #await(pod: Pod, needed: readonly string[]): void {
    const uid = pod.metadata.uid!
    this.#awaited.set(uid, needed)
    for (const key of needed)
      this.#waiters.set(key, (this.#waiters.get(key) ?? new Map<string, string>()).set(uid, keyOf(pod)))
    if (this.#watching) return
    // Writes to ConfigMaps and Secrets cost the simulation nothing until a pod has to wait.
    this.#watching = true
    for (const [kind, informer] of Object.entries(this.#informers))
      informer.onEvent(({ object }) => {
        for (const key of this.#waiters.get(`${kind}/${keyOf(object)}`)?.values() ?? []) this.#context.enqueue(key)
      })
  }
}

const findStatus = ({ status }: Pod, container: string): ContainerStatus | undefined =>
  status?.containerStatuses?.find(({ name }) => name === container) ??
  status?.initContainerStatuses?.find(({ name }) => name === container)

/** The start of a container that started after its pod. It keeps the timeline of the container across a restart of the node. */
function findLateStart(pod: Pod, status: ContainerStatus | undefined): number | undefined {
  const startedAt = status?.state?.running?.startedAt ?? status?.state?.terminated?.startedAt
  if (startedAt === undefined || status!.restartCount !== 0 || startedAt === pod.status!.startTime) return undefined
  return parseTime(startedAt)
}
