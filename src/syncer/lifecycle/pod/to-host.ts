/** What the sync to the host does for pods beyond their translation. */
import { resources } from '../../../client/resources.ts'
import { isTerminal } from '../../../controllers/pods.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { BlockedError, delayed, THROTTLED, waitsFor, type Blocker } from '../../work/blocker.ts'
import type { Outcome } from '../../work/tracker.ts'
import { ISOLATION_POLICIES } from '../../resources/network-policy.ts'
import { getDaemonOwners } from '../../resources/pod/autoscaling.ts'
import { waitsForPredecessor, wasOnHost } from '../../resources/pod/binding.ts'
import type { PodBindings } from './bindings.ts'
import type { PodDepartures } from './departure.ts'
import { findStaleAddress } from '../../resources/pod/stale-addresses.ts'
import { formatList, translateToHost } from '../../resources/translation.ts'
import type { Session } from '../../tenant/session.ts'
import type { HookContext, ToHostHooks } from '../hooks.ts'
import { ensureOwnAccount, warnAboutIdentity } from './account.ts'
import { releasePendingSlot } from './pending-slots.ts'
import { decideAboutService, findMissingServices } from './service-order.ts'

/** A pod that waits for a Service checks again after as long as it has waited, within these bounds. */
const MIN_POLL_MS = 10
const MAX_POLL_MS = 1000

export function createToHostHooks(
  context: HookContext,
  departures: PodDepartures,
  bindings: PodBindings,
): ToHostHooks<Pod> {
  const { host, namespaces, queues, recordWarning } = context
  return {
    removeOptions: { gracePeriodSeconds: 0 },

    waitsForPredecessor,

    onUnwanted(session, namespace, name) {
      bindings.forget(session, namespace, name)
      if (host.find('Pod', session.tenant, namespace, name) === undefined)
        releasePendingSlot(queues, session, `${namespace}/${name}`)
    },

    // The host pod gets the tenant pod's grace period. The tenant pod is removed once the host pod is gone.
    async onTenantDeleting(session, pod, hostPod) {
      if (hostPod === undefined) return departures.finish(session, pod)
      const grace = pod.metadata.deletionGracePeriodSeconds ?? 0
      const { deletionTimestamp, deletionGracePeriodSeconds } = hostPod.metadata
      if (deletionTimestamp === undefined || (deletionGracePeriodSeconds ?? 0) > grace)
        await host.delete(resources.pods, hostPod, { gracePeriodSeconds: grace })
    },

    async aroundCreate(target, create) {
      const { session, object: pod } = target
      // A pod runs once: if its host pod disappeared while the syncer was not watching, the pod is finished.
      if (wasOnHost(pod)) {
        await departures.finish(session, pod)
        return undefined
      }
      if (isTerminal(pod)) return undefined
      const rechecking = bindings.recheck(session, pod)
      if (rechecking !== undefined) await rechecking
      const key = `${pod.metadata.namespace!}/${pod.metadata.name!}`
      if (!session.pendingPods.enter(key)) return THROTTLED
      let outcome: Outcome
      try {
        outcome = await create(target)
        return outcome
      } finally {
        // A pod that was not created does not wait for the host's scheduler.
        if (outcome !== 'created') releasePendingSlot(queues, session, key)
      }
    },

    beforeTranslate: (session) => session.ensureDns(),

    findCreateBlocker(session, pod) {
      const unavailable =
        session.isolation.networkPolicy === undefined ? undefined : host.whyUnavailable('NetworkPolicy')
      if (unavailable === undefined) return awaitServices(context, session, pod)
      return {
        reason: 'NotSynced',
        message: `pod not created on the host: network isolation is enabled, but the host NetworkPolicy API is unavailable: ${unavailable}`,
      }
    },

    async prepareCreate(session, namespace, desired, pod) {
      desired.metadata.ownerReferences = [
        await namespaces.ensureForPod(session, namespace),
        ...getDaemonOwners(desired, session),
      ]
      if (session.rules.workloadIdentity !== undefined) await ensureOwnAccount(context, session, pod)
      if (session.isolation.networkPolicy !== undefined) await ensureIsolationPolicies(context, session, namespace)
    },

    afterCreate(session, pod) {
      // The pod is on the host already, so a failed read must not fail its sync.
      warnAboutIdentity(context, session, pod).catch(() => undefined)
      // Ephemeral containers can only be added to an existing pod.
      if (pod.spec?.ephemeralContainers !== undefined)
        queues.addEdited(session, 'Pod', pod.metadata.namespace!, pod.metadata.name!)
    },

    // A pod whose status is terminal no longer counts against the quota, so its host pod must not keep running.
    mustRemove: (session, pod, hostPod) =>
      session.isolation.quota !== undefined && isTerminal(pod) && !isTerminal(hostPod),

    beforeUpdate(session, pod, hostPod) {
      const outdated = session.outdatedPods.check(pod, hostPod, session.isolation, session.rules)
      if (outdated !== undefined) void recordWarning(session, pod, 'Outdated', outdated)
      const stale = findStaleAddress(pod, hostPod, session)
      if (stale !== undefined) void recordWarning(session, pod, 'Outdated', stale)
    },

    // Host pods in the legacy format have no owner.
    findMissingOwner: (session, pod, { metadata }) =>
      metadata.ownerReferences?.some((owner) => owner.controller === true) === true
        ? undefined
        : namespaces.ensureForPod(session, pod.metadata.namespace!),
  }
}

/** Returns a blocker while a new pod waits for an older Service. Records a warning when the pod starts without one. */
function awaitServices(context: HookContext, session: Session, pod: Pod): Blocker | undefined {
  const services = findMissingServices(context.host, session, pod)
  if (services.length === 0) return undefined
  const { namespace = '', name = '' } = pod.metadata
  const requeue = (kind: 'Pod' | 'Service', objectName: string, delay: number): void =>
    context.queues.addAfter('down', { what: 'object', session, kind, namespace, name: objectName }, delay)
  const now = context.steady()
  const skipped: string[] = []
  let awaited: string | undefined
  for (const service of services) {
    const serviceName = service.metadata.name!
    const pending = context.getPending(session, 'Service', namespace, serviceName)
    // The pod already waits for another Service, so this one needs no translation.
    if (pending === undefined && awaited !== undefined) continue
    if (pending === undefined && translateToHost(session, 'Service', service).object === undefined) continue
    const decision = decideAboutService(pending, now)
    if (decision === 'retry') requeue('Service', serviceName, 0)
    if (decision === 'skip') skipped.push(serviceName)
    else awaited ??= serviceName
  }
  if (awaited !== undefined) {
    const waited = now - (context.getPending(session, 'Pod', namespace, name)?.since ?? now)
    requeue('Pod', name, Math.min(Math.max(waited, MIN_POLL_MS), MAX_POLL_MS))
    return waitsFor(`Service ${namespace}/${awaited}`)
  }
  if (skipped.length > 0 && pod.spec.enableServiceLinks !== false) {
    const message = `the pod starts without the environment variables of these Services, which are not on the host: ${formatList(skipped)}; see their events, and restart the pod once they are synced`
    void context.recordWarning(session, pod, 'NotCarried', message)
  }
  return undefined
}

/** A pod is never created before the NetworkPolicies that isolate it. */
async function ensureIsolationPolicies(context: HookContext, session: Session, namespace: string): Promise<void> {
  for (const name of Object.keys(ISOLATION_POLICIES)) {
    if (context.host.find('NetworkPolicy', session.tenant, namespace, name) !== undefined) continue
    const outcome = await context.sync(session, 'NetworkPolicy', namespace, name)
    if (typeof outcome === 'object')
      throw new BlockedError(delayed(`the pod waits for its network isolation policy: ${outcome.message}`), undefined)
  }
}
