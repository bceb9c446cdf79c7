/**
 * The node agent: keeps the rules in a node's pod sandboxes in sync with the tenants' Services. The number of watches
 * does not depend on the number of tenants, and a sandbox is written only when its own tenant's rules change.
 */
import type { Client, Resource } from '../client/contract.ts'
import type { Clock } from '../client/clock.ts'
import { Reflector } from '../client/informer/reflector.ts'
import { resources } from '../client/resources.ts'
import type { Log } from '../controllers/contract.ts'
import { computeBackoffMs } from '../machinery/backoff.ts'
import type { KubeObject } from '../machinery/object.ts'
import { annotations } from '../syncer/identity.ts'
import { WAIT_CONTAINER_NAME, SERVICE_ROUTING_LABEL, ROUTED_BY_NODE_AGENT } from '../syncer/resources/pod/node-agent.ts'
import { CONTROL_PLANE_ROLE_LABEL } from '../syncer/host/control-plane-services.ts'
import type { Rules } from './contract.ts'
import { HostServiceRoutes, type Selection } from './host-services.ts'
import { ServiceModel } from './model.ts'
import { getNetworkKey, mergeRules } from './networks.ts'
import { parseService, parseSlice } from './objects.ts'
import type { Sandbox } from './sandbox.ts'

/** Changes are batched for this long, because one rollout updates many objects. */
const BATCH_DELAY_MS = 10
/** The number of sandboxes that are written concurrently. */
const MAX_CONCURRENT_WRITES = 32
/** The initial and maximum delays between sandbox scans, and between retries of a failed write. */
const SCAN_BACKOFF_MS = [25, 5000] as const
const RETRY_BACKOFF_MS = [100, 30_000] as const

export interface NodeAgentOptions {
  readonly client: Pick<Client, 'list' | 'watch'>
  /** The name of this node. */
  readonly node: string
  readonly clock: Clock
  readonly log: Log
  /** Finds sandboxes by pod uid, skipping those whose ids are in `known`. */
  readonly find: (pods: ReadonlySet<string>, known: ReadonlySet<string>) => Map<string, Sandbox>
}

interface Pod {
  readonly tenant: string
  /** See {@link getNetworkKey}. */
  readonly network: string
  /** `namespace/name`, for log messages. */
  readonly name: string
  /** Whether the pod is past its wait for Service routing, so that its sandbox is no longer expected to change. */
  settled: boolean
  sandbox?: Sandbox
  /** The rules currently applied in the sandbox. */
  applied?: Rules | undefined
  /** Whether a write is in flight or waiting to be retried. */
  busy: boolean
  failures: number
}

export class NodeAgent {
  readonly #options: NodeAgentOptions
  readonly #model = new ServiceModel()
  /** Pods by uid. */
  readonly #pods = new Map<string, Pod>()
  readonly #stopped = new AbortController()
  /** The number of watches that have not delivered their initial list. */
  #unsyncedWatches = 0
  #writing = 0
  #batchScheduled = false
  #scanAttempts = 0
  #cancelScan: (() => void) | undefined

  constructor(options: NodeAgentOptions) {
    this.#options = options
  }

  start(): void {
    const { node } = this.#options
    const routes = new HostServiceRoutes(this.#model, node, (...watch) => this.#watch(...watch))
    for (const labelSelector of [`${SERVICE_ROUTING_LABEL}=${ROUTED_BY_NODE_AGENT}`, CONTROL_PLANE_ROLE_LABEL]) {
      this.#watch(resources.services, { labelSelector }, (name, object) => {
        this.#model.setService(name, object && parseService(object))
        routes.update(name, object)
      })
      this.#watch(resources.endpointslices, { labelSelector }, (name, object) =>
        this.#model.setSlice(name, object && parseSlice(object, node)),
      )
    }
    const podsOnNode = {
      labelSelector: `${SERVICE_ROUTING_LABEL}=${ROUTED_BY_NODE_AGENT}`,
      fieldSelector: `spec.nodeName=${node}`,
    }
    const uids = new Map<string, string>()
    this.#watch(resources.pods, podsOnNode, (name, pod) => {
      const before = uids.get(name)
      const uid = pod?.metadata.uid
      if (before !== undefined && before !== uid) this.#removePod(before)
      if (pod === undefined) uids.delete(name)
      else {
        uids.set(name, uid!)
        this.#updatePod(name, pod)
      }
    })
  }

  stop(): void {
    this.#stopped.abort()
    this.#cancelScan?.()
    for (const uid of this.#pods.keys()) this.#removePod(uid)
  }

  #watch(
    resource: Resource,
    selection: Selection,
    change: (name: string, object?: KubeObject) => void,
    end?: AbortSignal,
  ): void {
    const nameOf = ({ metadata }: KubeObject): string => `${metadata.namespace!}/${metadata.name!}`
    let known = new Set<string>()
    let first = true
    this.#unsyncedWatches++
    const markSynced = (): void => {
      if (first) this.#unsyncedWatches--
      first = false
    }
    end?.addEventListener('abort', markSynced)
    const sink = {
      replace: (objects: readonly KubeObject[]) => {
        const now = new Set(objects.map(nameOf))
        for (const name of known) if (!now.has(name)) change(name)
        known = now
        for (const object of objects) change(nameOf(object), object)
        markSynced()
        this.#scheduleSync()
      },
      put: (object: KubeObject) => {
        known.add(nameOf(object))
        change(nameOf(object), object)
        this.#scheduleSync()
      },
      delete: (object: KubeObject) => {
        known.delete(nameOf(object))
        change(nameOf(object))
        this.#scheduleSync()
      },
    }
    const signal = end === undefined ? this.#stopped.signal : AbortSignal.any([this.#stopped.signal, end])
    void new Reflector(this.#options.client, resource, selection, sink).run(signal)
  }

  #updatePod(name: string, { metadata, spec, status }: KubeObject): void {
    const uid = metadata.uid!
    const tenant = metadata.annotations?.[annotations.cluster]
    const isTerminated = status?.phase === 'Succeeded' || status?.phase === 'Failed'
    if (tenant === undefined || spec.hostNetwork === true || isTerminated) return this.#removePod(uid)
    const waitContainer = status?.initContainerStatuses?.find((one: KubeObject) => one['name'] === WAIT_CONTAINER_NAME)
    const held = spec.initContainers?.some((one: KubeObject) => one['name'] === WAIT_CONTAINER_NAME) === true
    const settled = !held || waitContainer?.state?.terminated?.exitCode === 0
    const pod = this.#pods.get(uid)
    if (pod === undefined)
      this.#pods.set(uid, { tenant, network: getNetworkKey({ metadata }), name, settled, busy: false, failures: 0 })
    else pod.settled = settled
    if (settled && pod?.sandbox !== undefined) return
    this.#scanAttempts = 0
    this.#scanSandboxes()
  }

  #removePod(uid: string): void {
    const pod = this.#pods.get(uid)
    this.#pods.delete(uid)
    pod?.sandbox?.close()
  }

  /** Scans for sandboxes, with backoff, until every pod has its final one. */
  #scanSandboxes(): void {
    this.#cancelScan?.()
    this.#cancelScan = undefined
    const wanted = [...this.#pods].filter(([, { settled, sandbox: place }]) => !settled || place === undefined)
    if (wanted.length === 0) return
    const known = new Set(
      [...this.#pods.values()].flatMap(({ sandbox: place }) => (place === undefined ? [] : [place.id])),
    )
    for (const [uid, place] of this.#options.find(new Set(wanted.map(([one]) => one)), known)) {
      const pod = this.#pods.get(uid)!
      pod.sandbox?.close()
      pod.sandbox = place
      pod.applied = undefined
    }
    const [initialMs, maxMs] = SCAN_BACKOFF_MS
    this.#cancelScan = this.#options.clock.after(Math.min(maxMs, initialMs * 1.5 ** this.#scanAttempts++), () =>
      this.#scanSandboxes(),
    )
    this.#syncSandboxes()
  }

  #scheduleSync(): void {
    if (this.#batchScheduled) return
    this.#batchScheduled = true
    this.#options.clock.after(BATCH_DELAY_MS, () => {
      this.#batchScheduled = false
      this.#syncSandboxes()
    })
  }

  #syncSandboxes(): void {
    if (this.#unsyncedWatches > 0) return
    for (const pod of this.#pods.values()) {
      if (this.#writing >= MAX_CONCURRENT_WRITES) return
      if (pod.busy || pod.sandbox === undefined) continue
      const rules = mergeRules(this.#model.getRules(pod.tenant), this.#model.getRules(pod.network))
      if (rules !== pod.applied) void this.#write(pod, pod.sandbox, rules)
    }
  }

  async #write(pod: Pod, place: Sandbox, rules: Rules): Promise<void> {
    const { clock, log } = this.#options
    this.#writing++
    pod.busy = true
    try {
      await place.apply(rules, pod.applied)
      pod.failures = 0
      pod.busy = false
      if (pod.sandbox === place) pod.applied = rules
    } catch (error) {
      if (pod.sandbox === place) pod.applied = undefined
      // A failure is not logged if the pod was deleted in the meantime.
      if (pod.failures === 0 && [...this.#pods.values()].includes(pod))
        log.warn('cannot apply Service routing rules to the pod; retrying', {
          pod: pod.name,
          error: (error as Error).message,
        })
      const [initialMs, maxMs] = RETRY_BACKOFF_MS
      clock.after(computeBackoffMs(pod.failures++, initialMs, maxMs), () => {
        pod.busy = false
        this.#syncSandboxes()
      })
    } finally {
      this.#writing--
      this.#syncSandboxes()
    }
  }
}
