/**
 * The bound on a response that is computed in memory. Lists, watches and OpenAPI documents are streamed, so the bound
 * applies to each of their items. Stored bytes that are sent as they are need no bound.
 */
import { exceedsSize, type Weights } from '../machinery/codec/decoded-size.ts'
import { errors, StatusError } from '../machinery/status.ts'
import type { OutputFormat } from './large/contract.ts'

/** Twice the decoded size of the largest object, which leaves room for indentation and for table cells. */
export const MAX_RESPONSE_BYTES = 16 << 20

/** 413 for a response past the bound. */
export class ResponseSizeError extends StatusError {
  constructor(
    remedy = 'read the object as JSON without a table or indentation, for example with "kubectl get -o json"',
  ) {
    const message = `the computed response exceeds the limit of ${MAX_RESPONSE_BYTES >> 20} MiB; ${remedy}`
    super(errors.requestEntityTooLarge(message).status)
  }
}

const COMPACT: Weights = { scalar: 4, container: 3, indent: 0 }
const INDENTED: Weights = { ...COMPACT, indent: 2 }

/** Returns the value if its encoding fits. Call it before encoding the value. @throws ResponseSizeError */
export function limitResponse<T>(value: T, format: OutputFormat, remedy?: string): T {
  const weights = format === 'yaml' || format === 'pretty' ? INDENTED : COMPACT
  if (exceedsSize(value, MAX_RESPONSE_BYTES, weights)) throw new ResponseSizeError(remedy)
  return value
}
