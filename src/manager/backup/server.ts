/**
 * The HTTP server for downloading and uploading backups. It runs only while a transfer is expected, and listens only on
 * loopback: remote clients port-forward to the manager's pod.
 *
 * A backup contains the tenant's keys, so the client must prove two permissions on the host: to write the
 * VirtualCluster, which holds the hash of its token, and to read the kubeconfig Secret.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { finished, pipeline } from 'node:stream/promises'
import { BackupError } from '../../cluster/backup/format.ts'
import type { Log } from '../../controllers/contract.ts'

/** The value of BACKUP_ENDPOINT_ANNOTATION. */
export interface BackupEndpoint {
  /** The token hash of the request that this endpoint is for. */
  readonly for: string
  readonly port: number
  /** The `namespace/name` of the pod that listens on the port. */
  readonly pod?: string
  /** The machine's host name, for a manager outside a pod. */
  readonly machine: string
  /** Authenticates the manager to the client. See {@link computeSeal}. */
  readonly seal: string
  /** Absent for a manager of an earlier release, whose restores delete the volumes that are newer than the backup. */
  readonly retainsVolumes?: true
  /** Absent for a manager of an earlier release, which ignores the settings in the header of a backup. */
  readonly checksIsolation?: true
}

/** What the client of a restore has asked for. */
export interface VolumeOptions {
  readonly newVolumes: boolean
  readonly deleteNewerVolumes: boolean
}

/**
 * Only a reader of the kubeconfig Secret can compute the seal. Otherwise a forged endpoint could receive the client's
 * data.
 */
export function computeSeal(endpoint: Omit<BackupEndpoint, 'seal'>, kubeconfigHash: string): string {
  return sha256Hex(JSON.stringify([endpoint.for, endpoint.port, endpoint.pod, endpoint.machine, kubeconfigHash]))
}

export interface ExpectedTransfer {
  readonly verb: 'backup' | 'restore'
  /** `namespace/name` of the virtual cluster. */
  readonly of: string
  /** Verifies the client's hash of the kubeconfig Secret. @throws TransferError */
  authorize(kubeconfigHash: string | undefined): Promise<void>
  /** Streams the backup. @throws TransferError */
  download(): Promise<AsyncIterable<Uint8Array>>
  /** Accepts an uploaded backup. @param acceptedFields see saved-settings.ts @throws TransferError, BackupError */
  upload(file: AsyncIterable<Uint8Array>, volumes: VolumeOptions, acceptedFields: readonly string[]): Promise<void>
}

/** A rejection with the HTTP status code for the client. */
export class TransferError extends Error {
  readonly code: number
  /** See `InvalidSpecError`. */
  readonly fields: readonly string[]

  constructor(code: number, message: string, fields: readonly string[] = []) {
    super(message)
    this.code = code
    this.fields = fields
  }
}

/** How long the server waits for an expected client. */
const CLIENT_WAIT_MS = 120_000
/** A transfer is aborted after this time without data. */
const IDLE_TIMEOUT_MS = 60_000
const MAX_EXPECTED_TRANSFERS = 1000

export const sha256Hex = (text: string): string => createHash('sha256').update(text).digest('hex')

export interface BackupServerOptions {
  /** The pod that this process runs in. */
  readonly pod?: { readonly namespace: string; readonly name: string }
  readonly log: Log
  /** Whether a virtual cluster is moving, or has moved, to another process. @default no cluster moves */
  isLeaving?(cluster: string): boolean
}

export class BackupServer {
  readonly #options: BackupServerOptions
  /** By token hash. */
  readonly #expected = new Map<string, ExpectedTransfer>()
  #server: Promise<Server> | undefined
  #closing: NodeJS.Timeout | undefined
  readonly #running = new Set<{ readonly of: string | undefined; readonly request: IncomingMessage }>()

  constructor(options: BackupServerOptions) {
    this.#options = options
  }

  expects(hash: string): boolean {
    return this.#expected.has(hash)
  }

  /** Lists the virtual clusters with a transfer in progress. */
  listRunning(): string[] {
    return [...this.#running].flatMap(({ of }) => of ?? [])
  }

  /** Stops expecting clients for a virtual cluster. */
  cancel(cluster: string): void {
    for (const [hash, { of }] of this.#expected) if (of === cluster) this.#expected.delete(hash)
  }

  /** Disconnects the clients that still send or receive a file of a virtual cluster. A whole upload gets its response. */
  disconnect(cluster: string): void {
    for (const { of, request } of this.#running)
      if (of === cluster && (request.method === 'GET' || !request.complete)) request.socket.destroy()
  }

  async expect(hash: string, transfer: ExpectedTransfer, kubeconfigHash: string): Promise<BackupEndpoint> {
    if (this.#expected.size >= MAX_EXPECTED_TRANSFERS) this.#expected.delete(this.#expected.keys().next().value!)
    this.#expected.set(hash, transfer)
    this.#closeLater()
    const { pod } = this.#options
    const server = await (this.#server ??= this.#open())
    const { port } = server.address() as AddressInfo
    const endpoint = { for: hash, port, ...(pod && { pod: `${pod.namespace}/${pod.name}` }), machine: hostname() }
    return { ...endpoint, seal: computeSeal(endpoint, kubeconfigHash), retainsVolumes: true, checksIsolation: true }
  }

  async #open(): Promise<Server> {
    const { createServer } = await import('node:http')
    const server = createServer((request, response) => void this.#handle(request, response))
    // A large backup can take arbitrarily long.
    server.requestTimeout = 0
    server.timeout = IDLE_TIMEOUT_MS
    server.maxConnections = 100
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    return server
  }

  #closeLater(): void {
    clearTimeout(this.#closing)
    this.#closing = setTimeout(() => {
      if (this.#running.size > 0) return this.#closeLater()
      this.#expected.clear()
      void this.close()
    }, CLIENT_WAIT_MS).unref()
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
  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [, token = ''] = /^Bearer (\S+)$/.exec(request.headers.authorization ?? '') ?? []
    const expected = this.#expected.get(sha256Hex(token))
    // The move would end the transfer halfway, whereas a client that gets 401 asks the next process.
    const transfer = expected !== undefined && this.#options.isLeaving?.(expected.of) === true ? undefined : expected
    const running = { of: transfer?.of, request }
    this.#running.add(running)
    try {
      if (transfer === undefined || request.method !== (transfer.verb === 'backup' ? 'GET' : 'PUT'))
        throw new TransferError(401, 'no backup or restore is expected for this token; run the command again')
      await transfer.authorize(request.headers['x-kubeconfig-hash'] as string | undefined)
      if (transfer.verb === 'backup') {
        const file = await transfer.download()
        // The response survives a failure of the file, so that one before the first byte reaches the client.
        await pipeline(file, response.setHeader('content-type', 'application/gzip'), { end: false })
        await finished(response.end())
      } else {
        // Validating the upload takes time, during which the connection is idle.
        request.once('end', () => request.socket.setTimeout(0))
        const volumes = {
          newVolumes: request.headers['x-new-volumes'] === 'true',
          deleteNewerVolumes: request.headers['x-delete-newer-volumes'] === 'true',
        }
        const accepted = new URLSearchParams(String(request.headers['x-accept-weaker'] ?? ''))
        await transfer.upload(request, volumes, accepted.getAll('field'))
        response.writeHead(200).end()
      }
      this.#expected.delete(sha256Hex(token))
    } catch (error) {
      this.#reject(error, transfer, response)
    } finally {
      this.#running.delete(running)
    }
  }

  #reject(error: unknown, transfer: ExpectedTransfer | undefined, response: ServerResponse): void {
    const message = error instanceof Error ? error.message : String(error)
    const known = error instanceof TransferError || error instanceof BackupError
    if (transfer !== undefined)
      this.#options.log.warn(`a ${transfer.verb} of virtual cluster ${transfer.of} failed`, { error: message })
    // A client that has received part of a file must see that the transfer was aborted.
    if (response.headersSent || response.destroyed) return void response.destroy()
    response.writeHead(error instanceof TransferError ? error.code : known ? 422 : 500, {
      connection: 'close',
      'content-type': 'application/json',
    })
    const fields = error instanceof TransferError ? error.fields : []
    response.end(JSON.stringify({ message, fields, ...(error instanceof BackupError && { hint: error.hint }) }))
  }
}
