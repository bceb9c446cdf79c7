/**
 * The HTTP CONNECT proxies through which kube-apiserver opens every connection, so that the cluster's egress policy
 * applies. Its egress selector `cluster` reaches only Services, and therefore never a node or a pod by its address.
 */
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import type { Duplex } from 'node:stream'
import { objectOf } from '../../apiserver/contract.ts'
import type { Dialer, ServiceResolver } from '../../apiserver/dial/contract.ts'
import { finish } from '../../apiserver/http/forward.ts'
import type { Range } from '../../store/contract.ts'

/** An import would make Node load undici. */
const { createServer } = process.getBuiltinModule('node:http')

/** Returns a connection to the target. @throws Error with the reason that the tenant gets */
export type Connect = (host: string, port: number) => Promise<Duplex>

const CONNECT_TIMEOUT_MS = 10_000
const MAX_REASON_CHARACTERS = 500

export function createUrlConnect(dialer: Pick<Dialer, 'dial'>): Connect {
  return (host, port) => dialer.dial({ host, port, plain: true, timeout: CONNECT_TIMEOUT_MS })
}

/** kube-apiserver names a Service by its cluster IP or its external name. */
export function createServiceConnect(
  range: Pick<Range, 'list'>,
  services: ServiceResolver,
  dialer: Pick<Dialer, 'dial'>,
): Connect {
  return async (host, port) => {
    const service = range
      .list('core/services/')
      .entries.values()
      .filter(({ bytes }) => bytes.includes(host))
      .map(objectOf)
      .find(({ spec }) => (spec?.type === 'ExternalName' ? spec.externalName : spec?.clusterIP) === host)
    if (service === undefined) throw new Error(`${host} is not the address of a Service of this cluster`)
    const address = await services.resolve(service.metadata.namespace!, service.metadata.name!, port)
    return dialer.dial({ ...address, plain: true, timeout: CONNECT_TIMEOUT_MS })
  }
}

export async function startEgressProxy(socketPath: string, connect: Connect): Promise<AsyncDisposable> {
  const clients = new Set<Duplex>()
  const server = createServer((_request, response) => void response.writeHead(405).end())
  server.on('connection', (client: Duplex) => {
    clients.add(client)
    client.on('error', () => undefined).once('close', () => clients.delete(client))
  })
  server.on('connect', ({ url = '' }, client: Duplex) => void tunnel(url, client, connect))
  await rm(socketPath, { force: true })
  await once(server.listen(socketPath), 'listening')
  // Accepting may fail for want of file descriptors; the next one may succeed.
  server.on('error', () => undefined)
  return {
    async [Symbol.asyncDispose]() {
      for (const client of clients) client.destroy()
      await server[Symbol.asyncDispose]()
    },
  }
}

async function tunnel(authority: string, client: Duplex, connect: Connect): Promise<void> {
  let target: Duplex
  try {
    // The URL parser normalizes the spellings of an address, as it does for the own API server's calls.
    const { hostname, port } = new URL(`https://${authority}`)
    target = await connect(hostname.replace(/^\[|\]$/g, ''), port === '' ? 443 : Number(port))
  } catch (error) {
    // kube-apiserver reports only the status line.
    const reason = (error as Error).message.replaceAll(/[^ -~]/g, ' ').slice(0, MAX_REASON_CHARACTERS)
    client.write(`HTTP/1.1 502 ${reason}\r\ncontent-length: 0\r\n\r\n`)
    return finish(client)
  }
  target.on('error', () => undefined).once('close', () => finish(client))
  if (client.destroyed) return void target.destroy()
  client.once('close', () => target.destroy()).once('end', () => finish(target))
  client.write('HTTP/1.1 200 OK\r\n\r\n')
  client.pipe(target).pipe(client)
}
