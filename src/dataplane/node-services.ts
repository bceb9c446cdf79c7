/**
 * The node agent: keeps the rules in a node's pod sandboxes in sync with the tenants' Services. The number of watches
 * does not depend on the number of tenants, and a sandbox is written only when its own tenant's rules change.
 */
import type { Client, Resource } from '../client/contract.ts'
import type { Clock } from '../client/clock.ts'
import { Reflector } from '../client/informer/reflector.ts'
import { resources } from '../client/resources.ts'
import type { Log } from '../controllers/contract.ts'
import type { KubeObject } from '../machinery/object.ts'
import { annotations } from '../syncer/identity.ts'
import { GATE_CONTAINER, LED_BY, NODE } from '../syncer/resources/pod/node-agent.ts'
import { ANSWERS } from '../syncer/host/control-plane-services.ts'
import type { Rules } from './contract.ts'
import { ServiceModel } from './model.ts'
import { serviceOf, sliceOf } from './objects.ts'
import type { Place } from './place.ts'

/** Changes are batched for this long, because one rollout updates many objects. */
const GATHER = 10
/** The number of sandboxes that are written concurrently. */
const AT_ONCE = 32
/** The initial and maximum delays between sandbox scans, and between retries of a failed write. */
const LOOKS = [25, 5000] as const
const TRIES = [100, 30_000] as const

export interface NodeServicesOptions {
  readonly client: Pick<Client, 'list' | 'watch'>
  /** The name of this node. */
  readonly node: string
  readonly clock: Clock
  readonly log: Log
  /** Finds sandboxes by pod uid, skipping those whose ids are in `known`. */
  readonly find: (pods: ReadonlySet<string>, known: ReadonlySet<string>) => Map<string, Place>
}

interface Pod {
  readonly tenant: string
  /** `namespace/name`, for log messages. */
  readonly name: string
  /** Whether the pod is past its wait for Service routing, so that its sandbox is no longer expected to change. */
  settled: boolean
  place?: Place
  /** The rules currently applied in the sandbox. */
  applied?: Rules | undefined
  /** Whether a write is in flight or waiting to be retried. */
  busy: boolean
  failures: number
}

export class NodeServices {
  readonly #options: NodeServicesOptions
  readonly #model = new ServiceModel()
  /** Pods by uid. */
  readonly #pods = new Map<string, Pod>()
  readonly #stopped = new AbortController()
  /** The number of watches that have not delivered their initial list. */
  #missing = 0
  #writing = 0
  #gathering = false
  #looks = 0
  #cancelLook: (() => void) | undefined

  constructor(options: NodeServicesOptions) {
    this.#options = options
  }

  start(): void {
    const { node } = this.#options
    for (const labelSelector of [`${LED_BY}=${NODE}`, ANSWERS]) {
      this.#watch(resources.services, { labelSelector }, (name, object) =>
        this.#model.service(name, object && serviceOf(object)),
      )
      this.#watch(resources.endpointslices, { labelSelector }, (name, object) =>
        this.#model.slice(name, object && sliceOf(object, node)),
      )
    }
    const mine = { labelSelector: `${LED_BY}=${NODE}`, fieldSelector: `spec.nodeName=${node}` }
    const uids = new Map<string, string>()
    this.#watch(resources.pods, mine, (name, pod) => {
      const before = uids.get(name)
      const uid = pod?.metadata.uid
      if (before !== undefined && before !== uid) this.#drop(before)
      if (pod === undefined) uids.delete(name)
      else {
        uids.set(name, uid!)
        this.#see(name, pod)
      }
    })
  }

  stop(): void {
    this.#stopped.abort()
    this.#cancelLook?.()
    for (const uid of this.#pods.keys()) this.#drop(uid)
  }

  #watch(
    resource: Resource,
    selection: { readonly labelSelector: string; readonly fieldSelector?: string },
    change: (name: string, object?: KubeObject) => void,
  ): void {
    const nameOf = ({ metadata }: KubeObject): string => `${metadata.namespace!}/${metadata.name!}`
    let known = new Set<string>()
    let first = true
    this.#missing++
    const sink = {
      replace: (objects: readonly KubeObject[]) => {
        const now = new Set(objects.map(nameOf))
        for (const name of known) if (!now.has(name)) change(name)
        known = now
        for (const object of objects) change(nameOf(object), object)
        if (first) this.#missing--
        first = false
        this.#gather()
      },
      put: (object: KubeObject) => {
        known.add(nameOf(object))
        change(nameOf(object), object)
        this.#gather()
      },
      delete: (object: KubeObject) => {
        known.delete(nameOf(object))
        change(nameOf(object))
        this.#gather()
      },
    }
    void new Reflector(this.#options.client, resource, selection, sink).run(this.#stopped.signal)
  }

  #see(name: string, { metadata, spec, status }: KubeObject): void {
    const uid = metadata.uid!
    const tenant = metadata.annotations?.[annotations.cluster]
    const over = status?.phase === 'Succeeded' || status?.phase === 'Failed'
    if (tenant === undefined || spec.hostNetwork === true || over) return this.#drop(uid)
    const gate = status?.initContainerStatuses?.find((one: KubeObject) => one['name'] === GATE_CONTAINER)
    const held = spec.initContainers?.some((one: KubeObject) => one['name'] === GATE_CONTAINER) === true
    const settled = !held || gate?.state?.terminated?.exitCode === 0
    const pod = this.#pods.get(uid)
    if (pod === undefined) this.#pods.set(uid, { tenant, name, settled, busy: false, failures: 0 })
    else pod.settled = settled
    if (settled && pod?.place !== undefined) return
    this.#looks = 0
    this.#look()
  }

  #drop(uid: string): void {
    const pod = this.#pods.get(uid)
    this.#pods.delete(uid)
    pod?.place?.close()
  }

  /** Scans for sandboxes, with backoff, until every pod has its final one. */
  #look(): void {
    this.#cancelLook?.()
    this.#cancelLook = undefined
    const wanted = [...this.#pods].filter(([, { settled, place }]) => !settled || place === undefined)
    if (wanted.length === 0) return
    const known = new Set([...this.#pods.values()].flatMap(({ place }) => (place === undefined ? [] : [place.id])))
    for (const [uid, place] of this.#options.find(new Set(wanted.map(([one]) => one)), known)) {
      const pod = this.#pods.get(uid)!
      pod.place?.close()
      pod.place = place
      pod.applied = undefined
    }
    const [initialMs, maxMs] = LOOKS
    this.#cancelLook = this.#options.clock.after(Math.min(maxMs, initialMs * 1.5 ** this.#looks++), () => this.#look())
    this.#turn()
  }

  #gather(): void {
    if (this.#gathering) return
    this.#gathering = true
    this.#options.clock.after(GATHER, () => {
      this.#gathering = false
      this.#turn()
    })
  }

  #turn(): void {
    if (this.#missing > 0) return
    for (const pod of this.#pods.values()) {
      if (this.#writing >= AT_ONCE) return
      if (pod.busy || pod.place === undefined) continue
      const rules = this.#model.rules(pod.tenant)
      if (rules !== pod.applied) void this.#write(pod, pod.place, rules)
    }
  }

  async #write(pod: Pod, place: Place, rules: Rules): Promise<void> {
    const { clock, log } = this.#options
    this.#writing++
    pod.busy = true
    try {
      await place.apply(rules, pod.applied)
      pod.failures = 0
      pod.busy = false
      if (pod.place === place) pod.applied = rules
    } catch (error) {
      if (pod.place === place) pod.applied = undefined
      // A failure is not logged if the pod was deleted in the meantime.
      if (pod.failures === 0 && [...this.#pods.values()].includes(pod))
        log.warn('cannot apply Service routing rules to the pod; retrying', {
          pod: pod.name,
          error: (error as Error).message,
        })
      const [initialMs, maxMs] = TRIES
      clock.after(Math.min(maxMs, initialMs * 2 ** pod.failures++), () => {
        pod.busy = false
        this.#turn()
      })
    } finally {
      this.#writing--
      this.#turn()
    }
  }
}
