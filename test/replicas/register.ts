/** Writers and readers of one counter in a virtual cluster, through every replica. They never repeat a request. */
import { connect, type ClientHttp2Session } from 'node:http2'
import { setTimeout as delay } from 'node:timers/promises'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import type { Operation } from './linearizability.ts'

/** The pods of `web` use this ConfigMap, so the syncer copies each value to the host. */
const PATH = '/api/v1/namespaces/default/configmaps/settings'
const REQUEST_TIMEOUT_MS = 30_000
const MAX_OPEN_READS = 100

interface Counter {
  readonly data: { readonly count?: string; readonly token?: string }
}

export class Register implements AsyncDisposable {
  readonly history: Operation[] = []
  /** The number of writes that were acknowledged. */
  acknowledged = 0
  isWriting = true
  readonly #connection
  readonly #pauseMs: number
  readonly #sessions = new Map<string, ClientHttp2Session>()
  readonly #workers: Promise<void>[]
  /** See {@link reconnect}. */
  readonly #earlier = new Set<ClientHttp2Session>()
  #writers = new AbortController()
  #tokens = 0
  #isStopped = false

  /** @param pauseMs between two writes through one address. Reads pause twice as long. */
  constructor(kubeconfig: string, addresses: readonly string[], pauseMs = 100) {
    this.#pauseMs = pauseMs
    this.#connection = parseKubeconfig(kubeconfig)
    this.#workers = addresses.flatMap((address) => [this.#keepWriting(address), this.#keepReading(address)])
  }

  /** Adds a read that began at `start` and ends now. */
  recordRead(via: string, start: number, { data }: Counter): void {
    const value = { count: Number(data.count ?? 0), token: data.token ?? '' }
    this.history.push({ type: 'read', outcome: 'ok', via, start, end: performance.now(), ...value })
  }

  /** Continues on new connections, as a new client would. The earlier ones still get reads for a while. */
  reconnect(): void {
    for (const [via, session] of this.#sessions) {
      this.#earlier.add(session)
      const endsAt = performance.now() + REQUEST_TIMEOUT_MS
      const isOver = () => session.closed || session.destroyed || performance.now() > endsAt
      void this.#keepReading(via, () => (isOver() ? undefined : session)).then(() => session.close())
      session.once('close', () => this.#earlier.delete(session))
    }
    this.#sessions.clear()
    this.#writers.abort()
    this.#writers = new AbortController()
  }

  async #read(via: string, session: ClientHttp2Session, signal?: AbortSignal): Promise<Counter | undefined> {
    const start = performance.now()
    const { status, body } = await this.#send(session, signal)
    if (status !== 200) return undefined
    const object = JSON.parse(body)
    this.recordRead(via, start, object)
    return object
  }

  /** Reads do not wait for each other, so a frozen replica gets requests that began after its successor's writes. */
  async #keepReading(
    via: string,
    getSession = (): ClientHttp2Session | undefined => this.#getSession(via),
  ): Promise<void> {
    const open = new Set<Promise<unknown>>()
    for (; !this.#isStopped; await delay(2 * this.#pauseMs)) {
      const session = getSession()
      if (session === undefined) return
      if (open.size >= MAX_OPEN_READS) continue
      const read: Promise<unknown> = this.#read(via, session).then(() => open.delete(read))
      open.add(read)
    }
  }

  async #keepWriting(via: string): Promise<void> {
    for (; !this.#isStopped; await delay(this.#pauseMs)) {
      const object = this.isWriting ? await this.#read(via, this.#getSession(via), this.#writers.signal) : undefined
      if (object === undefined || !this.isWriting) continue
      const [count, token] = [Number(object.data.count ?? 0) + 1, `t${++this.#tokens}`]
      const write = { type: 'write', via, count, token, start: performance.now(), end: Infinity, outcome: 'unknown' }
      this.history.push(write as Operation)
      const updated = { ...object, data: { count: String(count), token } }
      const { status } = await this.#send(this.#getSession(via), this.#writers.signal, updated)
      const outcome = status === 200 ? 'ok' : status === 409 || status === 503 ? 'rejected' : 'unknown'
      Object.assign(write, { end: performance.now(), outcome })
      if (outcome === 'ok') this.acknowledged++
    }
  }

  /** Resolves with the status 0 if no complete response arrives. */
  #send(session: ClientHttp2Session, stop?: AbortSignal, object?: object): Promise<{ status: number; body: string }> {
    return new Promise((resolve) => {
      let [status, body] = [0, '']
      const headers = { ':method': object ? 'PUT' : 'GET', ':path': PATH, 'content-type': 'application/json' }
      const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
      const stream = session.request(headers, { endStream: object === undefined, signal })
      const abort = () => stream.destroy(new Error('the writer has reconnected'))
      stop?.addEventListener('abort', abort)
      stream.once('close', () => stop?.removeEventListener('abort', abort))
      stream.on('response', (response) => (status = response[':status']!))
      stream.setEncoding('utf8').on('data', (piece) => (body += piece))
      stream.on('error', () => undefined)
      stream.on('close', () =>
        resolve({ status: body.trimEnd().endsWith('}') && stream.rstCode === 0 ? status : 0, body }),
      )
      if (object !== undefined) stream.end(JSON.stringify(object))
    })
  }

  #getSession(address: string): ClientHttp2Session {
    const known = this.#sessions.get(address)
    if (known !== undefined && !known.closed && !known.destroyed) return known
    const { server, ca, clientCertificate: cert, clientKey: key } = this.#connection
    const session = connect(`https://${address}:${new URL(server).port}`, { ca, cert, key })
    this.#sessions.set(
      address,
      session.on('error', () => undefined),
    )
    return session
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    for (const session of [...this.#sessions.values(), ...this.#earlier]) session.destroy()
    await Promise.all(this.#workers)
    for (const session of this.#sessions.values()) session.destroy()
  }
}
