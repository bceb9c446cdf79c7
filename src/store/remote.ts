/**
 * A backend across a channel of messages. A dedicated control plane commits through its manager this way, and a worker
 * through its supervisor, so neither needs the database's credentials or a connection of its own.
 */
import {
  UnknownOutcomeError,
  type Backend,
  type Committed,
  type CopyRequest,
  type CopyResult,
  type Opened,
  type Page,
  type RangeRecord,
} from './backend.ts'
import { copyBytes } from './bytes.ts'
import type { RangeSummary } from './contract.ts'
import { StoreError, type StoreErrorCode } from './error.ts'
import type { Usage } from './usage.ts'

/** One end of a channel, such as a ChildProcess. The channel may carry other messages too. */
export interface MessagePort {
  readonly connected: boolean
  /** Whether messages may contain bytes. @default they are JSON, and bytes travel as base64 */
  readonly isBinary?: boolean
  send(message: object, callback: (error: Error | null) => void): unknown
  on(event: 'message' | 'disconnect', listener: (message: unknown) => void): unknown
}

type WireBytes = string | Uint8Array

type Call =
  | {
      readonly method: 'commit'
      readonly opens: readonly RangeRecord[]
      readonly rows: WireBytes
      readonly drops: readonly string[]
    }
  | { readonly method: 'page'; readonly range: number; readonly after: string }
  | { readonly method: 'measure' | 'describe'; readonly id: string }
  | { readonly method: 'copy'; readonly request: CopyRequest }
  | { readonly method: 'ids' | 'check' }

interface WireError {
  readonly code: StoreErrorCode
  readonly message: string
}

type Wire<T extends Page> = Omit<T, 'rows'> & { readonly rows: WireBytes }

interface WireCommitted {
  readonly opened: readonly Wire<Opened>[]
  readonly rejected: readonly (readonly [number, WireError])[]
  readonly problem?: WireError
}

interface Request {
  readonly storeRequest: number
  readonly call: Call
}

/** After an error with the code `unknown`, a second response with the same number brings the outcome. */
interface Response {
  readonly storeResponse: number
  readonly result?: unknown
  readonly error?: WireError
}

export const isStoreRequest = (message: unknown): message is Request => Object.hasOwn(message as object, 'storeRequest')

function encode({ isBinary }: MessagePort, buffer: ArrayBufferLike, length?: number): WireBytes {
  return isBinary === true ? new Uint8Array(buffer, 0, length) : Buffer.from(buffer, 0, length).toString('base64')
}

function decode(bytes: WireBytes): ArrayBuffer {
  return copyBytes(bytes instanceof Uint8Array ? bytes : Buffer.from(bytes, 'base64')).buffer as ArrayBuffer
}

function encodeError(error: unknown): WireError {
  return error instanceof StoreError
    ? { code: error.code, message: error.message }
    : { code: 'failed', message: String(error) }
}

function encodeCommitted(port: MessagePort, { opened, rejected = new Map(), problem }: Committed): WireCommitted {
  return {
    opened: opened.map((one) => ({ ...one, rows: encode(port, one.rows) })),
    rejected: [...rejected].map(([number, error]) => [number, encodeError(error)]),
    ...(problem && { problem: encodeError(problem) }),
  }
}

function decodeCommitted(result: unknown): Committed {
  const { opened, rejected, problem } = result as WireCommitted
  const errors = rejected.map(([number, { code, message }]) => [number, new StoreError(code, message)] as const)
  return {
    opened: opened.map((one) => ({ ...one, rows: decode(one.rows) })),
    ...(errors.length > 0 && { rejected: new Map(errors) }),
    ...(problem && { problem: new StoreError(problem.code, problem.message) }),
  }
}

/** Serves a backend to the other end of a channel. */
export function serveBackend(backend: Backend, port: MessagePort): void {
  const respond = async (storeResponse: number, work: Promise<unknown>): Promise<void> => {
    // A failed send means that the other process has exited.
    const send = (response: Response): unknown => port.send(response, () => undefined)
    try {
      send({ storeResponse, result: await work })
    } catch (error) {
      send({ storeResponse, error: encodeError(error) })
      if (!(error instanceof UnknownOutcomeError)) return
      const outcome = error.outcome.then((committed) => encodeCommitted(port, committed))
      await respond(storeResponse, outcome)
    }
  }
  port.on('message', (message) => {
    if (isStoreRequest(message)) void respond(message.storeRequest, execute(backend, port, message.call))
  })
}

async function execute(backend: Backend, port: MessagePort, call: Call): Promise<unknown> {
  switch (call.method) {
    case 'commit': {
      const buffer = decode(call.rows)
      const { opens, drops } = call
      return encodeCommitted(port, await backend.commit({ opens, rows: { buffer, length: buffer.byteLength }, drops }))
    }
    case 'page': {
      const { rows, more } = await backend.page(call.range, Buffer.from(call.after, 'base64'))
      return { rows: encode(port, rows), more }
    }
    case 'measure':
      return backend.measure(call.id)
    case 'describe':
      return (backend.describe ?? rejectConfined).call(backend, call.id)
    case 'copy':
      return (backend.copy ?? rejectConfined).call(backend, call.request)
    default:
      return call.method === 'ids' ? backend.ids() : backend.check()
  }
}

const rejectConfined = (): Promise<never> =>
  Promise.reject(new StoreError('failed', 'this store has only one keyspace'))

/** Returns the backend that the other end of a channel serves. @param onFenced see the StoreError `fenced` */
export function connectBackend(port: MessagePort, onFenced: (error: StoreError) => void): Backend {
  const pending = new Map<number, PromiseWithResolvers<unknown>>()
  let lastRequest = 0
  let closed: StoreError | undefined
  const expect = (number: number): Promise<unknown> => {
    const response = Promise.withResolvers<unknown>()
    pending.set(number, response)
    return response.promise
  }
  const request = (call: Call): Promise<unknown> => {
    if (closed !== undefined) return Promise.reject(closed)
    // A failed send is followed by the event `disconnect`.
    port.send({ storeRequest: ++lastRequest, call } satisfies Request, () => undefined)
    return expect(lastRequest)
  }
  const finishCommit = (result: unknown): Committed => {
    const committed = decodeCommitted(result)
    for (const error of committed.rejected?.values() ?? []) if (error.code === 'fenced') onFenced(error)
    return committed
  }
  port.on('message', (message) => {
    const { storeResponse: number, result, error } = message as Response
    const response = pending.get(number)
    if (response === undefined) return
    pending.delete(number)
    if (error?.code === 'fenced') onFenced(new StoreError(error.code, error.message))
    if (error === undefined) response.resolve(result)
    else if (error.code !== 'unknown') response.reject(new StoreError(error.code, error.message))
    else response.reject(new UnknownOutcomeError(error.message, expect(number).then(finishCommit)))
  })
  port.on('disconnect', () => {
    closed = new StoreError('closed', 'the manager has disconnected')
    // The manager may have sent a pending commit to the database.
    for (const { reject } of pending.values()) reject(new UnknownOutcomeError(closed.message, Promise.reject(closed)))
    pending.clear()
  })
  return {
    get isDead() {
      return closed !== undefined
    },
    commit: ({ opens, rows, drops }) =>
      request({ method: 'commit', opens, rows: encode(port, rows.buffer, rows.length), drops }).then(finishCommit),
    async page(range, after) {
      const page = (await request({
        method: 'page',
        range,
        after: Buffer.from(after).toString('base64'),
      })) as Wire<Page>
      return { rows: decode(page.rows), more: page.more }
    },
    ids: () => request({ method: 'ids' }) as Promise<readonly string[]>,
    measure: (id) => request({ method: 'measure', id }) as Promise<Usage>,
    describe: (id) => request({ method: 'describe', id }) as Promise<RangeSummary | undefined>,
    copy: (copy) => request({ method: 'copy', request: copy }) as Promise<CopyResult>,
    check: async () => void (await request({ method: 'check' })),
    close: () => Promise.resolve(),
  }
}
