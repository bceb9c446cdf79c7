/** Sends one request over a dialer connection, with streamed bodies in both directions or a protocol upgrade. */
import type { AgentOptions, IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import type { Duplex, Readable } from 'node:stream'

/** Not imported, because Node evaluates every export of an imported module, and one of these loads unused code. */
const http = process.getBuiltinModule('node:http')

export interface StreamedRequest {
  readonly method: string
  /** With its query. */
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  /** @default none */
  readonly body?: Readable
  readonly signal: AbortSignal
}

/** The result: an ordinary response, or an upgraded connection. */
export type StreamedResponse =
  | { readonly response: IncomingMessage; readonly socket?: undefined }
  | { readonly response: IncomingMessage; readonly socket: Duplex; readonly head: Buffer }

/** Connections come from a dialer. */
export class DialedAgent extends http.Agent {
  readonly #dial: () => Promise<Duplex>

  constructor(dial: () => Promise<Duplex>, options: AgentOptions = {}) {
    super(options)
    this.#dial = dial
  }

  override createConnection(_options: unknown, done?: (error: Error | null, stream: Duplex) => void): undefined {
    this.#dial().then(
      (stream) => done?.(null, stream),
      (error: Error) => done?.(error, undefined as unknown as Duplex),
    )
  }
}

/** @throws Error when the server is unreachable or disconnects before its response starts */
export function openStreamed(
  agent: DialedAgent,
  { method, path, headers, body, signal }: StreamedRequest,
): Promise<StreamedResponse> {
  return new Promise((resolve, reject) => {
    const request = http.request({ agent, method, path, headers, setHost: false, signal })
    request.on('response', (response) => resolve({ response }))
    request.on('upgrade', (response, socket, head) => resolve({ response, socket, head }))
    request.on('error', reject)
    if (body === undefined) {
      request.end()
      return
    }
    // A truncated body must not appear complete.
    body.once('error', (error) => request.destroy(error))
    body.once('close', () => {
      if (!body.readableEnded) request.destroy(new Error('unexpected EOF'))
    })
    body.pipe(request)
  })
}
