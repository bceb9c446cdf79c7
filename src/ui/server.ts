/**
 * Serves the dashboard on this machine: three files, and one event stream per tab. Access requires the secret in the
 * printed link, which is exchanged for a cookie so that it does not stay in the address bar.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Deltas } from './delta.ts'
import type { LiveState } from './live.ts'

export interface PageFile {
  readonly type: string
  readonly body: string | Buffer
}

export interface DashboardOptions {
  readonly live: LiveState
  /** The files by URL path, such as `/` and `/page.js`. */
  readonly files: ReadonlyMap<string, PageFile>
  /** The secret in the link. */
  readonly secret: string
  /** 0 selects a free port. @default 0 */
  readonly port?: number
}

/** The minimum interval between two messages of a stream. */
const MIN_MESSAGE_INTERVAL_MS = 300
/** The interval of keep-alive comments, which prevent proxies from closing an idle stream. */
const KEEP_ALIVE_MS = 20_000
const COOKIE = 'tenantry-ui'
/** Limits the streams that forgotten tabs can hold open. */
const MAX_STREAMS = 64

const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store',
}

export class DashboardServer implements AsyncDisposable {
  readonly #options: DashboardOptions
  readonly #server: Server
  #streams = 0

  private constructor(options: DashboardOptions, server: Server) {
    this.#options = options
    this.#server = server
  }

  static async start(options: DashboardOptions): Promise<DashboardServer> {
    const { createServer } = await import('node:http')
    const server = createServer()
    const ui = new DashboardServer(options, server)
    server.on('request', (request, response) => ui.#handleRequest(request, response))
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen({ host: '127.0.0.1', port: options.port ?? 0 }, resolve)
    })
    return ui
  }

  /** The URL that opens the dashboard. */
  get link(): string {
    return `http://127.0.0.1:${this.#port}/?key=${this.#options.secret}`
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve))
    this.#server.closeAllConnections()
    await closed
  }

  #handleRequest(request: IncomingMessage, response: ServerResponse): void {
    const reject = (code: number, text: string): void => {
      response.writeHead(code, { ...HEADERS, 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`)
    }
    // Checking the Host header prevents DNS rebinding.
    const port = this.#port
    if (![`127.0.0.1:${port}`, `localhost:${port}`].includes(request.headers.host ?? ''))
      return reject(421, 'unknown host')
    if (request.method !== 'GET' && request.method !== 'HEAD') return reject(405, 'the dashboard is read-only')
    const url = new URL(request.url ?? '/', 'http://127.0.0.1')
    const key = url.searchParams.get('key')
    if (key !== null && this.#isValidKey(key)) {
      const cookie = `${COOKIE}-${port}=${key}; HttpOnly; SameSite=Strict; Path=/`
      response.writeHead(303, { ...HEADERS, 'set-cookie': cookie, location: '/' }).end()
      return
    }
    if (!this.#isValidKey(readCookie(request, `${COOKIE}-${port}`)))
      return reject(403, 'open the link that "tenantry ui" printed')
    if (url.pathname === '/changes') return this.#stream(url.searchParams.get('cluster') ?? undefined, response)
    const file = this.#options.files.get(url.pathname)
    if (file === undefined) return reject(404, 'not found')
    response.writeHead(200, { ...HEADERS, 'content-type': file.type }).end(request.method === 'HEAD' ? '' : file.body)
  }

  #isValidKey(key: string): boolean {
    const hash = (text: string): Buffer => createHash('sha256').update(text).digest()
    return timingSafeEqual(hash(key), hash(this.#options.secret))
  }

  /** Server-sent events: all rows first, then those that change. */
  #stream(cluster: string | undefined, response: ServerResponse): void {
    if (this.#streams >= MAX_STREAMS) {
      response.writeHead(503, HEADERS).end()
      return
    }
    this.#streams++
    const { live } = this.#options
    const deltas = new Deltas()
    let timer: NodeJS.Timeout | undefined
    let waits = false
    response.writeHead(200, { ...HEADERS, 'content-type': 'text/event-stream' })
    const send = (): void => {
      timer = undefined
      // A slow client skips intermediate states and gets the latest one after the drain.
      if (response.writableNeedDrain) {
        waits = true
        return
      }
      const delta = deltas.next({ ...live.overview(), ...(cluster !== undefined && { pods: live.pods(cluster) }) })
      if (delta !== undefined) response.write(`data: ${JSON.stringify(delta)}\n\n`)
    }
    response.on('drain', () => {
      if (waits) send()
      waits = false
    })
    const stop = live.onChange(() => (timer ??= setTimeout(send, MIN_MESSAGE_INTERVAL_MS)))
    const alive = setInterval(() => response.write(':\n\n'), KEEP_ALIVE_MS)
    response.on('close', () => {
      this.#streams--
      stop()
      clearTimeout(timer)
      clearInterval(alive)
    })
    send()
  }
}

function readCookie({ headers }: IncomingMessage, name: string): string {
  const found = (headers.cookie ?? '').split(/;\s*/).find((one) => one.startsWith(`${name}=`))
  return found?.slice(name.length + 1) ?? ''
}
