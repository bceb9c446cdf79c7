/** An HTTPS server with a switchable fault, for conversion webhooks and aggregated APIs. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { createCa, issueCertificate } from '../../../src/machinery/pki/certificate.ts'

export interface BackendResponse {
  /** @default 200 */
  readonly code?: number
  /** A string is sent as plain text, and any other value as JSON. */
  readonly body: unknown
}

/** `reset` closes the connection, and `hang` never responds. */
export type Outcome = BackendResponse | 'reset' | 'hang'

export interface Backend extends AsyncDisposable {
  readonly port: number
  /** Base64 PEM. */
  readonly caBundle: string
}

export async function startBackend(
  address: string,
  dns: string,
  respond: (request: IncomingMessage, body: string) => Outcome | Promise<Outcome>,
): Promise<Backend> {
  const now = Date.now()
  const ca = createCa({ commonName: 'backend-ca', now })
  const issued = issueCertificate(ca, { commonName: 'backend', usage: 'server', dns: [dns], ips: [address], now })
  const server = createServer({ cert: issued.certificate, key: issued.key }, (request, response) => {
    const serve = async (body: string): Promise<void> => {
      const outcome = await respond(request, body)
      if (outcome === 'hang') return
      if (outcome === 'reset') return void request.socket.destroy()
      const isText = typeof outcome.body === 'string'
      response.writeHead(outcome.code ?? 200, { 'content-type': isText ? 'text/plain' : 'application/json' })
      response.end(isText ? outcome.body : JSON.stringify(outcome.body))
    }
    // A rejection must not end the process, which would leave the real servers running.
    void text(request)
      .then(serve)
      .catch((error: unknown) => response.writeHead(500).end(String(error)))
  })
  // Connections stay open, so that none closes just as a client reuses it.
  server.keepAliveTimeout = 0
  await once(server.listen(0, address), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    caBundle: btoa(ca.certificate),
    async [Symbol.asyncDispose]() {
      server.closeAllConnections()
      await server[Symbol.asyncDispose]()
    },
  }
}
