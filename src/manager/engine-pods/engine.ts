/** The dedicated engine of an installation runs each control plane in a pod of its own, which outlives the manager. */
import type { Client } from '../../client/contract.ts'
import type { ApiProxy } from '../../cluster/contract.ts'
import { candidatePorts } from '../../cluster/startup/ports.ts'
import type { StateId } from '../api/ids.ts'
import type { DedicatedOptions } from '../engines/dedicated.ts'
import type { ControlPlane, ControlPlaneSpec, ExternalEngine, PodChoice, StopKind } from '../engines/engine.ts'
import { RunningPlanes } from '../engines/running.ts'
import { measureWithBackup } from '../memory/restore.ts'
import { Router } from '../ports/router.ts'
import { getKeyspaceId } from '../state/keyspaces.ts'
import { HostPods, type HostPodsOptions } from './host-pods.ts'
import { Link } from './link.ts'
import { encodeSpec, type PodCalls } from './protocol.ts'
import { startSession, type SessionOptions } from './session.ts'

export interface PodEngineOptions extends SessionOptions, HostPodsOptions, Pick<DedicatedOptions, 'onExit'> {}

interface Running {
  readonly stateId: StateId
  /** The name of the pod. */
  readonly pod: string
  readonly link: Link<PodCalls>
  readonly plane: ControlPlane
}

/** After this time the link is closed, and the end of the loan fences the pod. */
const STOP_TIMEOUT_MS = 5000
const MAX_PORT_ATTEMPTS = 10_000

export class PodEngine implements ExternalEngine {
  readonly #options: PodEngineOptions
  readonly #planes = new RunningPlanes<Running>(
    (spec) => this.#start(spec),
    (running) => this.#stop(running),
  )
  /** The control planes that accept connections. */
  readonly #serving = new Map<StateId, Running>()
  /** Without replicas, this engine listens on the clusters' ports. They stay open while a pod is replaced. */
  readonly #ports = new Map<StateId, number>()
  readonly #router: Router
  /** The states that have a port or a memory account here. */
  readonly #held = new Set<StateId>()
  #pods: HostPods | undefined

  constructor(options: PodEngineOptions) {
    this.#options = options
    this.#router = new Router({
      id: '',
      isShared: true,
      address: options.address ?? '127.0.0.1',
      route: (stateId) => {
        const plane = this.#serving.get(stateId as StateId)?.plane
        if (plane !== undefined) return { to: 'local', plane }
        return { to: this.#ports.has(stateId as StateId) ? 'wait' : 'nowhere' }
      },
      refresh: () => Promise.resolve(),
      mayServe: () => true,
    })
    this.#router.open()
  }

  start(host: Client): Promise<void> {
    this.#pods = new HostPods(host, this.#options, (stateId, pod) => {
      const running = this.#serving.get(stateId)
      if (running?.pod === pod) running.link.destroy('the pod no longer exists')
    })
    return this.#pods.ready()
  }

  prepare(spec: ControlPlaneSpec): Promise<PodChoice | undefined> | undefined {
    const pods = this.#pods!
    const serving = this.#serving.get(spec.stateId)?.pod
    if (spec.engine === 'dedicated') return pods.choose(spec, serving)
    if (pods.list(spec.stateId).length === 0) return undefined
    return pods.remove(spec.stateId, [serving]).then(() => undefined)
  }

  async ensure(spec: ControlPlaneSpec): Promise<ControlPlane> {
    if (this.#serving.get(spec.stateId)?.pod !== spec.pod) await this.#planes.stop(spec.stateId)
    return this.#planes.ensure(spec)
  }

  async configure(spec: ControlPlaneSpec): Promise<boolean> {
    const running = this.#serving.get(spec.stateId)
    if (running === undefined || running.pod !== spec.pod) return false
    this.#options.budget.setLimit(spec)
    if (await running.link.call('configure', encodeSpec(spec))) return true
    await this.#planes.stop(spec.stateId)
    return false
  }

  has(stateId: StateId): boolean {
    return this.#held.has(stateId)
  }

  async find(stateId: StateId): Promise<ControlPlane | undefined> {
    return (await this.#planes.find(stateId))?.plane
  }

  async stop(stateId: StateId, kind?: StopKind): Promise<void> {
    await this.#planes.stop(stateId)
    if (kind === 'restart') return
    this.#release(stateId)
    await this.#pods?.remove(stateId)
  }

  async handOver(stateId: StateId): Promise<void> {
    await this.#planes.stop(stateId)
    this.#release(stateId)
  }

  remove(stateId: StateId): Promise<void> {
    return this.stop(stateId)
  }

  async close(): Promise<void> {
    this.#pods?.close()
    this.#router.closePorts()
    await this.#planes.stopAll()
    this.#router.destroyConnections()
  }

  #release(stateId: StateId): void {
    if (!this.#held.delete(stateId)) return
    this.#options.budget.release(stateId)
    this.#router.closePort(this.#ports.get(stateId) ?? 0)
    this.#ports.delete(stateId)
    this.#router.wake()
  }

  async #openPort({ stateId, previousPort = 0 }: ControlPlaneSpec): Promise<ApiProxy> {
    const own = this.#ports.get(stateId)
    const taken = new Set(this.#ports.values())
    for (const port of candidatePorts(own ?? previousPort, Math.random, MAX_PORT_ATTEMPTS)) {
      if (port !== own && taken.has(port)) continue
      this.#ports.set(stateId, port)
      if (await this.#router.listen(port, stateId)) return { port, mayServe: () => true }
      this.#router.closePort(port)
    }
    this.#ports.delete(stateId)
    throw new Error('the API server cannot start: no free port was found')
  }

  async #start(spec: ControlPlaneSpec): Promise<Running> {
    const { budget, store, clock, namespace, onExit } = this.#options
    const { stateId } = spec
    const pods = this.#pods!.list(stateId)
    const pod = pods.find(({ metadata }) => metadata.name === spec.pod)
    const subject = `the pod ${namespace}/${spec.pod ?? ''}`
    if (pod === undefined) throw new Error(`${subject} of the control plane was deleted`)
    this.#held.add(stateId)
    const usage = await measureWithBackup(await store.measure(getKeyspaceId(stateId)), spec.incoming)
    // Only the syncer's caches are in this process, and they cost what the data of a packed cluster costs.
    const account = budget.admit(spec, 'packed', usage)
    const proxy = spec.proxy ?? (await this.#openPort(spec))
    const link = new Link<PodCalls>(await this.#pods!.connect(pod), clock)
    const onRenewal = (): void => void link.call('stop', undefined, STOP_TIMEOUT_MS).catch(() => undefined)
    const plane = await startSession(this.#options, { spec, pod, link, account, proxy, onRenewal }).catch(
      (error: unknown) => {
        link.destroy('the control plane has not started')
        this.#release(stateId)
        throw error
      },
    )
    const running = { stateId, pod: spec.pod!, link, plane }
    this.#serving.set(stateId, running)
    this.#router.wake()
    void link.closed.then((reason) => {
      if (this.#serving.get(stateId) !== running) return
      this.#serving.delete(stateId)
      this.#planes.forget(stateId)
      onExit?.(stateId, `the link to ${subject} has ended: ${reason}`)
      return Promise.all([plane.client.close(), plane.admin.close()])
    })
    // The next reconciliation deletes the pod that this one replaces.
    if (pods.length > 1) this.#options.onChange({ namespace: spec.namespace, name: spec.name })
    return running
  }

  async #stop({ stateId, link, plane }: Running): Promise<void> {
    this.#serving.delete(stateId)
    await Promise.all([plane.client.close(), plane.admin.close()])
    await link.call('stop', undefined, STOP_TIMEOUT_MS).catch(() => undefined)
    // The watches get their last bookmark in the meantime.
    void link.closed.then(this.#options.clock.after(STOP_TIMEOUT_MS, () => link.destroy('the pod has not stopped')))
  }
}
