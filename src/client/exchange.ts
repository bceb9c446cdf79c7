/** Sends one request and buffers its response with an undici dispatch handler, which avoids the cost of a stream. */
import type { Dispatcher } from 'undici'
import type { Guard } from './contract.ts'

export interface BufferedResponse {
  readonly code: number
  /** A protobuf body is decoded as latin1, one character per byte. */
  readonly text: string
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

/** No connection could be established, so the request was not sent. */
export class NotSentError extends Error {
  readonly code: string | undefined

  constructor(cause: Error & { readonly code?: string }) {
    super(cause.message, { cause })
    this.code = cause.code
  }
}

/** The request's guard threw, so the request was not sent. */
export class GuardRejectedError extends Error {
  constructor(cause: unknown) {
    super('the request was stopped by its guard', { cause })
  }
}

/**
 * Sends a request and returns the whole response.
 *
 * @throws undici's error, NotSentError, GuardRejectedError, or the reason of `signal`. A partial response is discarded.
 */
export function exchange(
  dispatcher: Dispatcher,
  options: Dispatcher.DispatchOptions,
  signal: AbortSignal | undefined,
  guard?: Guard,
): Promise<BufferedResponse> {
  if (signal?.aborted === true) return Promise.reject(signal.reason as Error)
  return new Promise((resolve, reject) => {
    dispatcher.dispatch(options, new Collector(resolve, reject, signal, guard))
  })
}

/** The prefix of every protobuf response. */
export const PROTOBUF_MAGIC = 'k8s\0'

export function decodeBody(bytes: Buffer): string {
  return bytes.toString(bytes.toString('latin1', 0, PROTOBUF_MAGIC.length) === PROTOBUF_MAGIC ? 'latin1' : 'utf8')
}

class Collector implements Dispatcher.DispatchHandler {
  readonly #resolve: (response: BufferedResponse) => void
  readonly #reject: (reason: unknown) => void
  readonly #signal: AbortSignal | undefined
  readonly #abort: (() => void) | undefined
  readonly #guard: Guard | undefined
  #guardError: GuardRejectedError | undefined
  #controller: Dispatcher.DispatchController | undefined
  #code = 0
  #headers: BufferedResponse['headers'] = {}
  readonly #chunks: Buffer[] = []

  constructor(
    resolve: (response: BufferedResponse) => void,
    reject: (reason: unknown) => void,
    signal: AbortSignal | undefined,
    guard: Guard | undefined,
  ) {
    this.#guard = guard
    this.#resolve = resolve
    this.#reject = reject
    this.#signal = signal
    if (signal === undefined) return
    this.#abort = () => {
      // Without a controller the request is still waiting for a connection. The caller is released at once.
      this.#controller?.abort(new Error('the request was aborted', { cause: signal.reason }))
      reject(signal.reason)
    }
    signal.addEventListener('abort', this.#abort, { once: true })
  }

  /** The request has a connection, and is written next unless this method throws. */
  onRequestStart(controller: Dispatcher.DispatchController): void {
    try {
      this.#guard?.()
    } catch (error) {
      throw (this.#guardError = new GuardRejectedError(error))
    }
    this.#controller = controller
    if (this.#signal?.aborted === true) this.#abort?.()
  }

  onResponseStart(_: Dispatcher.DispatchController, code: number, headers: BufferedResponse['headers']): void {
    this.#code = code
    this.#headers = headers
  }

  onResponseData(_: Dispatcher.DispatchController, chunk: Buffer): void {
    this.#chunks.push(chunk)
  }

  onResponseEnd(): void {
    this.#release()
    const whole = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks)
    this.#resolve({ code: this.#code, text: decodeBody(whole), headers: this.#headers })
  }

  onResponseError(_: Dispatcher.DispatchController, error: Error): void {
    this.#release()
    if (this.#guardError !== undefined) this.#reject(this.#guardError)
    else if (this.#signal?.aborted === true) this.#reject(this.#signal.reason)
    else this.#reject(this.#controller === undefined ? new NotSentError(error) : error)
  }

  #release(): void {
    if (this.#abort !== undefined) this.#signal?.removeEventListener('abort', this.#abort)
  }
}
