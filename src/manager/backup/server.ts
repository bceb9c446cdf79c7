/**
 * The door through which backups go out and come in. It is open only while somebody transfers, and on this machine alone:
 * others come by a port-forward to the manager's pod.
 *
 * Who asks proves both rights on the host that give the tenant's keys away: to write the VirtualCluster, where the hash of his
 * token stands, and to read the Secret with its kubeconfig.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { pipeline } from 'node:stream/promises'
import { BackupError } from '../../cluster/backup/format.ts'
import type { Log } from '../../controllers/contract.ts'

/** What the annotation DOOR tells. */
export interface Announcement {
  /** The hash that it answers. */
  readonly for: string
  readonly port: number
  /** `namespace/name` of the pod in which that port is. */
  readonly pod?: string
  /** The machine, where there is no pod. */
  readonly machine: string
  /** See {@link sealOf}: by it the manager is known. */
  readonly seal: string
}

/** Only who may read the Secret can say where the door is: others would be given what is meant for the manager. */
export function sealOf(door: Omit<Announcement, 'seal'>, kubeconfigHash: string): string {
  return hashOf(JSON.stringify([door.for, door.port, door.pod, door.machine, kubeconfigHash]))
}

export interface Guest {
  readonly verb: 'backup' | 'restore'
  /** `namespace/name` of the virtual cluster. */
  readonly of: string
  /** Checks what he says of the Secret. @throws Refused */
  check(kubeconfigHash: string | undefined): Promise<void>
  /** The file. @throws Refused */
  give(): Promise<AsyncIterable<Uint8Array>>
  /** Takes a file. @throws Refused, BackupError */
  take(file: AsyncIterable<Uint8Array>, newVolumes: boolean): Promise<void>
}

/** An answer for who asks. */
export class Refused extends Error {
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}

/** Milliseconds for which a guest is waited for. */
const WAIT = 120_000
/** Milliseconds without a byte after which a transfer has ended. */
const SILENCE = 60_000
const MAX_GUESTS = 1000

export const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex')

export interface DoorOptions {
  /** The pod that this process runs in. */
  readonly pod?: { readonly namespace: string; readonly name: string }
  readonly log: Log
}

export class Door {
  readonly #options: DoorOptions
  /** By the hashes of their tokens. */
  readonly #guests = new Map<string, Guest>()
  #server: Promise<Server> | undefined
  #closing: NodeJS.Timeout | undefined
  #busy = 0

  constructor(options: DoorOptions) {
    this.#options = options
  }

  expects(hash: string): boolean {
    return this.#guests.has(hash)
  }

  async expect(hash: string, guest: Guest, kubeconfigHash: string): Promise<Announcement> {
    if (this.#guests.size >= MAX_GUESTS) this.#guests.delete(this.#guests.keys().next().value!)
    this.#guests.set(hash, guest)
    this.#closeLater()
    const { pod } = this.#options
    const server = await (this.#server ??= this.#open())
    const { port } = server.address() as AddressInfo
    const door = { for: hash, port, ...(pod && { pod: `${pod.namespace}/${pod.name}` }), machine: hostname() }
    return { ...door, seal: sealOf(door, kubeconfigHash) }
  }

  async #open(): Promise<Server> {
    const { createServer } = await import('node:http')
    const server = createServer((request, response) => void this.#answer(request, response))
    // A large backup takes as long as it takes.
    server.requestTimeout = 0
    server.timeout = SILENCE
    server.maxConnections = 100
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return server
  }

  #closeLater(): void {
    clearTimeout(this.#closing)
    this.#closing = setTimeout(() => {
      if (this.#busy > 0) return this.#closeLater()
      this.#guests.clear()
      void this.close()
    }, WAIT).unref()
  }

  async close(): Promise<void> {
    clearTimeout(this.#closing)
    const opened = this.#server
    this.#server = undefined
    const server = await opened?.catch(() => undefined)
    server?.close()
    server?.closeAllConnections()
  }

  /** Never rejects. */
  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [, token = ''] = /^Bearer (\S+)$/.exec(request.headers.authorization ?? '') ?? []
    const guest = this.#guests.get(hashOf(token))
    this.#busy++
    try {
      if (guest === undefined || request.method !== (guest.verb === 'backup' ? 'GET' : 'PUT'))
        throw new Refused(401, 'nobody is expected with this token: begin anew')
      await guest.check(request.headers['x-kubeconfig-hash'] as string | undefined)
      if (guest.verb === 'backup') {
        const file = await guest.give()
        response.writeHead(200, { 'content-type': 'application/gzip' })
        await pipeline(file, response)
      } else {
        // What has come takes its time to be looked at.
        request.once('end', () => request.socket.setTimeout(0))
        await guest.take(request, request.headers['x-new-volumes'] === 'true')
        response.writeHead(200).end()
      }
      this.#guests.delete(hashOf(token))
    } catch (error) {
      this.#refuse(error, guest, response)
    } finally {
      this.#busy--
    }
  }

  #refuse(error: unknown, guest: Guest | undefined, response: ServerResponse): void {
    const message = error instanceof Error ? error.message : String(error)
    const known = error instanceof Refused || error instanceof BackupError
    if (guest !== undefined) this.#options.log.warn(`a ${guest.verb} of virtual cluster ${guest.of} failed`, { error: message }) // prettier-ignore
    // Who has got a part of a file sees that it was broken off.
    if (response.headersSent || response.destroyed) return void response.destroy()
    response.writeHead(error instanceof Refused ? error.code : known ? 422 : 500, { connection: 'close' })
    response.end(JSON.stringify({ message, ...(error instanceof BackupError && { hint: error.hint }) }))
  }
}
