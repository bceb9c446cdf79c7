/** Lets programs on a node's machine use a server of the test, such as its database. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { Processes } from '../processes.ts'
import type { RealNode } from './node.ts'

/** Makes a local port reachable at the node's address. The node has its own network, but shares its files. */
export async function exposeOnNode(node: RealNode, port: number): Promise<Disposable> {
  const path = join(node.logs, 'postgres.sock')
  const server = createServer((client) => {
    const target = connect({ host: '127.0.0.1', port, noDelay: true })
    client
      .on('error', () => target.destroy())
      .pipe(target.on('error', () => client.destroy()))
      .pipe(client)
  })
  await once(server.listen(path), 'listening')
  const relay = `const net = require('node:net')
    net.createServer({ noDelay: true }, (a) => { const b = net.connect(${JSON.stringify(path)})
      a.on('error', () => b.destroy()).pipe(b.on('error', () => a.destroy())).pipe(a) }).listen(${port}, '${node.address}')`
  new Processes(node).start('postgres-relay', process.execPath, ['-e', relay], join(node.logs, 'postgres-relay.log'))
  return { [Symbol.dispose]: () => void server.close() }
}
