/**
 * The connection between a publisher and a DNS pod: one JSON message per line, over TLS with a pre-shared key. The key
 * authenticates both sides, and neither reads a message before the handshake has succeeded.
 */
import type { Socket } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { parseJson } from '../../machinery/codec/json.ts'

/** Node supports pre-shared keys without any certificate only up to TLS 1.2. The cipher has forward secrecy. */
const TLS_OPTIONS = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const
const HANDSHAKE_TIMEOUT_MS = 5000
const HEARTBEAT_INTERVAL_MS = 500
/** A manager's event loop can be busy for seconds, and a new connection costs a snapshot of every zone. */
const DEFAULT_TIMEOUT_MS = 30_000
/** Above one batch plus the largest object that an API server stores. */
const MAX_LINE_LENGTH = 16 << 20
/** Tenants' pods can reach the port. At either limit, a new connection closes the oldest unauthenticated one. */
const MAX_HANDSHAKES = 256
const MAX_HANDSHAKES_PER_SOURCE = 8

export interface LinkHandlers<In> {
  onMessage(message: In): void
  onClose(): void
  /** Called when a message could not be read or handled. The link then closes. */
  onInvalid?(error: unknown): void
  /** Called when a congested link accepts messages again. */
  onDrain?(): void
}

export class Link<In, Out> {
  /** The link closes if the peer is silent for this long. */
  timeoutMs = DEFAULT_TIMEOUT_MS
  readonly #socket: TLSSocket

  constructor(socket: TLSSocket, handlers: LinkHandlers<In>) {
    this.#socket = socket
    let partial = ''
    // Counting intervals instead of reading a clock keeps a stall of this process from being blamed on the peer.
    let silentMs = 0
    const heartbeat = setInterval(() => {
      silentMs += HEARTBEAT_INTERVAL_MS
      if (silentMs > this.timeoutMs) socket.destroy()
      else if (!this.isCongested) socket.write('\n')
    }, HEARTBEAT_INTERVAL_MS).unref()
    socket.setNoDelay(true).setEncoding('utf8')
    socket.on('data', (chunk: string) => {
      silentMs = 0
      const lines = chunk.split('\n')
      lines[0] = partial + lines[0]!
      partial = lines.pop()!
      try {
        if (partial.length > MAX_LINE_LENGTH) throw new Error('the peer sent a message that is too long')
        for (const line of lines) if (line !== '') handlers.onMessage(parseJson(line) as In)
      } catch (error) {
        socket.destroy()
        handlers.onInvalid?.(error)
      }
    })
    socket.on('drain', () => handlers.onDrain?.())
    socket.on('error', () => socket.destroy())
    socket.on('close', () => {
      clearInterval(heartbeat)
      handlers.onClose()
    })
  }

  get isCongested(): boolean {
    return this.#socket.writableNeedDrain || !this.#socket.writable
  }

  send(message: Out): void {
    this.sendJson(JSON.stringify(message))
  }

  sendJson(text: string): void {
    if (this.#socket.writable) this.#socket.write(`${text}\n`)
  }

  close(): void {
    this.#socket.destroy()
  }
}

export interface LinkAddress {
  readonly address: string
  readonly port: number
}

/** @throws Error if the peer is unreachable or has another key */
export function dial({ address, port }: LinkAddress, key: Buffer): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    const socket = connect({
      ...TLS_OPTIONS,
      host: address,
      port,
      pskCallback: () => ({ identity: 'tenantry', psk: key }),
      checkServerIdentity: () => undefined,
    })
    const timer = setTimeout(() => socket.destroy(new Error('the connection timed out')), HANDSHAKE_TIMEOUT_MS).unref()
    socket.unref()
    socket.on('error', reject)
    socket.once('secureConnect', () => {
      clearTimeout(timer)
      resolve(socket)
    })
  })
}

export interface LinkListener {
  readonly port: number
  close(): void
}

/**
 * @param getKey returns undefined while there is no key; every handshake then fails
 * @param accept receives authenticated connections only
 */
export function listen(
  { address, port }: LinkAddress,
  getKey: () => Buffer | undefined,
  accept: (socket: TLSSocket) => void,
): Promise<LinkListener> {
  const server = createServer({
    ...TLS_OPTIONS,
    handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
    pskCallback: () => getKey() ?? null,
  })
  const toPeer = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`
  const handshakes = new Map<string, Socket>()
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    const peer = toPeer(socket)
    const fromSource = [...handshakes.keys()].filter((other) => other.startsWith(`${socket.remoteAddress} `))
    if (fromSource.length >= MAX_HANDSHAKES_PER_SOURCE || handshakes.size >= MAX_HANDSHAKES) {
      const [oldest] = fromSource.length >= MAX_HANDSHAKES_PER_SOURCE ? fromSource : handshakes.keys()
      handshakes.get(oldest!)!.destroy()
      handshakes.delete(oldest!)
    }
    handshakes.set(peer, socket)
    sockets.add(socket)
    socket.once('close', () => {
      if (handshakes.get(peer) === socket) handshakes.delete(peer)
      sockets.delete(socket)
    })
  })
  server.on('tlsClientError', (_, socket) => socket.destroy())
  server.on('secureConnection', (socket) => {
    handshakes.delete(toPeer(socket))
    accept(socket)
  })
  const close = (): void => {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
  return new Promise((resolve, reject) => {
    server.on('error', reject)
    server.listen({ host: address, port }, () => resolve({ port: (server.address() as LinkAddress).port, close }))
  })
}
