/** Sends a request with a whole body through undici, which takes much less CPU time than node:http and its streams. */
import type { IncomingMessage } from 'node:http'
import type { Dispatcher } from 'undici'
import type { StreamedRequest } from '../../apiserver/dial/streamed.ts'

export interface ShortRequest extends Omit<StreamedRequest, 'body'> {
  readonly body: Buffer | undefined
}

/** The part of node:http's response that both ways of sending provide. */
export interface BackendResponse extends AsyncIterable<Buffer> {
  readonly statusCode?: number | undefined
  readonly headersDistinct: IncomingMessage['headersDistinct']
  /** Whether all of the body has arrived. */
  readonly complete: boolean
  destroy(): void
}

/** The connection pauses while this many bytes are unread. */
const BATCH_BYTES = 128 << 10

/** An aggregated server may stream a response that is not a watch. */
export const isDocumentType = (type = ''): boolean => /json|yaml|protobuf/.test(type) && !type.includes('stream')

/** @throws Error when the server is unreachable or disconnects before its response starts */
export function sendShort(pool: Dispatcher, { signal, ...request }: ShortRequest): Promise<BackendResponse> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    pool.dispatch(request as Dispatcher.DispatchOptions, new ShortResponse(signal, resolve, reject))
  })
}

/** Yields a document in batches, because kube-apiserver sends a list in pieces of a few KiB. */
class ShortResponse implements Dispatcher.DispatchHandler, BackendResponse {
  statusCode = 0
  readonly headersDistinct: BackendResponse['headersDistinct'] = Object.create(null) as Record<string, string[]>
  complete = false
  readonly #signal: AbortSignal
  readonly #resolve: (response: BackendResponse) => void
  readonly #reject: (error: Error) => void
  readonly #onAbort = (): void => this.destroy()
  #controller: Dispatcher.DispatchController | undefined
  #error: Error | undefined
  #isDocument = false
  #pieces: Buffer[] = []
  #size = 0
  #wake: (() => void) | undefined

  constructor(signal: AbortSignal, resolve: (response: BackendResponse) => void, reject: (error: Error) => void) {
    this.#signal = signal
    this.#resolve = resolve
    this.#reject = reject
    signal.addEventListener('abort', this.#onAbort)
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer> {
    for (;;) {
      if (this.#error !== undefined) throw this.#error
      if (this.#hasBatch) yield this.#takeBatch()
      else if (this.complete) return
      else await new Promise<void>((resolve) => (this.#wake = resolve))
    }
  }

  destroy(): void {
    const error = new Error('the request was aborted')
    this.#fail(error)
    this.#controller?.abort(error)
  }

  onRequestStart(controller: Dispatcher.DispatchController): void {
    this.#controller = controller
    // The client has left while the request was waiting for a connection.
    if (this.#error !== undefined) controller.abort(this.#error)
  }

  onResponseStart(_: unknown, code: number, headers: Record<string, string | string[] | undefined>): void {
    if (code < 200) return
    this.statusCode = code
    for (const [name, value = []] of Object.entries(headers))
      this.headersDistinct[name] = typeof value === 'string' ? [value] : value
    this.#isDocument = isDocumentType(this.headersDistinct['content-type']?.[0])
    this.#resolve(this)
  }

  onResponseData(controller: Dispatcher.DispatchController, piece: Buffer): void {
    this.#pieces.push(piece)
    this.#size += piece.length
    if (this.#size >= BATCH_BYTES) controller.pause()
    if (this.#hasBatch) this.#wake?.()
  }

  onResponseEnd(): void {
    this.complete = true
    this.#finish()
  }

  onResponseError(_: unknown, error: Error): void {
    this.#fail(error)
  }

  get #hasBatch(): boolean {
    return this.#size >= (this.#isDocument && !this.complete ? BATCH_BYTES : 1)
  }

  #takeBatch(): Buffer {
    const batch = this.#pieces.length === 1 ? this.#pieces[0]! : Buffer.concat(this.#pieces, this.#size)
    this.#pieces = []
    this.#size = 0
    this.#controller!.resume()
    return batch
  }

  #fail(error: Error): void {
    this.#error ??= error
    this.#reject(error)
    this.#finish()
  }

  #finish(): void {
    this.#signal.removeEventListener('abort', this.#onAbort)
    this.#wake?.()
  }
}
