/** Test fixture: a client that sends the requests of kube-apiserver, with an encoder that the adapter does not share. */
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2'
import { createConnection } from 'node:net'
import { WireReader, WireType, WireWriter } from '../../../machinery/codec/wire.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { StatusError } from '../../../machinery/status.ts'
import { findRejection } from './rejection.ts'

/** The fields of a message by number. */
interface Message {
  readonly [field: number]: number | string | Message
}

function encode(message: Message): Buffer {
  const out = new WireWriter()
  for (const [field, value] of Object.entries(message) as [string, Message[number]][]) {
    if (value === 0 || value === '') continue
    out.tag(Number(field), typeof value === 'number' ? WireType.varint : WireType.bytes)
    if (typeof value === 'number') out.varint(BigInt(value))
    else out.data(typeof value === 'string' ? Buffer.from(value) : encode(value))
  }
  return out.finish()
}

class Decoded {
  readonly #fields: [number, unknown][] = []

  constructor(bytes: Buffer) {
    for (const reader = new WireReader(bytes); !reader.done;) {
      const tag = reader.tag()
      this.#fields.push([tag >>> 3, (tag & 7) === WireType.bytes ? reader.data() : reader.int64()])
    }
  }

  #all = (field: number): unknown[] => this.#fields.flatMap(([number, value]) => (number === field ? [value] : []))
  number = (field: number): number => (this.#all(field)[0] as number | undefined) ?? 0
  text = (field: number): string => (this.#all(field)[0] as Buffer | undefined)?.toString() ?? ''
  messages = (field: number): Decoded[] => this.#all(field).map((bytes) => new Decoded(bytes as Buffer))

  get revision(): number {
    return this.messages(1)[0]!.number(3)
  }
}

export interface Value {
  readonly key: string
  readonly created: number
  readonly revision: number
  readonly text: string
}

const toValue = (kv: Decoded): Value => ({
  key: kv.text(1),
  created: kv.number(2),
  revision: kv.number(3),
  text: kv.text(5),
})
const toRangeEnd = (prefix: string): string => `${prefix.slice(0, -1)}0`

export class Stream {
  readonly #stream: ClientHttp2Stream
  readonly #chunks: AsyncIterator<Buffer>
  #buffered = Buffer.alloc(0)
  #trailers: Record<string, unknown> = {}

  constructor(stream: ClientHttp2Stream) {
    this.#stream = stream.on('trailers', (trailers) => (this.#trailers = trailers)).on('error', () => undefined)
    this.#chunks = stream[Symbol.asyncIterator]()
  }

  send(message: Message): this {
    const bytes = encode(message)
    const prefix = Buffer.alloc(5)
    prefix.writeUInt32BE(bytes.length, 1)
    this.#stream.write(Buffer.concat([prefix, bytes]))
    return this
  }

  end(): this {
    this.#stream.end()
    return this
  }

  /** @throws StatusError for a rejected write, otherwise an Error with `CODE: MESSAGE` */
  async receive(): Promise<Decoded> {
    while (this.#buffered.length < 5 || this.#buffered.length < 5 + this.#buffered.readUInt32BE(1)) {
      const next = await this.#chunks.next()
      if (next.done === true) {
        const message = decodeURIComponent(String(this.#trailers['grpc-message']))
        const status = findRejection(Buffer.from(message))
        throw status === undefined
          ? new Error(`${String(this.#trailers['grpc-status'])}: ${message}`)
          : new StatusError(status)
      }
      this.#buffered = Buffer.concat([this.#buffered, next.value])
    }
    const end = 5 + this.#buffered.readUInt32BE(1)
    const message = new Decoded(this.#buffered.subarray(5, end))
    this.#buffered = this.#buffered.subarray(end)
    return message
  }

  /** Returns the next watch response as `created`, `compacted`, `progress 7` or `put KEY 7 after 5`. */
  async receiveEvent(): Promise<string> {
    const response = await this.receive()
    if (response.number(3) !== 0) return 'created'
    if (response.number(4) !== 0) return response.number(5) > 0 ? 'compacted' : 'canceled'
    const [event] = response.messages(11)
    if (event === undefined) return `progress ${response.revision}`
    const { key, created, revision } = toValue(event.messages(2)[0]!)
    const type = event.number(1) === 1 ? 'delete' : created === revision ? 'create' : 'put'
    return `${type} ${key} ${revision}${event
      .messages(3)
      .map((kv) => ` after ${toValue(kv).revision}`)
      .join('')}`
  }
}

export interface Written {
  readonly succeeded: boolean
  readonly revision: number
  /** After a conflict. */
  readonly current: Value | undefined
}

export class EtcdClient implements Disposable {
  readonly #session: ClientHttp2Session

  constructor(socketPath: string) {
    this.#session = connect('http://localhost', { createConnection: () => createConnection(socketPath) })
    this.#session.on('error', () => undefined)
  }

  open(method: string): Stream {
    return new Stream(this.#session.request({ ':method': 'POST', ':path': `/etcdserverpb.${method}` }))
  }

  call(method: string, request: Message): Promise<Decoded> {
    return this.open(method).send(request).end().receive()
  }

  async get(key: string): Promise<Value | undefined> {
    return (await this.call('KV/Range', { 1: key })).messages(2).map(toValue)[0]
  }

  async list(
    prefix: string,
    { start = prefix, limit = 0, revision = 0, keysOnly = 0, countOnly = 0 } = {},
  ): Promise<{ values: Value[]; keys: string[]; more: boolean; count: number }> {
    const request = { 1: start, 2: toRangeEnd(prefix), 3: limit, 4: revision, 8: keysOnly, 9: countOnly }
    const response = await this.call('KV/Range', request)
    const values = response.messages(2).map(toValue)
    return { values, keys: values.map(({ key }) => key), more: response.number(3) !== 0, count: response.number(4) }
  }

  /** @param value undefined for a delete */
  async write(key: string, value: object | string | undefined, expect = 0): Promise<Written> {
    const text = typeof value === 'object' ? JSON.stringify(value) : value
    const operation = text === undefined ? { 3: { 1: key } } : { 2: { 1: key, 2: text } }
    const response = await this.call('KV/Txn', { 1: { 2: 2, 3: key, 6: expect }, 2: operation, 3: { 1: { 1: key } } })
    const current = response.messages(3)[0]!.messages(1)[0]?.messages(2).map(toValue)[0]
    return { succeeded: response.number(2) !== 0, revision: response.revision, current }
  }

  /** Reads an object, changes it, and writes it without its resourceVersion. */
  async update(key: string, change: (object: KubeObject) => unknown): Promise<Written> {
    const { text, revision } = (await this.get(key))!
    const object = JSON.parse(text) as KubeObject
    delete object.metadata.resourceVersion
    change(object)
    return this.write(key, object, revision)
  }

  /** @param key a prefix if it ends with a slash */
  watch(key: string, start: number, notifiesProgress = 0): Stream {
    const end = key.endsWith('/') ? toRangeEnd(key) : ''
    return this.open('Watch/Watch').send({ 1: { 1: key, 2: end, 3: start, 4: notifiesProgress, 6: 1 } })
  }

  [Symbol.dispose](): void {
    this.#session.destroy()
  }
}
