/**
 * An echo server that spins for the number of milliseconds in each line before it responds. Prints its port, and exits
 * when standard input closes.
 */
import { createServer, type AddressInfo } from 'node:net'

const server = createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => undefined)
  socket.on('data', (line: Buffer) => {
    const until = performance.now() + Number(line.toString())
    while (performance.now() < until);
    socket.write(line)
  })
})
server.listen(0, '127.0.0.1', () => process.stdout.write(`${(server.address() as AddressInfo).port}\n`))
process.stdin.resume()
process.stdin.once('end', () => process.exit(0))
