/** One connection to one of several addresses; with TLS, the checks are those of Go's client. */
import { connect as connectTcp, isIP } from 'node:net'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { checkServerIdentity, connect } from 'node:tls'
import type { ConnectionOptions, SecureContext, TLSSocket } from 'node:tls'
import type { EgressPolicy } from './egress-policy.ts'
import { certificateFailure, connectFailure } from './errors.ts'
import type { Lookup } from './lookup.ts'

export interface Target {
  readonly address: string
  /**
   * Whether the connection must stay on this machine. If so, the socket binds to the destination address, which the
   * kernel allows only for local addresses.
   */
  readonly localOnly: boolean
}

export interface PlainOptions {
  /** Tried in this order. */
  readonly targets: readonly Target[]
  readonly port: number
  readonly signal: AbortSignal
}

export interface SecureOptions extends PlainOptions {
  /** The name that the certificate must be valid for. It is also sent as SNI unless it is an IP address. */
  readonly serverName: string
  readonly context: SecureContext
  readonly insecure: boolean
  /** Milliseconds since the epoch. */
  now(): number
}

/** `1.2.3.4:443`, `[::1]:443` */
export const joinHostPort = (host: string, port: number): string => `${host.includes(':') ? `[${host}]` : host}:${port}`

/** @throws Error with Go's message; as in Go, the first address's error if no address is reachable */
export const connectTls = (options: SecureOptions): Promise<TLSSocket> =>
  firstOf(options, (target) => connectTo(target, options))

/** Starts TLS over an established connection and takes ownership of it. @throws Error as {@link connectTls} */
export async function startTls(
  stream: Duplex,
  port: number,
  options: Omit<SecureOptions, 'targets' | 'port'>,
): Promise<TLSSocket> {
  try {
    return await shake({ socket: stream }, options, (error) =>
      connectFailure(error, joinHostPort(options.serverName, port)),
    )
  } catch (error) {
    stream.destroy()
    throw error
  }
}

/** Connects without TLS. */
export const connectPlainly = (options: PlainOptions): Promise<Socket> =>
  firstOf(options, (target) => plainTo(target, options))

async function firstOf<S>({ targets, signal }: PlainOptions, to: (target: Target) => Promise<S>): Promise<S> {
  let first: Error | undefined
  for (const target of targets) {
    try {
      return await to(target)
    } catch (error) {
      signal.throwIfAborted()
      first ??= error as Error
    }
  }
  throw first ?? new Error('no address')
}

const ends = ({ address, localOnly }: Target, port: number) => ({
  host: address,
  port,
  noDelay: true,
  ...(localOnly && { localAddress: address }),
})

/** Builds the error for a failed connection. */
function toDialError(error: unknown, { address, localOnly }: Target, port: number): Error {
  const isNotLocal = localOnly && (error as { code?: string }).code === 'EADDRNOTAVAIL'
  return isNotLocal ? egressDenied(address, port) : connectFailure(error, joinHostPort(address, port))
}

/** The egress policy forbids the address. */
export class EgressDeniedError extends Error {}

export const egressDenied = (host: string, port: number): Error =>
  new EgressDeniedError(`dial tcp ${joinHostPort(host, port)}: this cluster may not connect to this address`)

/** Returns the addresses of a host that the policy allows. @throws Error if there is none */
export async function resolveTargets(
  host: string,
  port: number,
  { policy, lookup }: { readonly policy: EgressPolicy; readonly lookup: Lookup },
): Promise<Target[]> {
  const targets = (isIP(host) === 0 ? await lookup(host, policy.allowsDns) : [host])
    .filter((address) => policy.classify(address) !== 'no')
    .map((address) => ({ address, localOnly: policy.classify(address) === 'local' }))
  if (targets.length === 0) throw egressDenied(host, port)
  return targets
}

function plainTo(target: Target, { port, signal }: PlainOptions): Promise<Socket> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<Socket>()
  const socket = connectTcp(ends(target, port))
  const fail = (error: Error) => {
    signal.removeEventListener('abort', abort)
    socket.on('error', () => undefined).destroy()
    reject(error)
  }
  const abort = () => fail(signal.reason as Error)
  const failed = (error: Error) => fail(toDialError(error, target, port))
  signal.addEventListener('abort', abort, { once: true })
  socket.once('error', failed)
  socket.once('connect', () => {
    socket.off('error', failed)
    signal.removeEventListener('abort', abort)
    resolve(socket)
  })
  return promise
}

const connectTo = (target: Target, options: SecureOptions): Promise<TLSSocket> =>
  shake(ends(target, options.port), options, (error) => toDialError(error, target, options.port))

function shake(
  connectOptions: ConnectionOptions,
  { serverName, context, insecure, signal, now }: Omit<SecureOptions, 'targets' | 'port'>,
  failure: (error: Error) => Error,
): Promise<TLSSocket> {
  signal.throwIfAborted()
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>()
  const name = isIP(serverName) === 0 ? serverName : ''
  const socket = connect({
    ...connectOptions,
    servername: name,
    secureContext: context,
    ALPNProtocols: ['http/1.1'],
    minVersion: 'TLSv1.2',
    // Verified below, where the certificate is still accessible.
    rejectUnauthorized: false,
    checkServerIdentity: (_, certificate) => checkServerIdentity(serverName, certificate),
  })
  const fail = (error: Error) => {
    signal.removeEventListener('abort', abort)
    // Later errors are irrelevant, but must not be unhandled.
    socket.on('error', () => undefined)
    socket.destroy()
    reject(error)
  }
  const abort = () => fail(signal.reason as Error)
  const failed = (error: Error) => fail(failure(error))
  const closed = () => fail(new Error('EOF'))
  signal.addEventListener('abort', abort, { once: true })
  socket.once('error', failed)
  socket.once('close', closed)
  socket.once('secureConnect', () => {
    socket.off('error', failed)
    socket.off('close', closed)
    if (!insecure && !socket.authorized) {
      fail(certificateFailure(String(socket.authorizationError), socket, serverName, now()))
      return
    }
    signal.removeEventListener('abort', abort)
    resolve(socket)
  })
  return promise
}
