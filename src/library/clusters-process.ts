/** The test's handle on the child process that runs its clusters. */
import { execFile, spawn, type ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Wire } from '../client/transport.ts'
import { ownFile } from '../machinery/own-file.ts'
import { StatusError } from '../machinery/status.ts'
import type { Log } from './contract.ts'
import type { Abort, WorkerMessage, Failure, WorkerRequest, Request } from './messages.ts'

/** The minimum major version of Node for the child process. */
const MIN_NODE_MAJOR = 26

interface PendingRequest {
  value(value: unknown): void
  error(error: Error): void
  piece?(text: string): void
}

export class ClustersProcess {
  readonly #child: ChildProcess
  readonly #waiting = new Map<number, PendingRequest>()
  readonly #log: Log | undefined
  readonly #onWarning: ((message: string) => void) | undefined
  readonly #endHandlers: (() => void)[] = []
  readonly #exited: Promise<void>
  #last = 0
  #ended: Error | undefined

  static async start(log: Log | undefined, onWarning?: (message: string) => void): Promise<ClustersProcess> {
    const { NODE_OPTIONS: _, NODE_TEST_CONTEXT: __, NODE_V8_COVERAGE: ___, ...env } = process.env
    const worker = fileURLToPath(ownFile(import.meta.url, 'library/worker'))
    const child = spawn(await findNodeBinary(env), [worker], { env, stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
    return new ClustersProcess(child, log, onWarning)
  }

  private constructor(child: ChildProcess, log: Log | undefined, onWarning?: (message: string) => void) {
    this.#child = child
    this.#onWarning = onWarning
    this.#log = log
    child.on('message', (message) => this.#handleMessage(message as WorkerMessage))
    this.#exited = new Promise((resolve) => {
      const lost = (error: Error): void => {
        // Requests fail with the error; informers would stop without a trace.
        if (this.#ended === undefined) this.warn(error.message)
        this.#end(error)
        resolve()
      }
      child.on('error', lost)
      child.once('exit', (code, signal) => lost(new Error(`the clusters' process exited with ${signal ?? code}`)))
    })
    // A test that forgets to close its clusters still exits, and the child process exits with it.
    child.unref()
    child.channel?.unref()
  }

  request<T>(request: WorkerRequest, signal?: AbortSignal): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      this.#sendRequest(request, { value: (value) => resolve(value as T), error: reject }, signal)
    })
  }

  /** Returns a wire that forwards requests to the API server of one cluster. */
  wire(cluster: number, server: string): Wire {
    return {
      server,
      call: async ({ signal, guard, ...call }) => {
        guard?.()
        return this.#logged(server, call, this.request({ do: 'call', cluster, call: preferJson(call) }, signal))
      },
      open: ({ signal, ...call }) =>
        this.#logged(server, call, this.stream({ do: 'open', cluster, call: preferJson(call) }, signal)),
      close: () => Promise.resolve(),
    }
  }

  /** Whether the process was stopped or has exited. */
  get ended(): boolean {
    return this.#ended !== undefined
  }

  /** Calls `handler` when the process is stopped or exits, before pending requests fail. */
  onEnd(handler: () => void): void {
    if (this.ended) handler()
    else this.#endHandlers.push(handler)
  }

  stop(): Promise<void> {
    this.#end(new Error('the host cluster is closed'))
    this.#child.ref()
    if (this.#child.connected) this.#child.disconnect()
    return this.#exited
  }

  async #logged<T>(server: string, { method, path }: Request, response: Promise<T>): Promise<T> {
    const started = performance.now()
    const log = (result: string): void =>
      this.#log?.debug(`${method} ${server}${path}: ${result} (${Math.round(performance.now() - started)} ms)`)
    try {
      const value = await response
      log('ok')
      return value
    } catch (error) {
      log(error instanceof StatusError ? `${error.code} ${error.reason}` : String(error))
      throw error
    }
  }

  /** Resolves when the stream is open. Each chunk is one message of the clusters' process. */
  async stream(request: WorkerRequest, signal?: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const pieces: Uint8Array[] = []
    let outcome: { readonly error?: Error } | undefined
    let wake = (): void => undefined
    let id = 0
    await new Promise<void>((resolve, reject) => {
      const end = (how: { readonly error?: Error }): void => {
        outcome = how
        wake()
      }
      const waiting: PendingRequest = {
        value: () => end({}),
        error: (error) => {
          end({ error })
          reject(error)
        },
        // The first chunk is empty and signals that the stream is open.
        piece: (text) => {
          if (text !== '') pieces.push(Buffer.from(text))
          resolve()
          wake()
        },
      }
      id = this.#sendRequest(request, waiting, signal)
    })
    const abort = (): void => this.#abort(id)
    return (async function* () {
      try {
        for (;;) {
          const piece = pieces.shift()
          if (piece !== undefined) yield piece
          else if (outcome?.error !== undefined) throw outcome.error
          else if (outcome !== undefined) return
          else await new Promise<void>((resolve) => (wake = resolve))
        }
      } finally {
        if (outcome === undefined) abort()
      }
    })()
  }

  #sendRequest(request: WorkerRequest, waiting: PendingRequest, signal?: AbortSignal): number {
    const id = ++this.#last
    if (signal?.aborted === true || this.#ended !== undefined) {
      waiting.error(this.#ended ?? (signal!.reason as Error))
      return id
    }
    const abort = (): void => {
      this.#abort(id)
      waiting.error(signal!.reason as Error)
    }
    signal?.addEventListener('abort', abort, { once: true })
    const done = (): void => {
      signal?.removeEventListener('abort', abort)
      this.#forget(id)
    }
    this.#waiting.set(id, {
      ...waiting,
      value: (value) => (done(), waiting.value(value)),
      error: (error) => (done(), waiting.error(error)),
    })
    this.#child.channel?.ref()
    this.#send({ id, ...request })
    return id
  }

  #abort(id: number): void {
    if (!this.#waiting.has(id)) return
    this.#forget(id)
    this.#send({ abort: id })
  }

  /** A message can only be lost when the process exits, and the exit fails every pending request. */
  #send(message: (WorkerRequest & { readonly id: number }) | Abort): void {
    this.#child.send(message, () => undefined)
  }

  /** Reports to `onWarning`, else to the log, else as a process warning. */
  warn(message: string): void {
    if (this.#onWarning !== undefined) this.#onWarning(message)
    else if (this.#log === undefined) process.emitWarning(message, 'TenantryWarning')
    else this.#log.warn(message)
  }

  #forget(id: number): void {
    this.#waiting.delete(id)
    if (this.#waiting.size === 0) this.#child.channel?.unref()
  }

  #handleMessage(message: WorkerMessage): void {
    if ('warning' in message) return this.warn(message.warning)
    // `console` would print a missing argument as "undefined".
    if ('log' in message) return this.#log?.[message.log](message.msg, ...(message.fields ? [message.fields] : []))
    const waiting = this.#waiting.get(message.id)
    if ('piece' in message) waiting?.piece?.(message.piece)
    else if ('error' in message) waiting?.error(decodeError(message.error))
    else waiting?.value(message.value)
  }

  #end(error: Error): void {
    this.#ended ??= error
    for (const handler of this.#endHandlers.splice(0)) handler()
    for (const waiting of this.#waiting.values()) waiting.error(error)
  }
}

/** The channel carries text, so a response must not be protobuf. */
function preferJson(call: Request): Request {
  return call.accept?.includes('protobuf') === true ? { ...call, accept: 'application/json' } : call
}

function decodeError({ message, code, status }: Failure): Error {
  if (status !== undefined) return new StatusError(status)
  return Object.assign(new Error(message), code !== undefined && { code })
}

/** Returns the path of a recent enough Node: the running one, or the one that bin/runtime.js finds. */
async function findNodeBinary(env: NodeJS.ProcessEnv): Promise<string> {
  if (Number(process.versions.node.split('.')[0]) >= MIN_NODE_MAJOR) return process.execPath
  const program = ownFile(import.meta.url, 'index')
  const script = fileURLToPath(new URL('../bin/runtime.js', program))
  const { stdout } = await promisify(execFile)(process.execPath, [script], { env })
  return stdout
}
