/**
 * The port forwarder's process inside the machine. It receives listening sockets from outside and connects their
 * clients to an address inside.
 */
import { connect, type Server, type Socket } from 'node:net'

process.on('message', ({ host, port }: { host: string; port: number }, server: Server) => {
  server.on('connection', (client: Socket) => {
    const inner = connect({ host, port })
    client.pipe(inner).pipe(client)
    for (const [one, other] of [
      [client, inner],
      [inner, client],
    ] as const) {
      one.on('error', () => other.destroy())
      one.on('close', () => other.destroy())
    }
  })
})
process.on('disconnect', () => process.exit())
