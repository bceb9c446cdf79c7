/** Answers the connections that exceed a limit with 429, because a closed socket would not show the client why. */
import type { StatusError } from '../../machinery/status.ts'
import type { Connection, ConnectionContext } from './connection.ts'
import type { Limits } from './limits.ts'
import type { OpenExchange } from './request.ts'

/** Rejected connections that one listener answers at a time. Further ones are closed without a response. */
export const MAX_REJECTED_CONNECTIONS = 16
/** A rejected connection is closed after this time, even if the client has not sent a request. */
export const REJECTED_LIFETIME_MS = 10_000

/** Opens a connection that answers its requests with `error` and then closes. */
export function openRejectedConnection(
  open: (context: ConnectionContext) => Connection,
  { limits, error, isHttp2 }: { readonly limits: Limits; readonly error: StatusError; readonly isHttp2: boolean },
): void {
  const headers = {
    'content-type': 'application/json',
    'retry-after': String(error.status.details?.retryAfterSeconds ?? 1),
    ...(!isHttp2 && { connection: 'close' }),
  }
  const run = (exchange: OpenExchange): void => {
    exchange.respond(error.code, headers, JSON.stringify(error.status))
    if (isHttp2) connection.leave()
  }
  const connection = open({ limits, run, closed: () => undefined })
}
