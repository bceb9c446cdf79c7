/**
 * Forwards local loopback ports into a test machine. The machine's network stays unconnected: a process inside receives
 * the listening socket, and can only accept connections on it.
 */
import type { ChildProcess } from 'node:child_process'
import { openSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Machine } from './machine.ts'

export class PortForwarder {
  readonly #process: ChildProcess

  constructor(machine: Machine) {
    const log = openSync(join(machine.dir, 'port-forwarder.log'), 'a')
    this.#process = machine.spawn(process.execPath, [join(import.meta.dirname, 'port-forwarder-process.ts')], {
      stdio: ['ignore', log, log, 'ipc'],
    })
  }

  /** Forwards a local port to an address in the machine. @returns the local port: `here`, or a free one */
  async open(host: string, port: number, here = 0): Promise<number> {
    const server = createServer()
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(here, '127.0.0.1', resolve)
    })
    const address = server.address() as AddressInfo
    await new Promise<void>((resolve, reject) => {
      this.#process.send({ host, port }, server, {}, (error) => {
        server.close()
        if (error === null) resolve()
        else reject(error)
      })
    })
    return address.port
  }
}
