/** A dedicated control plane's side of the channel to its manager, which has the host access. */
import type { IncomingMessage } from 'node:http'
import type { Address } from '../apiserver/dial/contract.ts'
import type { HostPodAccess } from '../apiserver/connect/host-pods.ts'
import type { LogSource } from '../apiserver/connect/logs.ts'
import type { ServiceHost } from '../apiserver/registry/services/host.ts'
import type { BackupMetadata } from '../cluster/backup/create.ts'
import type { Streams } from '../client/streams/streams.ts'
import type { KubeObject } from '../machinery/object.ts'
import { mayBeSimulated } from '../controllers/simulation/network.ts'
import { errors, StatusError } from '../machinery/status.ts'
import type { ManagerResponse, HostRequest, BackupRequest } from '../manager/engines/remote/host-messages.ts'
import { formatLogQuery } from '../manager/pod-proxy/logs.ts'
import { forwardLog, forwardStream, type Upstream } from '../manager/pod-proxy/forward.ts'
import { rewriteHostError } from '../manager/pod-proxy/host-errors.ts'
import type { MessagePort } from '../store/remote.ts'

/** Matches requests on the link with their responses. */
class Channel {
  readonly #port: MessagePort
  #last = 0
  readonly #waiting = new Map<number, (response: ManagerResponse) => void>()
  onSave: ((about: BackupMetadata) => AsyncIterable<Buffer>) | undefined

  constructor(port: MessagePort) {
    this.#port = port
    port.on('disconnect', () => {
      for (const respond of this.#waiting.values()) respond({ error: 'the manager has disconnected' })
      this.#waiting.clear()
    })
    port.on('message', (message) => {
      const pushed = message as BackupRequest | object
      if ('save' in pushed) return void this.#save(pushed.save.id, pushed.save.about).catch(() => undefined)
      const { id, ...response } = message as ManagerResponse & { readonly id: number }
      this.#waiting.get(id)?.(response)
      this.#waiting.delete(id)
    })
  }

  /** Streams a backup, waiting for the manager to acknowledge each chunk. */
  async #save(backup: number, about: BackupMetadata): Promise<void> {
    try {
      for await (const piece of this.onSave!(about))
        if ((await this.request({ backup, piece: piece.toString('base64') })).error !== undefined) return
      await this.request({ backup })
    } catch (error) {
      await this.request({ backup, failed: String(error) })
    }
  }

  request(request: HostRequest): Promise<ManagerResponse> {
    return this.startRequest(request).response
  }

  /** Like `request`, but also returns the id, for later messages that refer to this request. */
  startRequest(request: HostRequest): { readonly id: number; readonly response: Promise<ManagerResponse> } {
    if (!this.#port.connected) {
      throw errors.serviceUnavailable('the manager is not connected')
    }
    const id = ++this.#last
    const response = new Promise<ManagerResponse>((resolve) => this.#waiting.set(id, resolve))
    this.#port.send({ id, ...request }, () => undefined)
    return { id, response }
  }
}

/** Returns the host services that the manager provides: pod logs, pod streams, Service endpoints and cluster IPs. */
export function connectToManager(port: MessagePort): {
  readonly logs: LogSource
  readonly connections: HostPodAccess
  readonly serviceHost: ServiceHost
  /** Registers the handler for backup requests from the manager. */
  onSave(handler: (about: BackupMetadata) => AsyncIterable<Buffer>): void
  vacant(address: string): Promise<boolean>
  /** Makes the next stream request new credentials for the pod proxy. */
  retireProxy(): void
} {
  const channel = new Channel(port)
  let streams: Streams | undefined
  const openProxy = async (): Promise<Streams> => {
    if (streams === undefined) {
      const { gate, error } = await channel.request({ gate: true })
      if (gate === undefined) throw errors.serviceUnavailable(error ?? 'the manager provides no pod proxy')
      // Imported lazily, because most processes never open a stream.
      const { Streams: Opened } = await import('../client/streams/streams.ts')
      streams ??= new Opened(gate)
    }
    return streams
  }
  const passage = async ({ metadata }: KubeObject, rest: string): Promise<Upstream> => {
    const path = `/api/v1/namespaces/${metadata.namespace!}/pods/${metadata.name!}/${rest}`
    return {
      streams: await openProxy(),
      path,
      readErrorBody: (response) => rewriteHostError(response, metadata, metadata),
    }
  }
  return {
    retireProxy: () => void (streams = undefined),
    onSave: (handler) => void (channel.onSave = handler),
    logs: async (pod, query, _node, signal) => forwardLog(await passage(pod, `log?${formatLogQuery(query)}`), signal),
    vacant: async (address) => mayBeSimulated(address) && (await channel.request({ vacant: address })).vacant === true,
    serviceHost: {
      async allocate(wanted) {
        const { id, response } = channel.startRequest({ allocate: wanted })
        const { given, error, status } = await response
        if (status !== undefined) throw new StatusError(status)
        if (given === undefined) throw errors.serviceUnavailable(error ?? 'the manager does not allocate cluster IPs')
        return {
          ...given,
          // A disconnected manager needs no notification.
          end: (revision) => {
            if (port.connected) void channel.request({ end: id, ...(revision !== undefined && { revision }) })
          },
        }
      },
    },
    connections: {
      stream: async (pod, rest, reply) => forwardStream(await passage(pod, rest), reply),
      async address({ metadata: { namespace = '', name = '' } }) {
        return (await channel.request({ pod: { namespace, name } })).ip ?? ''
      },
      async kubeletMetrics(node, rest, signal) {
        const path = `/api/v1/nodes/${node}/proxy${rest}`
        const readErrorBody = (response: IncomingMessage) => rewriteHostError(response, { name: node }, { name: node })
        return forwardLog({ streams: await openProxy(), path, readErrorBody }, signal)
      },
      usage: {
        async used(kind, names) {
          const { used, error } = await channel.request({ usage: kind, names })
          if (error !== undefined) throw errors.serviceUnavailable(error)
          return used
        },
      },
      services: {
        async resolve(namespace, name, number): Promise<Address> {
          const { address, error } = await channel.request({ service: { namespace, name, port: number } })
          if (address !== undefined) return address
          throw new Error(error ?? `service ${JSON.stringify(name)} not found`)
        },
      },
    },
  }
}
