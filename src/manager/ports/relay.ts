/** Sends a request that has woken a cluster to its API server, and returns the response to the client. */
import { once } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import type { Exchange } from '../../apiserver/exchange.ts'
import { encodeCaller, RELAYED_HEADER } from '../../cluster/authentication/relayed.ts'
import type { ClusterIdentity } from '../../cluster/pki/identity.ts'
import { errors } from '../../machinery/status.ts'
import type { RouteTarget } from './router.ts'

const HOP_HEADERS = ['connection', 'keep-alive', 'transfer-encoding', 'te', 'expect']

function omitHeaders(headers: IncomingHttpHeaders, names: readonly string[]): Record<string, string> {
  const kept = Object.entries(headers).filter(([name]) => !names.includes(name))
  return Object.fromEntries(kept.map(([name, value]) => [name, String(value)]))
}

/** @throws StatusError if no part of a response has been sent */
export async function relay(
  exchange: Exchange,
  endpoint: RouteTarget['endpoint'],
  { ca }: Pick<ClusterIdentity, 'ca'>,
  now: number,
): Promise<void> {
  const { method, path, query, signal } = exchange
  const outgoing = process.getBuiltinModule('node:https').request({
    ...endpoint,
    method,
    path: query === '' ? path : `${path}?${query}`,
    headers: { ...omitHeaders(exchange.headers, HOP_HEADERS), [RELAYED_HEADER]: encodeCaller(exchange, ca.key, now) },
    ca: ca.certificate,
    // Every serving certificate has this name.
    servername: 'localhost',
    agent: false,
    signal,
  })
  outgoing.on('error', () => undefined)
  const body = exchange.incoming?.()
  // Node frames the body of a DELETE only on request.
  if (body !== undefined && !outgoing.hasHeader('content-length')) outgoing.setHeader('transfer-encoding', 'chunked')
  if (body === undefined) outgoing.end()
  else body.on('error', (error) => outgoing.destroy(error)).pipe(outgoing)
  const [response] = (await once(outgoing, 'response').catch((error: unknown) => {
    // The request may have taken effect, so the status has no Retry-After.
    throw errors.serviceUnavailable(
      `the virtual cluster is awake, but its API server has not responded: ${String(error)}`,
    )
  })) as [IncomingMessage]
  const stream = exchange.stream(
    response.statusCode!,
    omitHeaders(response.headers, [...HOP_HEADERS, 'content-length']),
  )
  try {
    for await (const chunk of response) {
      stream.write(chunk as Buffer)
      await stream.drained()
    }
    stream.end()
  } catch {
    stream.abort()
  }
}
