/**
 * Carries the Status of a rejected write through kube-apiserver, which reports any error of etcd as a 500 with the
 * error's text. The Status is part of that text, in a form that JSON, YAML and protobuf leave unchanged.
 */
import { parseJson } from '../../../machinery/codec/json.ts'
import type { Status } from '../../../machinery/status.ts'
import { GrpcCode, GrpcError } from './grpc.ts'

const MARKER = 'tenantry-status:'
const ENCODED = new RegExp(`\\(${MARKER}([\\w-]+)\\)`, 'g')
/** The text travels in an HTTP/2 header block, which Node limits to 64 KiB. */
const MAX_MESSAGE_CHARACTERS = 3000

export function encodeRejection(status: Status): GrpcError {
  const message = (status.message ?? '').slice(0, MAX_MESSAGE_CHARACTERS)
  const { details, ...rest } = status
  const keepsDetails = JSON.stringify(details ?? {}).length <= MAX_MESSAGE_CHARACTERS
  const encoded = Buffer.from(JSON.stringify({ ...(keepsDetails ? status : rest), message })).toString('base64url')
  return new GrpcError(GrpcCode.failedPrecondition, `${message} (${MARKER}${encoded})`)
}

/**
 * Returns the Status with which the adapter rejected a write. A tenant's webhook can imitate it, and can set any
 * Status anyway.
 *
 * @param body of an error response of kube-apiserver
 */
export function findRejection(body: Buffer): Status | undefined {
  const encoded = [...body.toString('latin1').matchAll(ENCODED)].at(-1)?.[1]
  if (encoded === undefined) return undefined
  try {
    const status = parseJson(Buffer.from(encoded, 'base64url').toString()) as Status
    return status.kind === 'Status' && Number.isInteger(status.code) && status.code >= 400 && status.code < 600
      ? status
      : undefined
  } catch {
    return undefined
  }
}
