/**
 * Messages and calls in both directions over one connection. Each frame is a 32-bit length and that many bytes; an
 * empty frame is a heartbeat. Anything malformed closes the link.
 */
import { EventEmitter } from 'node:events'
import type { Duplex } from 'node:stream'
import { deserialize, serialize } from 'node:v8'
import { every, type Clock } from '../../../client/clock.ts'
import { FlagsRejectedError } from '../../../cluster/startup/errors.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import { isObject } from '../../../machinery/json-value.ts'
import { isStoreFull, StoreError } from '../../../store/error.ts'
import type { MessagePort } from '../../../store/remote.ts'

const HEADER_BYTES = 4
/** Several times a full commit in base64. */
export const MAX_FRAME_BYTES = 48 << 20
/** A peer that sends requests and reads no response must not fill this process's memory. */
const MAX_BACKLOG_BYTES = 64 << 20
export const HEARTBEAT_INTERVAL_MS = 2000
/** Heartbeats are counted instead of timed, so that a stall of this process is not blamed on the peer. */
export const MAX_SILENT_HEARTBEATS = 6
const CALL_TIMEOUT_MS = 30_000

type Methods<T> = { readonly [K in keyof T]: (parameter: never) => unknown }

/** Without an id, a call gets no reply. */
interface Frame {
  readonly message?: object
  readonly call?: { readonly id?: number; readonly method: string; readonly parameter: unknown }
  readonly reply?: {
    readonly id: number
    readonly result?: unknown
    readonly error?: string
    readonly code?: ErrorCode
  }
}

/** The errors that keep their class across the link. A release that does not know a code reads only the message. */
type ErrorCode = 'full' | 'flags'

function encodeError(error: unknown): { readonly error: string; readonly code?: ErrorCode } {
  const code = isStoreFull(error) ? 'full' : error instanceof FlagsRejectedError ? 'flags' : undefined
  return { error: (error as Error).message, ...(code && { code }) }
}

function decodeError(message: string, code: ErrorCode | undefined): Error {
  if (code === 'full') return new StoreError('full', message)
  return code === 'flags' ? new FlagsRejectedError(message) : new Error(message)
}

function encodeJson(frame: Frame): Buffer {
  const text = JSON.stringify(frame)
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + Buffer.byteLength(text))
  bytes.writeUInt32BE(bytes.write(text, HEADER_BYTES))
  return bytes
}

function encodeBinary(frame: Frame): Buffer {
  const body = serialize(frame)
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + body.length)
  bytes.writeUInt32BE(body.copy(bytes, HEADER_BYTES))
  return bytes
}

export class Link<Remote extends Methods<Remote>> extends EventEmitter implements MessagePort {
  /** Resolves with the reason. */
  readonly closed: Promise<string>
  readonly isBinary: boolean
  readonly #socket: Duplex
  readonly #clock: Clock
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>()
  #handlers: Readonly<Record<string, (parameter: never) => unknown>> = {}
  #lastCall = 0
  #silentHeartbeats = 0
  #chunks: Buffer[] = []
  #bufferedBytes = 0
  /** The size of the next frame with its header, as far as it is known. */
  #neededBytes = HEADER_BYTES
  #reason: string | undefined

  /**
   * @param medium a `pipe` closes when the other process exits, so it needs no heartbeats. A `binary` pipe leads to the same
   * program: its frames have V8's format instead of JSON, and carry the data of many clusters, so they have no size limit.
   */
  constructor(socket: Duplex, clock: Clock, medium: 'network' | 'pipe' | 'binary' = 'network') {
    super()
    this.isBinary = medium === 'binary'
    this.#socket = socket
    this.#clock = clock
    const stopHeartbeats =
      medium === 'network' ? every(clock, HEARTBEAT_INTERVAL_MS, () => this.#sendHeartbeat()) : undefined
    socket.on('error', (error) => this.destroy(error.message))
    socket.on('data', (chunk: Buffer) => {
      try {
        this.#receive(chunk)
      } catch (error) {
        this.destroy(`a message is invalid: ${String(error)}`)
      }
    })
    this.closed = new Promise((resolve) =>
      socket.once('close', () => {
        const reason = (this.#reason ??= 'the other side has closed the connection')
        stopHeartbeats?.()
        for (const { reject } of this.#pending.values()) reject(new Error(reason))
        this.emit('disconnect')
        resolve(reason)
      }),
    )
  }

  get connected(): boolean {
    return this.#socket.writable
  }

  /** The bytes that wait to be sent. */
  get backlogBytes(): number {
    return this.#socket.writableLength
  }

  serve<Local extends Methods<Local>>(handlers: Local): void {
    this.#handlers = handlers
  }

  /** Sends a message, which the other side emits as the event `message`. */
  send(message: object, callback?: (error: Error | null) => void): boolean {
    const isSent = this.#write({ message })
    callback?.(isSent ? null : new Error(this.#reason ?? 'the link is closed'))
    return isSent
  }

  /** Calls a method without waiting for its result. */
  notify<K extends keyof Remote & string>(method: K, parameter: Parameters<Remote[K]>[0]): void {
    this.#write({ call: { method, parameter } })
  }

  /** A call that times out closes the link. @param timeoutMs may be Infinity */
  async call<K extends keyof Remote & string>(
    method: K,
    parameter: Parameters<Remote[K]>[0],
    timeoutMs = CALL_TIMEOUT_MS,
  ): Promise<Awaited<ReturnType<Remote[K]>>> {
    const id = ++this.#lastCall
    const reply = Promise.withResolvers<unknown>()
    this.#pending.set(id, reply)
    const expire = (): void => this.destroy(`the other side has not responded to ${method} for ${timeoutMs / 1000} s`)
    const cancel = timeoutMs === Infinity ? undefined : this.#clock.after(timeoutMs, expire)
    try {
      if (!this.#write({ call: { id, method, parameter } }))
        reply.reject(new Error(this.#reason ?? 'the link is closed'))
      return (await reply.promise) as Awaited<ReturnType<Remote[K]>>
    } finally {
      cancel?.()
      this.#pending.delete(id)
    }
  }

  /** Closes the link after the messages that wait to be sent. */
  end(): void {
    this.#socket.end()
  }

  destroy(reason: string): void {
    this.#reason ??= reason
    this.#socket.destroy()
  }

  #sendHeartbeat(): void {
    if (++this.#silentHeartbeats > MAX_SILENT_HEARTBEATS) this.destroy('the other side has stopped responding')
    else if (this.connected) this.#socket.write(Buffer.alloc(HEADER_BYTES))
  }

  #write(frame: Frame): boolean {
    if (!this.isBinary && this.backlogBytes > MAX_BACKLOG_BYTES)
      this.destroy('the other side does not read its messages')
    if (!this.connected) return false
    this.#socket.write(this.isBinary ? encodeBinary(frame) : encodeJson(frame))
    return true
  }

  #receive(chunk: Buffer): void {
    this.#silentHeartbeats = 0
    this.#chunks.push(chunk)
    this.#bufferedBytes += chunk.length
    while (this.#bufferedBytes >= this.#neededBytes && !this.#socket.destroyed) {
      const bytes = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks)
      const end = HEADER_BYTES + bytes.readUInt32BE()
      if (end > MAX_FRAME_BYTES && !this.isBinary) throw new RangeError(`it has ${end} bytes`)
      const isComplete = bytes.length >= end
      this.#chunks = [isComplete ? bytes.subarray(end) : bytes]
      this.#bufferedBytes = this.#chunks[0]!.length
      this.#neededBytes = isComplete ? HEADER_BYTES : end
      if (!isComplete || end === HEADER_BYTES) continue
      const body = bytes.subarray(HEADER_BYTES, end)
      this.#dispatch((this.isBinary ? deserialize(body) : parseJson(body.toString())) as Frame)
    }
  }

  #dispatch({ message, call, reply }: Frame): void {
    if (isObject(message)) this.emit('message', message)
    else if (isObject(call)) void this.#answer(call)
    else if (!isObject(reply)) throw new TypeError('it is neither a message, a call nor a reply')
    else if (reply.error === undefined) this.#pending.get(reply.id)?.resolve(reply.result)
    else this.#pending.get(reply.id)?.reject(decodeError(reply.error, reply.code))
  }

  async #answer({ id, method, parameter }: NonNullable<Frame['call']>): Promise<void> {
    try {
      if (!Object.hasOwn(this.#handlers, method)) throw new Error(`this release has no method ${method}`)
      const result = await this.#handlers[method]!(parameter as never)
      if (typeof id === 'number') this.#write({ reply: { id, result } })
    } catch (error) {
      if (typeof id === 'number') this.#write({ reply: { id, ...encodeError(error) } })
    }
  }
}
