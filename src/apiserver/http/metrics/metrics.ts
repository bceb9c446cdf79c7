/** `/metrics` and `/metrics/slis`. As upstream, both accept every method, and DELETE resets the counters. */
import type { HandlerOptions } from '../contract.ts'
import { healthMetrics } from '../health.ts'
import type { Reply } from '../reply.ts'

/** Process start time in whole seconds since the epoch. */
const STARTED = Math.floor(Date.now() / 1000 - process.uptime())

/** Serves a metrics endpoint. Returns false for any other path. */
export async function serveMetrics(
  { metrics, checks = [] }: HandlerOptions,
  path: string,
  reply: Reply,
): Promise<boolean> {
  const { method, headers } = reply.exchange
  if (path === '/metrics' && metrics !== undefined) {
    if (method === 'DELETE') {
      metrics.reset()
      reply.raw(200, 'text/plain; charset=utf-8', 'metrics reset\n')
    } else await show(reply, headers['accept'], metrics.render())
    return true
  }
  if (path !== '/metrics/slis') return false
  await show(reply, headers['accept'], [healthMetrics(checks)].values())
  return true
}

function show(reply: Reply, accept: string | undefined, texts: IteratorObject<string>): Promise<void> {
  const headers = { 'content-type': contentType(accept), 'process-start-time-unix': String(STARTED) }
  const pieces = texts.map((text) => Buffer.from(text))
  return reply.pieces(200, pieces, 'json', headers)
}

/** The Prometheus name escaping schemes. No metric name of this server needs escaping. */
const ESCAPINGS: ReadonlySet<string> = new Set(['allow-utf-8', 'underscores', 'dots', 'values'])

/**
 * Always selects the text format, because upstream does not negotiate OpenMetrics. Like upstream's library, the content
 * type names the escaping scheme of the first acceptable format.
 */
export function contentType(accept = ''): string {
  let escaping = 'underscores'
  for (const part of accept.split(',', 16)) {
    const [type = '', ...parameters] = part.split(';').map((word) => word.trim().toLowerCase())
    if (type !== 'text/plain') continue
    const requested = parameters.find((word) => word.startsWith('escaping='))?.slice('escaping='.length)
    if (requested !== undefined && ESCAPINGS.has(requested)) escaping = requested
    break
  }
  return `text/plain; version=0.0.4; charset=utf-8; escaping=${escaping}`
}
