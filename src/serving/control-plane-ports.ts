/** The two ports on which a dedicated control plane accepts connections from its manager: see `POD_PORTS`. */
import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import type { ProcessPorts, Started } from '../manager/engines/remote/protocol.ts'
import { PeerServer, TCP_OPTIONS } from '../manager/ports/peer-link.ts'
import type { ControlPlaneSession } from './control-plane-session.ts'

export class ControlPlanePorts {
  /** Receives the connections. */
  session: ControlPlaneSession | undefined
  readonly #api = createServer({ ...TCP_OPTIONS, pauseOnConnect: true }, (socket) => this.accept(socket))
  readonly #clients = new PeerServer(async (request, socket, accept) => {
    if (request.type !== 'forward' || this.session?.connections === undefined) return false
    accept()
    this.session.acceptForwarded(socket, request.from, request.client)
    return true
  })

  /** Returns what the manager needs in order to connect. */
  async listen(host: string, wanted: ProcessPorts): Promise<Pick<Started, 'forwardKey' | 'ports'>> {
    const { key, port: clients } = await this.#clients.listen(host, host, wanted.clients)
    await once(this.#api.listen({ host, port: wanted.api }), 'listening')
    // Accepting may fail for want of file descriptors; the next one may succeed.
    this.#api.on('error', () => undefined)
    return { forwardKey: key, ports: { clients, api: (this.#api.address() as AddressInfo).port } }
  }

  accept(socket: Socket): void {
    const connections = this.session?.connections
    if (connections === undefined) socket.destroy()
    else connections.accept(socket)
  }

  close(): void {
    this.#api.close()
    this.#clients.close()
  }
}
