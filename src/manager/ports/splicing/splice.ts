/** Copies the bytes of a forwarded connection, in a relay process or in the manager. */
import type { OnReadOpts, Socket } from 'node:net'

const CLOSE_GRACE_PERIOD_MS = 5000
/** A connection keeps the small read buffer until one read fills it, so most watches never get the large one. */
const READ_BUFFER_BYTES = { small: 4 << 10, large: 64 << 10 } as const

/**
 * Returns a socket whose reads each overwrite the previous chunk. With a new buffer for each chunk, the responses of one busy
 * cluster cause several full garbage collections per second.
 */
export function createWithReusedBuffer(create: (onread: OnReadOpts) => Socket): Socket {
  let buffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES.small)
  const callback = (bytes: number): boolean => {
    socket.emit('data', buffer.subarray(0, bytes))
    if (bytes === buffer.length && bytes < READ_BUFFER_BYTES.large)
      buffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES.large)
    return true
  }
  const socket = create({ buffer: () => buffer, callback })
  return socket.on('error', () => undefined)
}

export interface SpliceOptions {
  /** What another process has already read from the client, which must be paused. */
  readonly head?: Buffer | undefined
  /** Is called for each chunk of the client. False closes the connection, and a promise holds the chunk back. @default true */
  readonly admit?: (() => boolean | Promise<boolean>) | undefined
  /** Is called for each chunk in either direction. Returns a promise if the next chunk must wait for a time slice. */
  readonly yieldIfDue?: (() => Promise<void> | undefined) | undefined
}

/** Copies bytes both ways. When one side closes, the other closes after it has sent what it received. */
export function spliceToPeer(client: Socket, peer: Socket, { head, admit, yieldIfDue }: SpliceOptions = {}): void {
  if (client.destroyed) peer.destroy()
  if (peer.destroyed) client.destroy()
  client.once('end', () => peer.end()).once('close', () => peer.destroySoon())
  // An HTTP/2 client writes while it reads. A closed socket would answer with a reset, which discards the unsent bytes.
  peer.once('end', () => client.end()).once('close', () => destroyAfterGracePeriod(client.end().resume()))
  const copy = (from: Socket, to: Socket, chunk: Buffer): void => {
    const slice = yieldIfDue?.()
    const written = to.writable ? new Promise((resolve) => to.write(chunk, resolve)) : undefined
    if (slice === undefined && to.writableLength === 0) return void from.resume()
    from.pause()
    void Promise.all([slice, written]).then(() => from.resume())
  }
  const decide = (isAdmitted: boolean, chunk: Buffer): void => {
    if (isAdmitted) return copy(client, peer, chunk)
    client.destroy()
    peer.destroy()
  }
  client.on('data', (chunk: Buffer) => {
    const verdict = !peer.writable || (admit?.() ?? true)
    if (typeof verdict === 'boolean') return decide(verdict, chunk)
    client.pause()
    void verdict.then((isAdmitted) => decide(isAdmitted, chunk))
  })
  peer.on('data', (chunk: Buffer) => copy(peer, client, chunk))
  // A resume starts a read in the next tick even after a pause, and that read would overwrite a chunk that is held back.
  if (head === undefined) client.resume()
  else client.emit('data', head)
  peer.resume()
}

/** Bounds the time in which a client can read the bytes that are on their way to it. */
export function destroyAfterGracePeriod(client: Socket): void {
  if (client.destroyed) return
  const timer = setTimeout(() => client.destroy(), CLOSE_GRACE_PERIOD_MS)
  client.once('close', () => clearTimeout(timer))
}
