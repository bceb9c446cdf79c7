/**
 * Serves /startupz, /livez and /readyz for the kubelet. Tenant pods can reach the port too. Responses therefore contain
 * only check names and problems, results are cached, and old connections are closed before they can block the kubelet.
 */
import { createServer, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { CliError } from '../operations/errors.ts'

export interface Check {
  readonly name: string
  /** Returns a short description of the problem, or undefined if healthy. Calls never overlap. */
  problem(): string | undefined | Promise<string | undefined>
}

export type Probes = Readonly<Record<'/startupz' | '/livez' | '/readyz', readonly Check[]>>

/** At this limit, a new connection closes the oldest one. */
const MAX_CONNECTIONS = 64
/** The timeout of a check, and how long its result is cached. */
const CHECK_TIMEOUT_MS = 3000
const RESULT_TTL_MS = 1000

export async function serveProbes(
  port: number,
  address: string,
  probes: Probes,
  steady: () => number,
): Promise<Server> {
  const results = new ResultCache(steady)
  const server = createServer((request, response) => {
    const path = (request.url ?? '').split('?')[0]!
    const checks = Object.hasOwn(probes, path) ? probes[path as keyof Probes] : undefined
    if (checks === undefined || request.method !== 'GET')
      return end(response, 404, `${Object.keys(probes).join(' ')}\n`)
    void Promise.all(checks.map((check) => results.get(check))).then((problems) => {
      const lines = checks.map(({ name }, i) =>
        problems[i] === undefined ? `ok ${name}` : `no ${name}: ${problems[i]}`,
      )
      end(response, problems.every((one) => one === undefined) ? 200 : 503, `${lines.join('\n')}\n`)
    })
  })
  server.headersTimeout = CHECK_TIMEOUT_MS
  server.requestTimeout = CHECK_TIMEOUT_MS
  const open = new Set<Socket>()
  server.on('connection', (socket) => {
    open.add(socket)
    socket.once('close', () => open.delete(socket))
    if (open.size > MAX_CONNECTIONS) for (const oldest of open) return void oldest.destroy()
  })
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) => reject(new CliError(`cannot serve probes on port ${port}: ${error.message}`)))
    server.listen(port, address, resolve)
  })
  return server
}

function end(response: ServerResponse, code: number, text: string): void {
  response.writeHead(code, { 'content-type': 'text/plain; charset=utf-8', connection: 'close' })
  response.end(text)
}

/** Caches the results of checks and shares them between requests. */
export class ResultCache {
  readonly #steady: () => number
  readonly #known = new Map<Check, { readonly at: number; readonly result: Promise<string | undefined> }>()
  readonly #running = new Set<Check>()

  constructor(steady: () => number) {
    this.#steady = steady
  }

  get(check: Check): Promise<string | undefined> {
    const known = this.#known.get(check)
    if (known !== undefined && (this.#running.has(check) || this.#steady() - known.at < RESULT_TTL_MS))
      return known.result
    this.#running.add(check)
    const running = Promise.resolve()
      .then(() => check.problem())
      .catch((error: unknown) => (error instanceof Error ? error.message : String(error)))
      .finally(() => this.#running.delete(check))
    const result = Promise.race([running, reportTimeout()])
    this.#known.set(check, { at: this.#steady(), result })
    return result
  }
}

function reportTimeout(): Promise<string> {
  return new Promise((resolve) =>
    setTimeout(() => resolve(`timed out after ${CHECK_TIMEOUT_MS / 1000} s`), CHECK_TIMEOUT_MS).unref(),
  )
}
