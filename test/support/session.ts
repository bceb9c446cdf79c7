/** A client connection that multiplexes requests over one HTTP/2 session with TLS, like client-go. */
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'

export interface SessionResponse {
  readonly status: number
  readonly size: number
  /** The body, if it was requested or the status is not successful. */
  readonly text: string
}

export interface Send {
  readonly method?: string
  readonly body?: string | Buffer
  readonly type?: string
  /** Additional headers, which take precedence. */
  readonly headers?: Readonly<Record<string, string>>
  /** Keep the body's text. @default false */
  readonly keep?: boolean
  /** Request aggregated discovery. @default false */
  readonly aggregated?: boolean
}

const AGGREGATED = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json'

export class Session {
  readonly #session: ClientHttp2Session

  /** @param quiet whether the server is expected to disconnect */
  constructor(kubeconfig: string, { quiet = false } = {}) {
    const { server, ca, clientCertificate, clientKey } = parseKubeconfig(kubeconfig)
    this.#session = connect(server, {
      ca,
      cert: clientCertificate,
      key: clientKey,
      settings: { initialWindowSize: 16 << 20 },
      maxSessionMemory: 1000,
    })
    this.#session.on('connect', () => this.#session.setLocalWindowSize(64 << 20))
    this.#session.on('error', (error) => {
      if (!quiet) process.stderr.write(`session: ${String(error)}\n`)
    })
  }

  /** @throws Error when the stream breaks */
  send(
    path: string,
    { method = 'GET', body, type = 'application/json', headers, keep = false, aggregated = false }: Send = {},
  ): Promise<SessionResponse> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request(
        {
          ':method': method,
          ':path': path,
          accept: aggregated ? AGGREGATED : 'application/json',
          ...(body === undefined ? {} : { 'content-type': type, 'content-length': Buffer.byteLength(body) }),
          ...headers,
        },
        { endStream: body === undefined },
      )
      let status = 0
      let size = 0
      const pieces: Buffer[] = []
      stream.on('response', (headers) => (status = Number(headers[':status'])))
      stream.on('data', (piece: Buffer) => {
        size += piece.length
        if (keep || status >= 300) pieces.push(piece)
      })
      stream.on('error', reject)
      stream.on('end', () => resolve({ status, size, text: Buffer.concat(pieces).toString() }))
      stream.on('close', () => reject(new Error(`${method} ${path}: the stream was closed`)))
      if (body !== undefined) stream.end(body)
    })
  }

  /** @throws Error if the response is not successful */
  async must(path: string, send?: Send): Promise<SessionResponse> {
    const response = await this.send(path, send)
    if (response.status >= 300) throw new Error(`${send?.method ?? 'GET'} ${path}: ${response.status} ${response.text}`)
    return response
  }

  /** Opens a long-running stream, such as a watch. */
  watch(path: string, accept = 'application/json'): ClientHttp2Stream {
    return this.#session.request({ ':method': 'GET', ':path': path, accept })
  }

  close(): void {
    this.#session.destroy()
  }
}
