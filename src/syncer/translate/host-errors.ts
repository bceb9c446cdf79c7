/** Translates the host's error for a write that a tenant waits for into an error of the tenant's API server. */
import type { KubeObject } from '../../machinery/object.ts'
import { errors, StatusError, type Status } from '../../machinery/status.ts'
import type { Tenant } from '../types.ts'
import { translateMessage } from './event.ts'

/** Matches an RBAC denial, which names the manager's user on the host: `… is forbidden: User "x" cannot create …`. */
const RBAC_DENIAL_PATTERN = /is forbidden: User "/

/**
 * Returns the error for the tenant, with the tenant's names and without the manager's identity.
 *
 * @param desired the object that was sent to the host
 * @param object the tenant's object
 */
export function translateHostError(
  error: unknown,
  desired: KubeObject,
  object: KubeObject,
  tenant: Tenant,
): StatusError {
  if (!(error instanceof StatusError))
    return errors.serviceUnavailable('the host cluster is not responding, please try again later')
  const { code, status } = error
  if (code === 401 || (code === 403 && RBAC_DENIAL_PATTERN.test(error.message)))
    return errors.internal(
      `the manager has no permission to write a ${object.kind} on the host cluster: ask the host administrator to check its RBAC permissions`,
    )
  if (code === 429 || code > 500)
    return errors.tooManyRequests(
      'the host cluster is busy, please try again later',
      status.details?.retryAfterSeconds ?? 1,
    )
  // If the host generated the name, only the error contains it.
  const name = desired.metadata.name ?? status.details?.name ?? ''
  const host = { ...desired, metadata: { ...desired.metadata, name } }
  const translate = (text: string): string => (name === '' ? text : translateMessage(text, host, object, tenant))
  const causes = status.details?.causes?.map((cause) => ({
    ...cause,
    ...(cause.message !== undefined && { message: translate(cause.message) }),
  }))
  const details = { ...status.details, ...(causes && { causes }) }
  if (details.name === name) details.name = object.metadata.name!
  const own: Status = { ...status, message: translate(error.message), details }
  return new StatusError(own)
}
