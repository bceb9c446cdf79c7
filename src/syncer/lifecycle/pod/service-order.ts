/**
 * A kubelet gives a pod environment variables for the Services that exist when it starts. A new pod therefore waits until the
 * older Services of its namespace are on the host, unless one of them cannot get there.
 */
import type { Pod, Service } from '../../../machinery/types/generated/kinds.ts'
import type { Host } from '../../host/host.ts'
import type { Session } from '../../tenant/session.ts'
import type { Pending } from '../../work/tracker.ts'

/** Pods stop waiting for a Service that has been delayed for this long. */
const SERVICE_PATIENCE_MS = 30_000
/** Only a failure as recent as this counts: the cause of an older one may be gone. */
const RECENT_FAILURE_MS = 5000

/** Returns the Services of the pod's namespace that are at least as old as the pod and have no copy on the host. */
export function findMissingServices(host: Host, session: Session, pod: Pod): Service[] {
  const { namespace = '', creationTimestamp = '' } = pod.metadata
  return session.informers.Service.list(namespace).filter((service) => {
    const { name, deletionTimestamp, creationTimestamp: created = '' } = service.metadata
    // Timestamps have whole seconds, so a tie may be either way.
    if (created > creationTimestamp || deletionTimestamp !== undefined) return false
    if (service.spec.type === 'ExternalName' || !session.shouldSync('Service', service)) return false
    return host.find('Service', session.tenant, namespace, name!) === undefined
  })
}

/**
 * Decides what a pod does about a missing Service. `retry`: the pod waits, and the Service is tried again at once.
 *
 * @param now steady milliseconds
 */
export function decideAboutService(service: Pending | undefined, now: number): 'wait' | 'retry' | 'skip' {
  // The Service has been created, and the host cache is about to show it.
  if (service === undefined) return 'wait'
  const { blocker, blockedAt, startedAt, since } = service
  if (startedAt !== undefined && now - startedAt > SERVICE_PATIENCE_MS) return 'skip'
  if (blocker === undefined || (blocker.reason === 'SyncDelayed' && now - since < SERVICE_PATIENCE_MS)) return 'wait'
  return now - blockedAt <= RECENT_FAILURE_MS ? 'skip' : 'retry'
}
