/** The reasons why a tenant object is not on the host. The syncer's events and `tenantry explain` share these messages. */
import { ConnectionError, NotKubernetesError, isUnavailable } from '../../client/errors.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { StatusError } from '../../machinery/status.ts'
import { NamespaceQuotaError } from '../host/namespace-quota.ts'
import type { EventReason } from './warning-events.ts'
import { BUDGET_EXCEEDED_REASON } from '../../machinery/work-budget.ts'

/** `SyncDelayed` often clears without help, so it is reported after a grace period. The other reasons are reported at once. */
export interface Blocker {
  readonly reason: Extract<EventReason, 'NotSynced' | 'SyncError' | 'SyncDelayed' | typeof BUDGET_EXCEEDED_REASON>
  readonly message: string
  /** Whether the cause is `spec.isolation.quota` or `spec.isolation.limits`. */
  readonly isHeldBack?: true
}

/** A blocker and the tenant object that gets its event. */
export interface Subject extends Blocker {
  readonly object: KubeObject
  /** The `action` of the event. */
  readonly action?: string
}

export const delayed = (message: string): Blocker => ({ reason: 'SyncDelayed', message })

export const holdBack = (message: string): Blocker => ({ ...delayed(message), isHeldBack: true })

export const overBudget = (message: string): Blocker => ({ reason: BUDGET_EXCEEDED_REASON, message })

export const THROTTLED = delayed(
  "the host's scheduler has not yet processed earlier pods of this virtual cluster, and this pod is queued behind them; if this lasts, ask the host administrator to check the scheduler",
)
export const QUEUED = delayed(
  'the object is queued behind other changes, which the host accepts slowly or not at all; if this lasts, ask the host administrator to check the API server and its admission webhooks',
)
export const UNANSWERED = delayed(
  'the host has not answered the request for this object; if this lasts, ask the host administrator to check the API server and its admission webhooks',
)
export const REPLACING = delayed(
  'the host is still deleting an earlier object of this name; if this lasts, ask the host administrator to check its finalizers',
)

/** Status codes that a retry alone does not change. */
const REJECTION_CODES: ReadonlySet<number> = new Set([400, 403, 413, 422])
/** Rejections that occur while a host namespace is being created or deleted. */
const TRANSIENT_REJECTION = /error looking up service account|because it is being terminated/
const MISSING_ACCOUNT = /error looking up service account/

/** A failure that the syncer has already put into words for the tenant. The work is retried. */
export class BlockedError extends Error {
  readonly blocker: Blocker

  constructor(blocker: Blocker, cause: unknown) {
    super(cause instanceof Error ? cause.message : blocker.message, { cause })
    this.name = 'BlockedError'
    this.blocker = blocker
  }
}

/**
 * Describes any error of a sync. Only messages of the host's API server are quoted: other errors may name its addresses.
 *
 * @param rename replaces host names in a message with the tenant's
 * @param ruleAccount the value of the rule `serviceAccount`
 */
export function describeError(error: unknown, rename: (message: string) => string, ruleAccount?: string): Blocker {
  if (error instanceof BlockedError) return error.blocker
  if (error instanceof NamespaceQuotaError) return holdBack(error.message)
  if (error instanceof ConnectionError || error instanceof NotKubernetesError)
    return delayed("the host's API server is unreachable; the syncer keeps retrying")
  if (!(error instanceof StatusError))
    return delayed("the sync failed and is retried; the host administrator finds the error in the manager's log")
  const message = rename(error.message)
  if (ruleAccount !== undefined && MISSING_ACCOUNT.test(message))
    return delayed(
      `the rule serviceAccount names the ServiceAccount ${ruleAccount}, which the pod's host namespace lacks: have the host administrator create it, or correct the rule`,
    )
  if (message.includes('metadata.annotations: Too long'))
    return { reason: 'SyncError', message: `${message}, including those that the syncer adds: shorten the annotations` }
  if (REJECTION_CODES.has(error.code) && !TRANSIENT_REJECTION.test(message)) return { reason: 'SyncError', message }
  const what = isUnavailable(error)
    ? "the host's API server is unavailable or overloaded"
    : 'a request to the host failed'
  return delayed(`${what}; the syncer keeps retrying: ${message}`)
}

export const waitsFor = (what: string): Blocker =>
  delayed(`the object waits for ${what}, which is not on the host yet; its events give the reason`)
