/** What a failed request becomes. */
import { isReason, StatusError } from '../machinery/status.ts'
import type { Status } from '../machinery/status.ts'
import { parseJson } from '../machinery/codec/json.ts'

/** A connection that was there and broke: a server that went, a load balancer that cuts. */
const BROKEN = new Set(['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'])

/** What stands for a code whose own message tells nothing of the cause. */
const SAID: Readonly<Record<string, string>> = {
  UND_ERR_HEADERS_TIMEOUT: 'it takes connections and says nothing',
  UND_ERR_BODY_TIMEOUT: 'it stopped in the middle of an answer',
}

/** A cluster that does not answer: refused, reset, timed out, wrong certificate. `cause` has the details. */
export class ConnectionError extends Error {
  /** The system's code, such as ECONNREFUSED; '' when there is none. */
  readonly code: string

  constructor(server: string, cause: unknown) {
    const { code, message } = cause as { code?: unknown; message?: unknown }
    const known = typeof code === 'string' ? code : ''
    const why = SAID[known] ?? (typeof message === 'string' && message !== '' ? message : known)
    super(`${server} does not answer: ${why}`, { cause })
    this.name = 'ConnectionError'
    this.code = known
  }

  /** Whether there was a connection, which broke. */
  get broken(): boolean {
    return BROKEN.has(this.code)
  }
}

/** What answered is no Kubernetes API: a login page, another program. */
export class ForeignAnswer extends Error {
  constructor(server: string, text: string) {
    const start = text.trim().replace(/\s+/g, ' ').slice(0, 60)
    super(`${server} is no Kubernetes API: it answered ${start === '' ? 'nothing' : JSON.stringify(start)}`)
    this.name = 'ForeignAnswer'
  }
}

/** Whether a server, or somebody before it, does not answer now: the same may go well later. */
export function isAway(error: unknown): boolean {
  return error instanceof ConnectionError || (error instanceof StatusError && [429, 502, 503, 504].includes(error.code))
}

/** What a call answers; undefined when the object that it is about, or what that stands in, is not there. */
export async function ifThere<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if (isReason(error, 'NotFound')) return undefined
    throw error
  }
}

const REASONS = new Map<number, [reason: string, message: string]>([
  [400, ['BadRequest', 'the server rejected our request for an unknown reason']],
  [401, ['Unauthorized', 'the server has asked for the client to provide credentials']],
  [403, ['Forbidden', 'access to the resource is forbidden']],
  [404, ['NotFound', 'the server could not find the requested resource']],
  [405, ['MethodNotAllowed', 'the server does not allow this method on the requested resource']],
  [406, ['NotAcceptable', 'the server was unable to respond with a content type that the client supports']],
  [409, ['Conflict', 'the server reported a conflict']],
  [410, ['Gone', 'the requested resource is gone']],
  [413, ['RequestEntityTooLarge', 'the request is too large']],
  [415, ['UnsupportedMediaType', 'the server does not support the media type of the request']],
  [422, ['Invalid', 'the server rejected our request due to an error in our request']],
  [429, ['TooManyRequests', 'the server has received too many requests and has asked us to try again later']],
  [503, ['ServiceUnavailable', 'the server is currently unable to handle the request']],
  [504, ['Timeout', 'the server was unable to return a response in the time allotted, but may still be processing it']],
])

function isStatus(value: unknown): value is Status {
  return typeof value === 'object' && value !== null && (value as { kind?: unknown }).kind === 'Status'
}

/** The error in an answer that is no success: the server's own Status, or one made from the code. */
export function failureOf(code: number, body: string, retryAfter: number | undefined): StatusError {
  let parsed: unknown
  try {
    parsed = parseJson(body)
  } catch {
    parsed = undefined
  }
  const [reason, message] = REASONS.get(code) ?? ['InternalError', `the server answered with ${code}`]
  const status: Status = isStatus(parsed)
    ? { ...parsed, code: parsed.code ?? code }
    : {
        kind: 'Status',
        apiVersion: 'v1',
        metadata: {},
        status: 'Failure',
        message: body === '' ? message : `${message}: ${body.slice(0, 1000)}`,
        reason,
        code,
      }
  if (retryAfter !== undefined && status.details?.retryAfterSeconds === undefined) {
    status.details = { ...status.details, retryAfterSeconds: retryAfter }
  }
  return new StatusError(status)
}

/** Seconds that a `Retry-After` names, as a number or as a date. `now`: milliseconds since 1970. */
export function secondsOf(header: string | string[] | undefined, now: number): number | undefined {
  const text = Array.isArray(header) ? header[0] : header
  if (text === undefined) return undefined
  if (/^[0-9]{1,9}$/.test(text)) return Number(text)
  const until = /^[A-Z][a-z]{2}, .* GMT$/.test(text) ? Date.parse(text) : Number.NaN
  return Number.isNaN(until) ? undefined : Math.max(0, Math.ceil((until - now) / 1000))
}
