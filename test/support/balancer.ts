import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { freePort } from './processes.ts'

/** A load balancer in front of a server, which can drop connections or become unavailable. */
export class Balancer {
  readonly #sockets = new Set<Socket>()
  #server: Server
  port = 0
  /** Milliseconds that a connection lasts. */
  lasts = Infinity
  connections = 0

  constructor(to: number) {
    this.#server = createServer((client) => {
      this.connections++
      const server = connect(to, '127.0.0.1')
      for (const socket of [client, server]) {
        this.#sockets.add(socket)
        socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket))
      }
      client.pipe(server).pipe(client)
      client.on('close', () => server.destroy())
      server.on('close', () => client.destroy())
      if (this.lasts < Infinity) setTimeout(() => client.resetAndDestroy(), this.lasts).unref()
    })
  }

  async start(): Promise<void> {
    // The balancer may listen on this port again, so it must be outside the ephemeral port range.
    if (this.port === 0) this.port = await freePort()
    await once(this.#server.listen(this.port, '127.0.0.1'), 'listening')
  }

  cut(): void {
    for (const socket of this.#sockets) socket.resetAndDestroy()
  }

  async stop(): Promise<void> {
    const closed = once(this.#server, 'close')
    this.#server.close()
    this.cut()
    await closed
  }
}
