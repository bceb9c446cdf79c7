/** Forwards a pod's streams and logs to an upstream server that serves the pod under another path. */
import type { IncomingMessage } from 'node:http'
import type { PodLog } from '../../apiserver/connect/logs.ts'
import { withConnection } from '../../apiserver/connect/proxy.ts'
import { filterResponseHeaders, forwardedHeaders, splice } from '../../apiserver/http/forward.ts'
import type { Reply } from '../../apiserver/http/reply.ts'
import { toStatusError } from '../../client/errors.ts'
import type { Streams } from '../../client/streams/streams.ts'
import { errors } from '../../machinery/status.ts'

export interface Upstream {
  /** Streams to the upstream server, with this process's identity. */
  readonly streams: Pick<Streams, 'open'>
  /** The absolute upstream path, with its query. */
  readonly path: string
  /** Returns the body of an upstream error, rewritten for this server's client. */
  readErrorBody(response: IncomingMessage): Promise<string>
}

/** Forwards a protocol upgrade request and relays the upstream response. @throws StatusError */
export function forwardStream(upstream: Upstream, reply: Reply): Promise<void> {
  const { exchange } = reply
  return withConnection(exchange, async (signal) => {
    const headers = forwardedHeaders(exchange)
    Object.assign(headers, { connection: 'Upgrade', upgrade: exchange.headers['upgrade'] })
    delete headers['content-length']
    const { method } = exchange
    const opened = await upstream.streams.open({ method, path: upstream.path, headers, signal }).catch(throwDialError)
    if (opened.socket !== undefined) return splice(opened.response, opened.socket, opened.head, reply)
    const { response } = opened
    const { statusCode = 502 } = response
    if (statusCode < 400) throw errors.unknown(`invalid upgrade response: status code ${statusCode}`)
    if (isOwnAuthFailure(statusCode))
      throw errors.internal(`the host rejected the manager's request for the connection with status ${statusCode}`)
    const type = filterResponseHeaders(response)['content-type'] ?? 'text/plain; charset=utf-8'
    reply.raw(statusCode, type, await upstream.readErrorBody(response))
  })
}

/** Streams a log until `signal` is aborted. @throws StatusError */
export async function forwardLog(upstream: Upstream, signal: AbortSignal): Promise<PodLog> {
  const headers = { accept: 'application/json, */*' }
  const { response, socket } = await upstream.streams
    .open({ method: 'GET', path: upstream.path, headers, signal })
    .catch(throwDialError)
  const { statusCode = 502 } = response
  if (socket === undefined && statusCode >= 200 && statusCode <= 206) return response
  socket?.destroy()
  if (statusCode < 400 || isOwnAuthFailure(statusCode))
    throw errors.internal(`the host responded to the manager's request for the log with status ${statusCode}`)
  const retry = Number(response.headers['retry-after'])
  throw toStatusError(statusCode, await upstream.readErrorBody(response), retry > 0 ? retry : undefined)
}

/** Such a rejection concerns this process, not its client, and its body may reveal this process's identity. */
const isOwnAuthFailure = (code: number): boolean => code === 401 || code === 403

function throwDialError(error: unknown): never {
  throw errors.unknown(`error dialing backend: ${error instanceof Error ? error.message : String(error)}`)
}
