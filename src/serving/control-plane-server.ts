/** The ports of a dedicated control plane's pod. It runs a control plane for the manager that has requested one last. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { Server, Socket } from 'node:net'
import { join } from 'node:path'
import { createServer as createTlsServer, type TLSSocket } from 'node:tls'
import { systemClock } from '../client/clock.ts'
import type { Log } from '../controllers/contract.ts'
import { Semaphore } from '../machinery/semaphore.ts'
import type { StateId } from '../manager/api/ids.ts'
import { Link } from '../manager/engines/remote/link.ts'
import { POD_PORTS, type ManagerCalls, type PodCalls } from '../manager/engines/remote/protocol.ts'
import { TCP_OPTIONS } from '../manager/ports/peer-link.ts'
import { ControlPlanePorts } from './control-plane-ports.ts'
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
  readonly #links = new Set<Link<ManagerCalls>>()
  /** By remote address and port. */
  readonly #handshakes = new Map<string, Socket>()
  readonly #starts = new Semaphore(1)
  readonly #ports = new ControlPlanePorts()
  #linkServer: Server | undefined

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
    this.#linkServer?.close()
    const timer = setTimeout(() => void this.#ports.session?.stop(), delayMs)
    await this.#ports.session?.stopped
    clearTimeout(timer)
    this.#ports.close()
    for (const one of this.#links) one.destroy('the pod is stopping')
    for (const socket of this.#handshakes.values()) socket.destroy()
  }

  async #listen(): Promise<void> {
    const { identityDir, address: host } = this.#options
    const read = (name: string): Buffer => readFileSync(join(identityDir, name))
    const credentials = { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') }
    const { forwardKey } = await this.#ports.listen(host, POD_PORTS)
    const link = createTlsServer(
      {
        ...credentials,
        ...TCP_OPTIONS,
        requestCert: true,
        minVersion: 'TLSv1.3',
        handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      },
      (socket) => this.#serve(socket, forwardKey),
    )
    link.on('connection', (socket: Socket) => this.#trackHandshake(socket))
    link.on('tlsClientError', (_error, socket) => socket.destroy())
    this.#linkServer = link
    // The startup probe connects to this port, so it opens last.
    await once(link.listen({ host, port: POD_PORTS.link }), 'listening')
    // Accepting may fail for want of file descriptors; the next one may succeed.
    link.on('error', () => undefined)
  }

  #trackHandshake(socket: Socket): void {
    const key = formatRemote(socket)
    const [oldest] = this.#handshakes
    if (this.#handshakes.size >= MAX_HANDSHAKES && this.#handshakes.delete(oldest![0])) oldest![1].destroy()
    this.#handshakes.set(key, socket)
    socket.once('close', () => this.#handshakes.delete(key))
  }

  #serve(socket: TLSSocket, forwardKey: string): void {
    const { stateId, log } = this.#options
    this.#handshakes.delete(formatRemote(socket))
    const link = new Link<ManagerCalls>(socket, systemClock)
    this.#links.add(link)
    void link.closed.then(() => this.#links.delete(link))
    link.serve<Pick<PodCalls, 'start'>>({
      start: (request) =>
        this.#starts.take(async () => {
          if (request.spec.stateId !== stateId) throw new Error(`this pod serves only the state ${stateId}`)
          await this.#ports.session?.supersede()
          const session = (this.#ports.session = new ControlPlaneSession(link, request, log))
          const response = await session.start({ forwardKey })
          log.info('a manager has connected', { address: socket.remoteAddress, outcome: response.outcome })
          return response
        }),
    })
  }
}

const formatRemote = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`
