/** The ports of a dedicated control plane's pod. It runs a control plane for the manager that has requested one last. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { systemClock } from '../client/clock.ts'
import type { Log } from '../controllers/contract.ts'
import { Semaphore } from '../machinery/semaphore.ts'
import type { StateId } from '../manager/api/ids.ts'
import { Link } from '../manager/engine-pods/link.ts'
import { POD_PORTS, type ManagerCalls, type PodCalls } from '../manager/engine-pods/protocol.ts'
import { PeerServer, TCP_OPTIONS } from '../manager/ports/peer-link.ts'
import { ControlPlaneSession } from './control-plane-session.ts'

export interface ControlPlaneServerOptions {
  readonly stateId: StateId
  readonly identityDir: string
  readonly address: string
  readonly log: Log
}

const HANDSHAKE_TIMEOUT_MS = 5000
/** Tenants' pods can reach the port. At the limit, a new connection closes the oldest unauthenticated one. */
const MAX_HANDSHAKES = 256

export class ControlPlaneServer {
  readonly #options: ControlPlaneServerOptions
  readonly #servers: Server[] = []
  readonly #links = new Set<Link<ManagerCalls>>()
  /** By remote address and port. */
  readonly #handshakes = new Map<string, Socket>()
  readonly #starts = new Semaphore(1)
  readonly #clients = new PeerServer(async (request, socket, accept) => {
    if (request.type !== 'forward' || this.#session?.connections === undefined) return false
    accept()
    this.#session.acceptForwarded(socket, request.from, request.client)
    return true
  })
  #forwardKey = ''
  #session: ControlPlaneSession | undefined

  private constructor(options: ControlPlaneServerOptions) {
    this.#options = options
  }

  static async listen(options: ControlPlaneServerOptions): Promise<ControlPlaneServer> {
    const server = new ControlPlaneServer(options)
    await server.#listen().catch(async (error: unknown) => {
      await server.close(0)
      throw error
    })
    return server
  }

  /** Accepts no further manager, and keeps serving until the current one has moved on, for at most `delayMs`. */
  async close(delayMs: number): Promise<void> {
    const [api, link] = this.#servers
    link?.close()
    const timer = setTimeout(() => void this.#session?.stop(), delayMs)
    await this.#session?.stopped
    clearTimeout(timer)
    api?.close()
    this.#clients.close()
    for (const one of this.#links) one.destroy('the pod is stopping')
    for (const socket of this.#handshakes.values()) socket.destroy()
  }

  async #listen(): Promise<void> {
    const { identityDir, address: host } = this.#options
    const read = (name: string): Buffer => readFileSync(join(identityDir, name))
    const credentials = { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') }
    const link = createTlsServer(
      { ...credentials, ...TCP_OPTIONS, requestCert: true, minVersion: 'TLSv1.3', handshakeTimeout: HANDSHAKE_TIMEOUT_MS }, // prettier-ignore
      (socket) => this.#serve(socket),
    )
    link.on('connection', (socket: Socket) => this.#trackHandshake(socket))
    link.on('tlsClientError', (_error, socket) => socket.destroy())
    const api = createServer({ ...TCP_OPTIONS, pauseOnConnect: true }, (socket) => {
      const connections = this.#session?.connections
      if (connections === undefined) socket.destroy()
      else connections.accept(socket)
    })
    this.#servers.push(api, link)
    this.#forwardKey = (await this.#clients.listen(host, host, POD_PORTS.clients)).key
    await once(api.listen({ host, port: POD_PORTS.api }), 'listening')
    // The startup probe connects to this port, so it opens last.
    await once(link.listen({ host, port: POD_PORTS.link }), 'listening')
    // Accepting may fail for want of file descriptors; the next one may succeed.
    for (const server of this.#servers) server.on('error', () => undefined)
  }

  #trackHandshake(socket: Socket): void {
    const key = formatRemote(socket)
    const [oldest] = this.#handshakes
    if (this.#handshakes.size >= MAX_HANDSHAKES && this.#handshakes.delete(oldest![0])) oldest![1].destroy()
    this.#handshakes.set(key, socket)
    socket.once('close', () => this.#handshakes.delete(key))
  }

  #serve(socket: TLSSocket): void {
    const { stateId, log } = this.#options
    this.#handshakes.delete(formatRemote(socket))
    const link = new Link<ManagerCalls>(socket, systemClock)
    this.#links.add(link)
    void link.closed.then(() => this.#links.delete(link))
    link.serve<Pick<PodCalls, 'start'>>({
      start: (request) =>
        this.#starts.take(async () => {
          if (request.spec.stateId !== stateId) throw new Error(`this pod serves only the state ${stateId}`)
          await this.#session?.supersede()
          const session = (this.#session = new ControlPlaneSession(link, request, log))
          const response = await session.start(this.#forwardKey)
          log.info('a manager has connected', { address: socket.remoteAddress, outcome: response.outcome })
          return response
        }),
    })
  }
}

const formatRemote = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`
