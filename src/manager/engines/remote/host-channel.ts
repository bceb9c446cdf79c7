/** Serves the requests that a dedicated control plane sends to the manager, and receives its backups. */
import { PassThrough } from 'node:stream'
import type { BackupMetadata } from '../../../cluster/backup/create.ts'
import type { AllocatedService, ServiceHost } from '../../../apiserver/registry/services/host.ts'
import { StatusError } from '../../../machinery/status.ts'
import { isStoreRequest, type MessagePort } from '../../../store/remote.ts'
import { startPodProxy, type PodProxy, type PodProxyOptions } from '../../pod-proxy/server.ts'
import type { HostRequest, BackupChunk, BackupRequest, ManagerResponse } from './host-messages.ts'

interface HostChannelOptions extends PodProxyOptions {
  readonly vacant: ((address: string) => boolean | Promise<boolean>) | undefined
  readonly serviceHost: ServiceHost
}

/** The manager's side of the channel to one child process or pod. */
export class HostChannel {
  readonly #link: MessagePort
  readonly #options: HostChannelOptions
  #proxy: Promise<PodProxy> | undefined
  /** Proxies from before a certificate renewal, which may still carry connections. */
  readonly #retiredProxies: Promise<PodProxy>[] = []
  /** Service writes in progress, by request id. */
  readonly #serviceWrites = new Map<number, AllocatedService>()
  /** Backups in progress. */
  readonly #backups = new Map<number, PassThrough>()
  #lastBackupId = 0
  #closed = false

  constructor(link: MessagePort, options: HostChannelOptions) {
    this.#link = link
    this.#options = options
    link.on('message', (message) => {
      if (isStoreRequest(message)) return
      const request = message as HostRequest & { readonly id: number }
      void this.#handle(request)
        .catch((error: unknown): ManagerResponse => ({
          error: error instanceof Error ? error.message : String(error),
          ...(error instanceof StatusError && { status: error.status }),
        }))
        // A failed send means that the other process has exited.
        .then((answer) => link.send({ id: request.id, ...answer }, () => undefined))
    })
  }

  async #handle(request: HostRequest & { readonly id: number }): Promise<ManagerResponse> {
    const { connections, serviceHost } = this.#options
    if ('allocate' in request) {
      const given = await serviceHost.allocate(request.allocate)
      // The other process has exited in the meantime.
      if (this.#closed) given.end()
      else if (!request.allocate.dryRun) this.#serviceWrites.set(request.id, given)
      return { given: { spec: given.spec, warnings: given.warnings } }
    }
    if ('end' in request) {
      this.#serviceWrites.get(request.end)?.end(request.revision)
      this.#serviceWrites.delete(request.end)
      return {}
    }
    if ('backup' in request) return this.#writeChunk(request)
    if ('service' in request) {
      const { namespace, name, port } = request.service
      return { address: await connections.services.resolve(namespace, name, port) }
    }
    if ('vacant' in request) return { vacant: (await this.#options.vacant?.(request.vacant)) ?? false }
    if ('usage' in request) {
      const used = await connections.usage.used(request.usage, request.names)
      return used === undefined ? {} : { used }
    }
    if ('pod' in request) return { ip: await connections.address({ metadata: request.pod }) }
    // The proxy starts at the first request. After a failure, the next request tries again.
    this.#proxy ??= startPodProxy(this.#options).catch((error: unknown) => {
      this.#proxy = undefined
      throw error
    })
    return { gate: (await this.#proxy).connection }
  }

  /** Called after a certificate renewal. The proxy's certificates are just as old, so the next request starts a new proxy. */
  retireProxy(): void {
    if (this.#proxy !== undefined) this.#retiredProxies.push(this.#proxy)
    this.#proxy = undefined
  }

  /** Streams a backup from the other process. */
  backup(about: BackupMetadata): PassThrough {
    const id = ++this.#lastBackupId
    const file = new PassThrough()
    this.#backups.set(id, file)
    file.once('close', () => this.#backups.delete(id))
    this.#link.send({ save: { id, about } } satisfies BackupRequest, (error) => error && file.destroy(error))
    return file
  }

  async #writeChunk({ backup, piece, failed }: BackupChunk): Promise<ManagerResponse> {
    const file = this.#backups.get(backup)
    if (file === undefined || file.destroyed) return { error: 'the backup download was cancelled' }
    if (failed !== undefined) file.destroy(new Error(failed))
    else if (piece === undefined) file.end()
    else if (!file.write(Buffer.from(piece, 'base64')))
      await new Promise<void>((resolve) => {
        file.once('drain', resolve)
        file.once('close', resolve)
      })
    return {}
  }

  async close(): Promise<void> {
    this.#closed = true
    for (const file of this.#backups.values())
      file.destroy(
        new Error(
          "the control plane's process was stopped, has exited or does not respond; try again when it has restarted",
        ),
      )
    for (const given of this.#serviceWrites.values()) given.end()
    this.#serviceWrites.clear()
    for (const opened of [...this.#retiredProxies, this.#proxy]) await (await opened?.catch(() => undefined))?.close()
  }
}
