/**
 * Requests between replicas. A connection carries one request:
 *
 *     server: NONCE          client: SIGNATURE JSON          server: ok | no
 *
 * The signature proves that the client has read the server's key from the database. After `ok`, a `forward` request turns
 * the connection into the forwarded one. That has the tenant's own TLS, so the link needs no encryption.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { parseJson } from '../../machinery/codec/json.ts'
import { createWithReusedBuffer } from './splicing/splice.ts'

export interface PeerAddress {
  readonly host: string
  readonly port: number
  readonly key: string
}

export type PeerRequest =
  /** The receiver reads the tables. With `waitsFor`, it answers once it has reconciled the virtual clusters of that shard. */
  | { readonly type: 'sync'; readonly waitsFor?: number | 'all' }
  | { readonly type: 'forward'; readonly cluster: string; readonly client: string; readonly from: string }
  /** The receiver asks the clients of the connections that this replica has forwarded to connect again. */
  | { readonly type: 'drain'; readonly from: string }

/** Resolves with false to refuse. A handler that takes over the socket calls `accept` just before. */
export type PeerHandler = (request: PeerRequest, socket: Socket, accept: () => void) => Promise<boolean>

const MAX_LINE_BYTES = 2048
const HANDSHAKE_TIMEOUT_MS = 5000
/** Tenants' pods can reach the port. At the limit, a new connection closes the oldest unauthenticated one. */
const MAX_HANDSHAKES = 1024
export const TCP_OPTIONS = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 } as const

const sign = (key: string, nonce: string, text: string): string =>
  createHmac('sha256', key).update(`${nonce} ${text}`).digest('hex')

export class PeerServer {
  readonly #key = randomBytes(32).toString('hex')
  readonly #handler: PeerHandler
  readonly #server: Server = createServer(TCP_OPTIONS, (socket) => void this.#serve(socket))
  readonly #handshakes = new Set<Socket>()

  constructor(handler: PeerHandler) {
    this.#handler = handler
  }

  /** @param advertised the address at which other replicas reach this one */
  async listen(address: string, advertised: string, port = 0): Promise<PeerAddress> {
    await once(this.#server.listen({ host: address, port }), 'listening')
    // Accepting may fail for want of file descriptors; the next one may succeed.
    this.#server.on('error', () => undefined)
    return { host: advertised, port: (this.#server.address() as AddressInfo).port, key: this.#key }
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#handshakes) socket.destroy()
  }

  async #serve(socket: Socket): Promise<void> {
    socket.on('error', () => undefined)
    try {
      const request = await this.#authenticate(socket)
      await respondToPeer(socket, (accept) => this.#handler(request, socket, accept))
    } catch {
      socket.destroy()
    }
  }

  async #authenticate(socket: Socket): Promise<PeerRequest> {
    if (this.#handshakes.size >= MAX_HANDSHAKES) {
      const [oldest] = this.#handshakes
      this.#handshakes.delete(oldest!.destroy())
    }
    this.#handshakes.add(socket)
    const nonce = randomBytes(16).toString('hex')
    socket.write(`${nonce}\n`)
    const line = await readLine(socket, HANDSHAKE_TIMEOUT_MS).finally(() => this.#handshakes.delete(socket))
    const text = line.slice(line.indexOf(' ') + 1)
    const [given, expected] = [Buffer.from(line), Buffer.from(`${sign(this.#key, nonce, text)} ${text}`)]
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) throw new Error('wrong signature')
    return parseJson(text) as PeerRequest
  }
}

/** Sends the response to an authenticated request. See {@link PeerHandler}. */
export async function respondToPeer(socket: Socket, handle: (accept: () => void) => Promise<boolean>): Promise<void> {
  let isTaken = false
  const isDone = await handle(() => {
    isTaken = true
    socket.write('ok\n')
  })
  if (!isTaken && !socket.destroyed) socket.resume().end(isDone ? 'ok\n' : 'no\n')
}

export interface PeerTimeouts {
  /** Until the peer has shown that it runs. */
  readonly connectMs: number
  readonly responseMs: number
}

/**
 * Resolves with the paused connection if the peer has accepted the request, and with undefined in every other case. Only a
 * `Splicer` may read from the connection.
 */
export async function callPeer(
  { host, port, key }: PeerAddress,
  request: PeerRequest,
  { connectMs, responseMs }: PeerTimeouts,
): Promise<Socket | undefined> {
  const socket = createWithReusedBuffer((onread) => connect({ host, port, ...TCP_OPTIONS, onread }))
  try {
    const nonce = await readLine(socket, connectMs)
    const text = JSON.stringify(request)
    socket.write(`${sign(key, nonce, text)} ${text}\n`)
    if ((await readLine(socket, responseMs)) === 'ok') return socket
  } catch {
    // The caller decides from the tables whether to try again.
  }
  socket.destroy()
  return undefined
}

/** Reads a line after which the other side waits, so no further bytes are consumed. Leaves the socket paused. */
function readLine(socket: Socket, timeoutMs: number): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>()
  let text = ''
  const onClose = (): void => reject(new Error('the connection was closed'))
  const onData = (bytes: Buffer): void => {
    text += bytes.toString('latin1')
    if (text.endsWith('\n')) resolve(text.slice(0, -1))
    else if (text.length > MAX_LINE_BYTES) socket.destroy()
  }
  const timer = setTimeout(() => socket.destroy(), timeoutMs)
  socket.on('data', onData).once('close', onClose).resume()
  return promise.finally(() => {
    clearTimeout(timer)
    socket.off('data', onData).off('close', onClose).pause()
  })
}
