/**
 * Binds tenant pods to the nodes that the host has chosen.
 *
 * A pod whose binding admission rejects does not run in Kubernetes. The node is known only once the host has scheduled the
 * pod, so the syncer deletes the host pod again, and creates the next one after a dry run of that binding has passed.
 */
import { exemptIf, SCHEDULER_ACTOR } from '../../../client/actors.ts'
import { resources } from '../../../client/resources.ts'
import { isTerminal } from '../../../controllers/pods.ts'
import { isRestored } from '../../../controllers/restored-pods.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { isReason } from '../../../machinery/status.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import type { Host } from '../../host/host.ts'
import type { Session } from '../../tenant/session.ts'
import { BlockedError } from '../../work/blocker.ts'
import { isRejection, MAX_CAUSE_LENGTH } from '../../work/rejected-writes.ts'

interface Rejection {
  readonly podUid: string
  readonly hostPodUid: string
  readonly node: string
  /** The first one, because a webhook may give another message for each retry, and each message is an event. */
  readonly cause: string
}

const keyOf = ({ metadata }: Pod): string => `${metadata.namespace!}/${metadata.name!}`

export class PodBindings {
  readonly #host: Host
  /** By `namespace/name` in the tenant, until the pod is bound or gone. */
  readonly #rejections = new WeakMap<Session, Map<string, Rejection>>()

  constructor(host: Host) {
    this.#host = host
  }

  /** Returns false if admission has rejected the binding, and the host pod is deleted. */
  async bind(session: Session, pod: Pod, hostPod: Pod, node: string): Promise<boolean> {
    try {
      await createBinding(session, pod, node, false)
    } catch (error) {
      // A host pod that has finished stays, because its replacement would run a second time.
      if (!isRejection(error) || isTerminal(hostPod)) throw error
      const cause = error.message.slice(0, MAX_CAUSE_LENGTH)
      const rejection = { podUid: pod.metadata.uid!, hostPodUid: hostPod.metadata.uid!, node, cause }
      const rejections = this.#rejections.get(session) ?? new Map<string, Rejection>()
      this.#rejections.set(session, rejections.set(keyOf(pod), rejection))
      await this.withdraw(hostPod)
      return false
    }
    this.forget(session, pod.metadata.namespace!, pod.metadata.name!)
    return true
  }

  /** Whether the binding of this host pod was rejected. Its deletion is then no eviction of the tenant pod. */
  isRejected(session: Session, pod: Pod, hostPod: Pod): boolean {
    return pod.spec.nodeName === undefined && this.#find(session, pod)?.hostPodUid === hostPod.metadata.uid
  }

  async withdraw(hostPod: Pod): Promise<undefined> {
    if (hostPod.metadata.deletionGracePeriodSeconds !== 0)
      await this.#host.delete(resources.pods, hostPod, { gracePeriodSeconds: 0 })
  }

  /** Returns undefined unless a binding of the pod was rejected. Rejects with BlockedError while it still is. */
  recheck(session: Session, pod: Pod): Promise<void> | undefined {
    const { node, cause } = this.#find(session, pod) ?? {}
    if (node === undefined || pod.spec.nodeName !== undefined || session.hostNode(node) === undefined) return undefined
    return createBinding(session, pod, node, true).catch((error: unknown) => {
      if (!isRejection(error)) throw error
      const message = `the pod does not run until admission in this virtual cluster allows its binding to node ${node}: ${cause!}`
      throw new BlockedError({ reason: 'NotSynced', message }, error)
    })
  }

  forget(session: Session, namespace: string, name: string): void {
    this.#rejections.get(session)?.delete(`${namespace}/${name}`)
  }

  #find(session: Session, pod: Pod): Rejection | undefined {
    const rejection = this.#rejections.get(session)?.get(keyOf(pod))
    return rejection?.podUid === pod.metadata.uid ? rejection : undefined
  }
}

async function createBinding(session: Session, pod: Pod, node: string, dryRun: boolean): Promise<void> {
  const { name, namespace, uid } = pod.metadata as { namespace: string; name: string; uid: string }
  const binding: KubeObject = {
    apiVersion: 'v1',
    kind: 'Binding',
    metadata: { name, namespace, uid },
    target: { apiVersion: 'v1', kind: 'Node', name: node },
  }
  // A finished pod keeps its status in a resume or a restore, and loses only its node.
  const actor = exemptIf(isRestored(pod) || isTerminal(pod), SCHEDULER_ACTOR)
  try {
    const query = { namespace, name, subresource: 'binding', actor, dryRun }
    await session.tenant.client.create(resources.pods, binding, query)
  } catch (error) {
    // The pod is bound already or deleted, and the cache was stale. A webhook may give its denial the same reason.
    if (!(isReason(error, 'Conflict') || isReason(error, 'NotFound')) || isRejection(error)) throw error
  }
}
