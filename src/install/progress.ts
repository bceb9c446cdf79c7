/** Derives the progress of a rollout from the objects in the cluster. Pure: it performs no I/O. */
import type { KubeObject } from '../machinery/object.ts'
import type { ContainerStatus } from '../machinery/types/kinds.ts'

export interface RolloutState {
  readonly set: KubeObject | undefined
  readonly pod: KubeObject | undefined
  readonly claim: KubeObject | undefined
  /** Events about the StatefulSet, the pod and the claim. */
  readonly events: readonly KubeObject[]
}

export interface Progress {
  readonly done: boolean
  /** What the rollout is waiting for, without a full stop: `the manager is starting`. */
  readonly message: string
}

const IMAGE_PULL_REASONS = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'RegistryUnavailable',
])

export function describeProgress(facts: RolloutState): Progress {
  const { set, pod } = facts
  const waits = (message: string): Progress => ({ done: false, message })
  if (set === undefined || (set['status']?.observedGeneration ?? 0) < set.metadata.generation!)
    return waits('the StatefulSet controller has not observed the StatefulSet yet')
  if (pod === undefined) {
    const rejected = findLastWarning(facts, set)
    return waits(rejected === undefined ? 'the pod is being created' : `the pod cannot be created: ${rejected}`)
  }
  if (pod.metadata.deletionTimestamp !== undefined) return waits('the previous pod is terminating')
  const revision = pod.metadata.labels?.['controller-revision-hash']
  if (revision !== set['status'].updateRevision) return waits('the previous pod is being replaced')
  const status: ContainerStatus | undefined = pod['status']?.containerStatuses?.[0]
  if (pod['spec'].nodeName === undefined) return waits(describeUnscheduled(facts, pod))
  if (status?.ready === true) return { done: true, message: 'the manager is ready' }
  return waits(describeUnready(facts, pod, status))
}

/** @param deployment the Deployment of the DNS pods, or undefined if the installation has none */
export function describeDnsProgress(deployment: KubeObject | undefined): Progress {
  if (deployment === undefined) return { done: true, message: 'the installation has no DNS pods' }
  const { metadata, spec, status } = deployment
  const { observedGeneration = 0, replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = status ?? {}
  const counts = [replicas, updatedReplicas, availableReplicas]
  if (observedGeneration >= metadata.generation! && counts.every((count) => count === spec.replicas))
    return { done: true, message: 'the DNS pods are ready' }
  return {
    done: false,
    message: `the DNS pods are not ready; for details, run "kubectl --namespace ${metadata.namespace!} describe pods -l tenantry.dev/component=dns"`,
  }
}

function describeUnscheduled(facts: RolloutState, pod: KubeObject): string {
  const { claim } = facts
  const condition = (pod['status']?.conditions as KubeObject[] | undefined)?.find(
    (one) => one['type'] === 'PodScheduled',
  )
  const reason = condition?.['message'] as string | undefined
  const pending = claim !== undefined && claim['status']?.phase !== 'Bound'
  const unbound = pending ? (findLastWarning(facts, claim) ?? describeMissingClass(claim)) : undefined
  if (unbound !== undefined) return `the volume ${claim!.metadata.name!} cannot be provisioned: ${unbound}`
  return reason === undefined ? 'the pod has not been scheduled yet' : `the pod cannot be scheduled: ${reason}`
}

/** A cluster without a default storage class reports that only in a Normal event, so there is no warning to quote. */
function describeMissingClass(claim: KubeObject): string | undefined {
  return claim['spec'].storageClassName === undefined
    ? 'it names no storage class, and the cluster has no default; choose one with --set persistence.storageClass=NAME'
    : undefined
}

function describeUnready(facts: RolloutState, pod: KubeObject, status: ContainerStatus | undefined): string {
  const { waiting, running } = status?.state ?? {}
  const image = pod['spec'].containers[0].image as string
  const migration = describeMigration(pod['status']?.initContainerStatuses?.[0])
  if (migration !== undefined) return migration
  if (waiting?.reason !== undefined && IMAGE_PULL_REASONS.has(waiting.reason))
    return `the image ${image} cannot be pulled: ${findLastWarning(facts, pod, 'Failed') ?? waiting.message ?? waiting.reason}`
  const ended = status?.state?.terminated ?? status?.lastState?.terminated
  if (ended !== undefined) {
    const why = ended.message?.trim().split('\n').at(-1) ?? ended.reason ?? ''
    return `the manager exited with code ${ended.exitCode ?? '?'} and is restarting${why === '' ? '' : `: ${why}`}`
  }
  if (running !== undefined) return 'the manager is starting'
  if (waiting?.message !== undefined) return `the container cannot be created: ${waiting.message}`
  const trouble = findLastWarning(facts, pod)
  if (trouble !== undefined) return `the container cannot be created: ${trouble}`
  return `node ${pod['spec'].nodeName as string} is pulling the image and creating the container`
}

/** The only init container is that of `database.migrateTo`. */
function describeMigration(status: ContainerStatus | undefined): string | undefined {
  const ended = status?.state?.terminated ?? status?.lastState?.terminated
  if (ended === undefined || ended.exitCode === 0)
    return status?.state?.running === undefined ? undefined : 'the init container migrate-store is moving the data'
  return `the migration failed and is restarting: ${ended.message?.trim().split('\n').at(-1) ?? ended.reason ?? ''}`
}

/** Returns the message of the latest Warning event about an object. */
function findLastWarning({ events }: RolloutState, about: KubeObject, reason?: string): string | undefined {
  const time = (event: KubeObject): string =>
    event['series']?.lastObservedTime ??
    event['lastTimestamp'] ??
    event['eventTime'] ??
    event.metadata.creationTimestamp ??
    ''
  return events
    .filter(
      (event) =>
        event['type'] === 'Warning' &&
        event['involvedObject']?.uid === about.metadata.uid &&
        (reason === undefined || event['reason'] === reason),
    )
    .sort((a, b) => (time(a) < time(b) ? -1 : 1))
    .at(-1)?.['message'] as string | undefined
}
