/** Gives each dedicated control plane of an installation a pod of its own, which outlives the manager. */
import type { Client } from '../../../../client/contract.ts'
import type { StateId } from '../../../api/ids.ts'
import { parseBytes } from '../../../api/store-limit.ts'
import type { ControlPlane, ControlPlaneSpec } from '../../engine.ts'
import type { Launcher, RemoteProcess } from '../../remote/launcher.ts'
import { Link } from '../../remote/link.ts'
import { SHARED_DIRECTORY, type PodCalls } from '../../remote/protocol.ts'
import { HostPods, type HostPodsOptions } from './host-pods.ts'
import { getOwnContainer } from './pod-objects.ts'

/** The time in which the watches of a stopped control plane get their last bookmark. */
const CLOSE_TIMEOUT_MS = 5000

export class PodLauncher implements Launcher {
  readonly isLocal = false
  readonly maxConcurrentStarts = Infinity
  readonly #options: HostPodsOptions
  #pods: HostPods | undefined

  constructor(options: HostPodsOptions) {
    this.#options = options
  }

  open(host: Client): Promise<void> {
    this.#pods = new HostPods(host, this.#options)
    return this.#pods.ready()
  }

  place(spec: ControlPlaneSpec, current: ControlPlane | undefined): ReturnType<Launcher['place']> {
    const pods = this.#pods!
    if (spec.engine === 'dedicated')
      return pods.choose({ ...spec, serviceCidr: spec.serviceCidr ?? this.#options.getServiceRange?.() }, current?.pod)
    if (pods.list(spec.stateId).length === 0) return undefined
    return pods.remove(spec.stateId, [current?.pod]).then(() => undefined)
  }

  async connect(spec: ControlPlaneSpec): Promise<RemoteProcess> {
    const { clock, namespace } = this.#options
    const pods = this.#pods!
    const candidates = pods.list(spec.stateId)
    const pod = candidates.find(({ metadata }) => metadata.name === spec.pod)
    const subject = `the pod ${namespace}/${spec.pod ?? ''}`
    if (pod === undefined) throw new Error(`${subject} of the control plane was deleted`)
    const link = new Link<PodCalls>(await pods.connect(pod), clock)
    void link.closed.then(pods.onGone(pod, () => link.destroy('the pod no longer exists')))
    const memoryLimit = getOwnContainer(pod).resources?.limits?.['memory']
    return {
      link,
      host: pod.status!.podIP!,
      programs: spec.kubernetes && { shared: SHARED_DIRECTORY },
      ended: link.closed.then((reason) => `the link to ${subject} has ended: ${reason}`),
      memoryLimitBytes: memoryLimit === undefined ? undefined : parseBytes(String(memoryLimit)),
      onStarted: () => {
        // The next reconciliation deletes the pod that this one replaces.
        if (candidates.length > 1) this.#options.onChange({ namespace: spec.namespace, name: spec.name })
      },
      // The start in another pod does not wait for the last connections of this one.
      async [Symbol.asyncDispose]() {
        void link.closed.then(clock.after(CLOSE_TIMEOUT_MS, () => link.destroy('the pod has not stopped')))
      },
    }
  }

  async vacate(stateId: StateId): Promise<void> {
    await this.#pods?.remove(stateId)
  }

  async close(): Promise<void> {
    this.#pods?.close()
  }
}
