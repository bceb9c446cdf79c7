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
  readonly #sessions = new Map<string, ClientHttp2Session>()
  readonly #workers: Promise<void>[]
  #tokens = 0
  #isStopped = false

  constructor(kubeconfig: string, addresses: readonly string[]) {
    this.#connection = parseKubeconfig(kubeconfig)
    this.#workers = addresses.flatMap((address) => [this.#keepWriting(address), this.#keepReading(address)])
  }

  /** Adds a read that began at `start` and ends now. */
  recordRead(via: string, start: number, { data }: Counter): void {
    const value = { count: Number(data.count ?? 0), token: data.token ?? '' }
    this.history.push({ type: 'read', outcome: 'ok', via, start, end: performance.now(), ...value })
  }

  async #read(via: string): Promise<Counter | undefined> {
    const start = performance.now()
    const { status, body } = await this.#send(via, 'GET')
    if (status !== 200) return undefined
    const object = JSON.parse(body)
    this.recordRead(via, start, object)
    return object
  }

  /** Reads do not wait for each other, so a frozen replica gets requests that began after its successor's writes. */
  async #keepReading(via: string): Promise<void> {
    const open = new Set<Promise<unknown>>()
    for (; !this.#isStopped; await delay(200)) {
      if (open.size >= MAX_OPEN_READS) continue
      const read: Promise<unknown> = this.#read(via).then(() => open.delete(read))
      open.add(read)
    }
  }

  async #keepWriting(via: string): Promise<void> {
    for (; !this.#isStopped; await delay(100)) {
      const object = this.isWriting ? await this.#read(via) : undefined
      if (object === undefined || !this.isWriting) continue
      const [count, token] = [Number(object.data.count ?? 0) + 1, `t${++this.#tokens}`]
      const write = { type: 'write', via, count, token, start: performance.now(), end: Infinity, outcome: 'unknown' }
      this.history.push(write as Operation)
      const { status } = await this.#send(via, 'PUT', { ...object, data: { count: String(count), token } })
      const outcome = status === 200 ? 'ok' : status === 409 || status === 503 ? 'rejected' : 'unknown'
      Object.assign(write, { end: performance.now(), outcome })
      if (outcome === 'ok') this.acknowledged++
    }
  }

  /** Resolves with the status 0 if no complete response arrives. */
  #send(address: string, method: string, object?: object): Promise<{ status: number; body: string }> {
    return new Promise((resolve) => {
      let [status, body] = [0, '']
      const headers = { ':method': method, ':path': PATH, 'content-type': 'application/json' }
      const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
      const stream = this.#getSession(address).request(headers, { endStream: object === undefined, signal })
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
    for (const session of this.#sessions.values()) session.destroy()
    await Promise.all(this.#workers)
    for (const session of this.#sessions.values()) session.destroy()
  }
}
