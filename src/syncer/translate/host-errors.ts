/** What the host says against a write that a tenant waits for, as the tenant's API server says it. */
import type { KubeObject } from '../../machinery/object.ts'
import { errors, StatusError, type Status } from '../../machinery/status.ts'
import type { Tenant } from '../types.ts'
import { tenantText } from '../resources/event.ts'

/** A refusal of this process by the host's authorizer, which names it: `… is forbidden: User "x" cannot create …`. */
const OURS = /is forbidden: User "/

/**
 * @param desired what was written there
 * @param object the tenant's object
 */
export function hostRefusal(error: unknown, desired: KubeObject, object: KubeObject, tenant: Tenant): StatusError {
  if (!(error instanceof StatusError))
    return errors.serviceUnavailable('the host cluster does not answer, please try again later')
  const { code, status } = error
  if (code === 401 || (code === 403 && OURS.test(error.message)))
    return errors.internal(`the host cluster does not let its manager write a ${object.kind}`)
  if (code === 429 || code > 500)
    return errors.tooManyRequests(
      'the host cluster is busy, please try again later',
      status.details?.retryAfterSeconds ?? 1,
    )
  // Where the host chose the name, only the refusal has it.
  const name = desired.metadata.name ?? status.details?.name ?? ''
  const host = { ...desired, metadata: { ...desired.metadata, name } }
  const told = (text: string): string => (name === '' ? text : tenantText(text, host, object, tenant))
  const causes = status.details?.causes?.map((cause) => ({
    ...cause,
    ...(cause.message !== undefined && { message: told(cause.message) }),
  }))
  const details = { ...status.details, ...(causes && { causes }) }
  if (details.name === name) details.name = object.metadata.name!
  const own: Status = { ...status, message: told(error.message), details }
  return new StatusError(own)
}
