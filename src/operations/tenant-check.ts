/** Recognizes a tenant's kubeconfig that was given where the kubeconfig of the host belongs. */
import { isIP } from 'node:net'
import { connect, type PeerCertificate } from 'node:tls'
import type { Connection } from '../client/connection.ts'
import type { Call, Wire } from '../client/transport.ts'
import { hostOf } from '../client/url-host.ts'
import type { StatusError } from '../machinery/status.ts'
import { isTenantryUnserved, NotAHostError } from './errors.ts'

const HANDSHAKE_TIMEOUT_MS = 10_000

/** Turns the 404 for the VirtualCluster resource into a NotAHostError when the server is itself a virtual cluster. */
export class TenantCheckWire implements Wire {
  readonly #wire: Wire
  readonly #connection: Connection

  constructor(wire: Wire, connection: Connection) {
    this.#wire = wire
    this.#connection = connection
  }

  get server(): string {
    return this.#wire.server
  }

  async call(call: Call): Promise<string> {
    try {
      return await this.#wire.call(call)
    } catch (error) {
      if (!isTenantryUnserved(error)) throw error
      const cluster = await identifyVirtualCluster(this.#connection)
      throw cluster === undefined ? error : new NotAHostError((error as StatusError).status, cluster)
    }
  }

  open(call: Call): Promise<AsyncIterable<Uint8Array>> {
    return this.#wire.open(call)
  }

  close(): Promise<void> {
    return this.#wire.close()
  }
}

/** Returns `namespace/name` if the server is a virtual cluster. The handshake sends no credentials. */
function identifyVirtualCluster({ server, ca, tlsServerName }: Connection): Promise<string | undefined> {
  const url = new URL(server)
  if (url.protocol !== 'https:' || ca === undefined) return Promise.resolve(undefined)
  const host = hostOf(url)
  const servername = tlsServerName ?? host
  return new Promise((resolve) => {
    const socket = connect({ host, port: Number(url.port || 443), ca, ...(isIP(servername) === 0 && { servername }) })
    const finish = (cluster?: string): void => {
      socket.destroy()
      resolve(cluster)
    }
    socket.setTimeout(HANDSHAKE_TIMEOUT_MS, () => finish())
    socket.on('error', () => finish())
    socket.on('secureConnect', () => finish(readClusterName(socket.getPeerCertificate())))
  })
}

/** A virtual cluster's certificate covers its host Service, NAME.NAMESPACE.svc, and comes from a CA named NAME-ca. */
function readClusterName({ issuer, subjectaltname = '' }: PeerCertificate): string | undefined {
  for (const entry of subjectaltname.split(', ')) {
    const [, name, namespace] = /^DNS:([^.]+)\.([^.]+)\.svc$/.exec(entry) ?? []
    if (name !== undefined && name !== 'kubernetes' && issuer.CN === `${name}-ca`) return `${namespace!}/${name}`
  }
  return undefined
}
