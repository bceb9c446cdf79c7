/** A TLS-terminating load balancer that forwards requests to an API server and can inject faults. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { Agent, request as sendRequest } from 'node:https'
import type { AddressInfo } from 'node:net'
import { formatKubeconfig, parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { eventually } from './eventually.ts'

/** A response that replaces the server's. With `after`, the server received the request and its response is lost. */
export interface InjectedFault {
  readonly code: number
  readonly after?: boolean
  readonly headers?: Readonly<Record<string, string>>
  /** @default the page of a proxy */
  readonly body?: string
}

export class Gateway implements AsyncDisposable {
  readonly #to: URL
  readonly #agent: Agent
  readonly #server: Server
  readonly requests: string[] = []
  /** Paths and queries of the watches that are open now. */
  readonly watches = new Set<{ readonly url: string; readonly events: IncomingMessage; end(): void }>()
  /** Called for each request: `POST /api/v1/namespaces`. */
  fault: (request: string) => InjectedFault | undefined = () => undefined
  /** Called for each request, which continues when the promise resolves. This simulates slow admission. */
  hold: (request: string) => Promise<void> | undefined = () => undefined
  /** The event delay in milliseconds for watches that start from now on. */
  late = 0
  /** Drops a watch as soon as it has delivered an event. */
  cuts = false

  /** @param kubeconfig of the server, with a client certificate */
  constructor(kubeconfig: string) {
    const { server, ca, clientCertificate: cert, clientKey: key } = parseKubeconfig(kubeconfig)
    this.#to = new URL(server)
    this.#agent = new Agent({ ca, cert, key, keepAlive: true })
    this.#server = createServer((request, response) => void this.#pass(request, response))
  }

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
  }

  /** Clients of this kubeconfig are authenticated as the gateway's own user. */
  get kubeconfig(): string {
    const { port } = this.#server.address() as AddressInfo
    return formatKubeconfig('gateway', { server: `http://127.0.0.1:${port}` })
  }

  async #pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const name = `${request.method} ${request.url!.split('?')[0]!}`
    this.requests.push(name)
    const mishap = this.fault(name)
    const fail = ({ code, headers = {}, body = '<html><h1>Bad Gateway</h1></html>' }: InjectedFault): void => {
      response.writeHead(code, { 'content-type': 'text/html', ...headers }).end(body)
    }
    if (mishap !== undefined && mishap.after !== true) return fail(mishap)
    await this.hold(name)
    const { method, headers, url } = request
    const onward = sendRequest(new URL(url!, this.#to), {
      method,
      headers: { ...headers, host: this.#to.host },
      agent: this.#agent,
    })
    onward.on('error', () => response.destroy())
    request.pipe(onward)
    const [result] = (await once(onward, 'response').catch(() => [undefined])) as [IncomingMessage | undefined]
    if (result === undefined) return
    result.on('error', () => response.destroy())
    if (mishap !== undefined) {
      result.resume()
      return fail(mishap)
    }
    response.writeHead(result.statusCode!, result.headers)
    const watch = { url: url!, events: result, end: () => void response.destroy() }
    const watches = /[?&]watch=/.test(url!)
    if (watches) this.watches.add(watch)
    // The delay is the same for all events of a watch, so they stay in order.
    const { late } = this
    if (watches && late > 0) {
      result.on('data', (piece: Buffer) => setTimeout(() => response.write(piece), late))
      result.on('end', () => setTimeout(() => response.end(), late))
    } else result.pipe(response)
    response.on('close', () => {
      this.watches.delete(watch)
      result.destroy()
    })
    if (this.cuts && url!.includes('watch='))
      result.on('data', (piece: Buffer) => {
        if (piece.includes('"type":"MODIFIED"')) response.end(() => response.destroy())
      })
  }

  /** Holds back the events of the open watches of a resource. Returns the function that delivers them. */
  async pauseWatches(resource: string): Promise<() => void> {
    const list = () => [...this.watches].filter(({ url }) => url.includes(`/${resource}?`))
    const paused = await eventually(`${resource} are watched`, () => list().length > 0 && list())
    for (const { events } of paused) events.pause()
    return () => paused.forEach(({ events }) => events.resume())
  }

  /** Closes all open watches. */
  cut(): void {
    for (const watch of this.watches) watch.end()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#agent.destroy()
    this.#server.closeAllConnections()
    this.#server.close()
    await once(this.#server, 'close')
  }
}
