/** A TCP relay to a local port that can lose or delay one message of a client. */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

export interface HeldMessage {
  /** Sends the message to the server and waits for its response. */
  deliver(): Promise<void>
  /** Disconnects the client. */
  cut(): void
}

export class Relay implements Disposable {
  readonly #server = createServer((client) => this.#accept(client))
  readonly #sockets = new Set<Socket>()
  readonly #target: number
  #trap: { readonly text: string; resolve(held: HeldMessage): void } | undefined

  private constructor(target: number) {
    this.#target = target
  }

  static async start(target: number): Promise<Relay> {
    const relay = new Relay(target)
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening')
    return relay
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  /** Holds back the next message that contains a text, and all further responses on its connection. */
  hold(text: string): Promise<HeldMessage> {
    return new Promise((resolve) => (this.#trap = { text, resolve }))
  }

  #accept(client: Socket): void {
    const server = connect(this.#target, '127.0.0.1')
    let isHeld = false
    for (const socket of [client, server]) {
      this.#sockets.add(socket.setNoDelay().on('error', () => undefined))
      socket.once('close', () => isHeld || (client.destroy(), server.destroy()))
    }
    server.on('data', (bytes) => isHeld || client.write(bytes))
    client.on('data', (bytes) => {
      const trap = this.#trap
      if (isHeld) return
      if (trap === undefined || !bytes.includes(trap.text)) return void server.write(bytes)
      this.#trap = undefined
      isHeld = true
      trap.resolve({
        cut: () => void client.destroy(),
        async deliver() {
          server.write(bytes)
          await once(server, 'data')
        },
      })
    })
  }

  [Symbol.dispose](): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }
}
