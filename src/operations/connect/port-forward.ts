/** A port-forward to a virtual cluster through the API server of its host. */
import { isIP } from 'node:net'
import type { Connection } from '../../client/connection.ts'
import type { Host } from '../virtual-clusters.ts'
import { findBackingPod, type Service } from './route.ts'

export interface PortForward extends AsyncDisposable {
  /** The connection to the virtual cluster through the local port. */
  readonly connection: Connection
}

/** @param own the connection in the virtual cluster's kubeconfig @throws Error when the port is in use */
export async function openPortForward(
  host: Host,
  service: Service,
  own: Connection,
  port: number | undefined,
): Promise<PortForward> {
  const { listenForward } = await import('../../client/port-forward/listen.ts')
  const resolve = () => findBackingPod(host.client, service)
  const listener = await listenForward({
    connection: host.connection,
    resolve,
    notify: host.notify,
    ...(port !== undefined && { port }),
  })
  const { hostname } = new URL(own.server)
  const tlsServerName = own.tlsServerName ?? (isIP(hostname) === 0 ? hostname : 'kubernetes')
  return {
    connection: { ...own, server: `https://127.0.0.1:${listener.port}`, tlsServerName },
    [Symbol.asyncDispose]: () => listener[Symbol.asyncDispose](),
  }
}
