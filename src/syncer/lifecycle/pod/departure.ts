/**
 * Finishes a tenant pod whose host pod is gone.
 *
 * A kubelet reports a terminal phase before a pod is removed, and Jobs, finalizers and namespace deletion wait for that phase.
 * The host may remove a pod without one (a forced deletion, a lost node), or faster than the syncer copies it. So the syncer
 * writes the terminal phase itself: from the host pod's last state where that is known, and `Failed` otherwise.
 */
import { toControllerActor, toNodeActor } from '../../../client/actors.ts'
import type { Actor } from '../../../client/contract.ts'
import { ignoreReasons } from '../../../client/errors.ts'
import { resources } from '../../../client/resources.ts'
import type {
  ContainerStateTerminated,
  ContainerStatus,
  Pod,
  PodCondition,
  PodStatus,
} from '../../../machinery/types/generated/kinds.ts'
import { isTerminal } from '../../../controllers/pods.ts'
import { timestamp } from '../../../machinery/codec/times.ts'
import type { Host } from '../../host/host.ts'
import { identityOf } from '../../identity.ts'
import { buildPodStatusPatch, toTenantPodStatus } from '../../resources/pod/status.ts'
import type { Tenant } from '../../types.ts'
import { confirmGone } from './hidden.ts'

/** The exit code that the kubelet reports for a container that it cannot find any more. */
const UNKNOWN_EXIT_CODE = 137

/** The part of a tenant's session that this file needs. */
interface PodSource {
  readonly tenant: Tenant
  get(kind: 'Pod', namespace: string, name: string): Pod | undefined
}

export class PodDepartures {
  readonly #host: Host
  readonly #now: () => number
  /** The last state of deleted host pods, by `namespace/name` in the tenant, until the status sync has handled the deletion. */
  readonly #lastStates = new WeakMap<PodSource, Map<string, Pod>>()

  constructor(host: Host, now: () => number) {
    this.#host = host
    this.#now = now
  }

  /** Keeps the last state of a deleted host pod, which the host cache no longer has. */
  remember(session: PodSource, hostPod: Pod): void {
    const { namespace, name, uid } = identityOf(hostPod)!
    const pod = session.get('Pod', namespace, name)
    if (pod?.metadata.uid !== uid || isTerminal(pod)) return
    const states = this.#lastStates.get(session) ?? new Map<string, Pod>()
    this.#lastStates.set(session, states.set(`${namespace}/${name}`, hostPod))
  }

  forget(session: PodSource, namespace: string, name: string): void {
    this.#lastStates.get(session)?.delete(`${namespace}/${name}`)
  }

  /** Gives the tenant pod a terminal phase and deletes it. Its finalizers may keep it. */
  async finish(session: PodSource, pod: Pod): Promise<void> {
    const { namespace, name, uid } = pod.metadata as { namespace: string; name: string; uid: string }
    // Read first, because the sync in the other direction can finish the pod and forget its state meanwhile.
    const last = this.#lastStates.get(session)?.get(`${namespace}/${name}`)
    await confirmGone(this.#host, session.tenant, pod)
    if (!isTerminal(pod)) {
      const known = last !== undefined && identityOf(last)!.uid === uid ? toTenantPodStatus(pod, last) : pod.status
      await this.#writeStatus(session, pod, buildTerminalStatus(pod, known, this.#timestamp()))
    }
    await session.tenant.client
      .delete(resources.pods, name, { namespace, gracePeriodSeconds: 0, preconditions: { uid }, actor: getActor(pod) })
      .catch(ignoreReasons('NotFound', 'Conflict'))
  }

  /** Starts the deletion of a tenant pod whose host pod is being deleted by the host. */
  async evict(session: PodSource, pod: Pod, hostPod: Pod): Promise<void> {
    const { namespace, name, uid } = pod.metadata as { namespace: string; name: string; uid: string }
    if (!isTerminal(pod)) {
      const status = pod.status ?? {}
      const reported = hostPod.status?.conditions?.find(({ type }) => type === 'DisruptionTarget')
      await this.#writeStatus(session, pod, addDisruption(status, this.#timestamp(), reported))
    }
    const gracePeriodSeconds = hostPod.metadata.deletionGracePeriodSeconds ?? 0
    await session.tenant.client
      .delete(resources.pods, name, { namespace, gracePeriodSeconds, preconditions: { uid } })
      .catch(ignoreReasons('NotFound', 'Conflict'))
  }

  async #writeStatus({ tenant }: PodSource, pod: Pod, status: PodStatus): Promise<void> {
    const { namespace, name, uid } = pod.metadata as { namespace: string; name: string; uid: string }
    const body = { metadata: { uid }, status: buildPodStatusPatch(pod.status ?? {}, status) }
    const where = { namespace, subresource: 'status', actor: getActor(pod) }
    await tenant.client
      .patch(resources.pods, name, { type: 'strategic', body }, where)
      .catch(ignoreReasons('NotFound', 'Conflict'))
  }

  #timestamp(): string {
    return timestamp(this.#now())
  }
}

const getActor = ({ spec }: Pod): Actor =>
  spec.nodeName === undefined ? toControllerActor('pod-garbage-collector') : toNodeActor(spec.nodeName)

function buildTerminalStatus(pod: Pod, known: PodStatus = {}, now: string): PodStatus {
  // Without a deletion by the tenant, the host took the pod away. Pod failure policies can ignore that.
  const isDisrupted = pod.metadata.deletionTimestamp === undefined && known.phase !== 'Succeeded'
  if (known.phase === 'Succeeded' || known.phase === 'Failed') return known
  const status = isDisrupted ? addDisruption(known, now) : known
  const markNotReady = (condition: PodCondition): PodCondition =>
    condition.status === 'True' && (condition.type === 'Ready' || condition.type === 'ContainersReady')
      ? { ...condition, status: 'False', reason: 'PodFailed', lastTransitionTime: now }
      : condition
  const { conditions, containerStatuses, initContainerStatuses } = status
  return {
    ...status,
    phase: 'Failed',
    ...(conditions && { conditions: conditions.map(markNotReady) }),
    ...(containerStatuses && { containerStatuses: containerStatuses.map(markTerminated) }),
    ...(initContainerStatuses && { initContainerStatuses: initContainerStatuses.map(markTerminated) }),
  }
}

function markTerminated(container: ContainerStatus): ContainerStatus {
  if (container.state?.terminated !== undefined) return container
  const terminated = {
    exitCode: UNKNOWN_EXIT_CODE,
    reason: 'ContainerStatusUnknown',
    message: 'The container could not be located when the pod was terminated',
  } as ContainerStateTerminated
  return { ...container, ready: false, started: false, state: { terminated } }
}

/** @param reported the host's own condition, which names the cause */
function addDisruption(status: PodStatus, now: string, reported?: PodCondition): PodStatus {
  const conditions = status.conditions ?? []
  if (conditions.some((one) => one.type === 'DisruptionTarget' && one.status === 'True')) return status
  const { reason = 'DeletionByHost', message = 'The host cluster deleted the pod' } =
    reported?.status === 'True' ? reported : {}
  const disruption = {
    type: 'DisruptionTarget',
    status: 'True',
    reason,
    message,
    lastTransitionTime: now,
  } as PodCondition
  return { ...status, conditions: [...conditions.filter(({ type }) => type !== 'DisruptionTarget'), disruption] }
}
