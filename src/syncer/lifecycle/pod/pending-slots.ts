import type { Queues } from '../../work/queues.ts'
import type { Session } from '../../tenant/session.ts'

/** Frees the slot of a pod (`namespace/name`) that no longer waits for the host's scheduler, and queues the tenant's next pod. */
export function releasePendingSlot(queues: Queues, session: Session, key: string): void {
  const next = session.pendingPods.leave(key)
  if (next === undefined) return
  const slash = next.indexOf('/')
  queues.addObject('down', session, 'Pod', next.slice(0, slash), next.slice(slash + 1))
}
