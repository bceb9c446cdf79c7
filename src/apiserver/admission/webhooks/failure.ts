/** Webhook failures and denials, and the errors that the client receives for them. */
import type { Status } from '../../../machinery/status.ts'
import { errors, StatusError } from '../../../machinery/status.ts'

/** The webhook could not be called, or its response is invalid. The failure policy decides what happens. */
export class WebhookCallError extends Error {
  /** The status code of the response, or a substitute if there is no valid response. */
  readonly code: number

  constructor(webhook: string, why: string, code = 503) {
    super(`failed calling webhook ${JSON.stringify(webhook)}: ${why}`)
    this.name = 'CallFailure'
    this.code = code
  }
}

/** The client's error for a webhook that failed with failurePolicy Fail. */
export function failedClosed({ message }: WebhookCallError): StatusError {
  return errors.internal(message)
}

/** The error for a dry run of a webhook with side effects, regardless of the failure policy. */
export function dryRunUnsupported(webhook: string): StatusError {
  return errors.badRequest(`admission webhook ${JSON.stringify(webhook)} does not support dry run`)
}

/** A denial with the code, reason and details that the webhook returned. */
export function denial(webhook: string, given: Partial<Status> | undefined): StatusError {
  const { message = '', reason = '', code = 0, status = '' } = given ?? {}
  const by = `admission webhook ${JSON.stringify(webhook)} denied the request`
  const why = message === '' ? reason : message
  return new StatusError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: given?.metadata ?? {},
    // A denial is never reported as a success, whatever the webhook returned.
    status: status === '' || status === 'Success' ? 'Failure' : (status as 'Failure'),
    message: why === '' ? `${by} without explanation` : `${by}: ${why}`,
    ...(reason === '' ? {} : { reason }),
    ...(given?.details === undefined ? {} : { details: given.details }),
    code: code < 400 ? 400 : code,
  })
}
