/**
 * Runs the database on the event loop, behind the interface of a worker. A process that rarely writes is 10 MiB smaller
 * without a second isolate. In exchange, each sync blocks the event loop for a few milliseconds.
 */
import type { DatabaseOptions, Reply, Request } from './protocol.ts'
import { serve } from './serve.ts'

/** The part of a worker's interface that `DatabaseThread` uses. */
export interface WorkerLike {
  postMessage(request: Request): void
  on(event: 'message', handler: (reply: Reply) => void): unknown
  ref(): void
  unref(): void
  terminate(): Promise<unknown>
}

export class InProcessWorker implements WorkerLike {
  #onRequest: (request: Request) => void = () => undefined
  #onReply: (reply: Reply) => void = () => undefined

  constructor(options: DatabaseOptions) {
    serve(options, {
      // Lets other work run between two commits.
      postMessage: (reply) => void setImmediate(() => this.#onReply(reply)),
      on: (_, handler) => (this.#onRequest = handler),
      close: () => undefined,
    })
  }

  postMessage(request: Request): void {
    this.#onRequest(request)
  }

  on(_: 'message', handler: (reply: Reply) => void): void {
    this.#onReply = handler
  }

  ref(): void {}

  unref(): void {}

  async terminate(): Promise<void> {}
}
