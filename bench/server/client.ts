/**
 * A lightweight client that leaves the shared CPUs to the server. Like client-go, it multiplexes requests over one
 * HTTP/2 connection with TLS. It uses a third of the CPU time of Node's client.
 */
import { connect, type TLSSocket } from 'node:tls'
import {
  FLAG,
  HEADER,
  SETTING,
  TYPE,
  readNumber,
  writeFrame,
  writeNumber,
} from '../../src/apiserver/transport/http2/frame.ts'
import { HpackDecoder, headerBlockSize, writeFields } from '../../src/apiserver/transport/http2/hpack.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import type { SessionResponse, Send } from '../../test/support/session.ts'

const NOTHING = Buffer.alloc(0)
/** The HTTP/2 flow-control window in bytes. */
const WINDOW = 0x7fffffff
/** The limit of concurrent streams that kube-apiserver allows. Further requests are queued here. */
const STREAMS = 100
/** The number of response bytes after which a window update is sent. */
const READ = 64 << 20

interface Stream {
  status: number
  /** Called for each chunk of the body. */
  data(piece: Buffer): void
  end(error?: Error): void
}

export class Client {
  readonly #socket: TLSSocket
  readonly #host: string
  readonly #reader = new HpackDecoder({ headerBytes: 1 << 20, headerCount: 1000 })
  readonly #streams = new Map<number, Stream>()
  readonly #waiting: (() => void)[] = []
  #next = 1
  #pieces: Buffer[] = []
  #rest: Buffer = NOTHING
  #read = 0

  constructor(kubeconfig: string) {
    const { server, ca, clientCertificate: cert, clientKey: key } = parseKubeconfig(kubeconfig)
    const { hostname: host, port, host: authority } = new URL(server)
    this.#host = authority
    this.#socket = connect({ host, port: Number(port), ALPNProtocols: ['h2'], ca, cert, key, noDelay: true } as object)
    const settings = Buffer.alloc(12)
    settings[1] = SETTING.push
    settings[7] = SETTING.window
    writeNumber(settings, 8, WINDOW)
    this.#socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')
    this.#frame(TYPE.settings, 0, 0, settings)
    this.#widen(WINDOW - 65_535)
    this.#socket.on('data', (bytes: Buffer) => this.#receive(bytes))
    this.#socket.on('error', (error) => this.#end(error))
    this.#socket.on('close', () => this.#end(new Error('the connection was closed')))
  }

  /** @throws Error if the response is not successful */
  must(
    path: string,
    { method = 'GET', body, type = 'application/json', keep = false }: Send = {},
  ): Promise<SessionResponse> {
    return new Promise((resolve, reject) => {
      let size = 0
      const kept: Buffer[] = []
      const stream: Stream = {
        status: 0,
        data(piece) {
          size += piece.length
          if (keep || stream.status >= 300) kept.push(piece)
        },
        end(error) {
          const text = kept.length === 0 ? '' : Buffer.concat(kept).toString()
          if (error !== undefined) reject(error)
          else if (stream.status >= 300) reject(new Error(`${method} ${path}: ${stream.status} ${text}`))
          else resolve({ status: stream.status, size, text })
        },
      }
      this.#request(method, path, stream, typeof body === 'string' ? Buffer.from(body) : body, type)
    })
  }

  /** Calls `data` with each received chunk. */
  watch(path: string, data: (piece: Buffer) => void): void {
    this.#request('GET', path, { status: 0, data, end: () => undefined })
  }

  close(): void {
    this.#socket.destroy()
  }

  #request(method: string, path: string, stream: Stream, body?: Buffer, type = ''): void {
    if (this.#streams.size >= STREAMS) {
      this.#waiting.push(() => this.#request(method, path, stream, body, type))
      return
    }
    const id = this.#next
    this.#next += 2
    this.#streams.set(id, stream)
    const list = [':method', method, ':scheme', 'https', ':authority', this.#host, ':path', path]
    list.push('accept', 'application/json', 'user-agent', 'bench')
    if (body !== undefined) list.push('content-type', type, 'content-length', String(body.length))
    const head = Buffer.allocUnsafe(headerBlockSize(list))
    const fields = head.subarray(0, writeFields(head, 0, list))
    this.#frame(TYPE.headers, FLAG.endHeaders | (body === undefined ? FLAG.endStream : 0), id, fields)
    if (body !== undefined) this.#frame(TYPE.data, FLAG.endStream, id, body)
  }

  #frame(type: number, flags: number, stream: number, payload: Buffer): void {
    if (this.#pieces.length === 0) process.nextTick(() => this.#send())
    const head = Buffer.allocUnsafe(HEADER)
    writeFrame(head, 0, payload.length, type, flags, stream)
    this.#pieces.push(head, payload)
  }

  #send(): void {
    this.#socket.write(Buffer.concat(this.#pieces))
    this.#pieces = []
  }

  #widen(by: number): void {
    const payload = Buffer.allocUnsafe(4)
    writeNumber(payload, 0, by)
    this.#frame(TYPE.window, 0, 0, payload)
  }

  #receive(bytes: Buffer): void {
    const all = this.#rest.length === 0 ? bytes : Buffer.concat([this.#rest, bytes])
    let at = 0
    while (all.length - at >= HEADER) {
      const end = at + HEADER + (readNumber(all, at) >>> 8)
      if (end > all.length) break
      this.#take(all[at + 3]!, all[at + 4]!, readNumber(all, at + 5), all.subarray(at + HEADER, end))
      at = end
    }
    this.#rest = at === all.length ? NOTHING : all.subarray(at)
  }

  #take(type: number, flags: number, id: number, payload: Buffer): void {
    if (type === TYPE.settings && (flags & FLAG.ack) === 0) return this.#frame(TYPE.settings, FLAG.ack, 0, NOTHING)
    if (type === TYPE.ping && (flags & FLAG.ack) === 0) return this.#frame(TYPE.ping, FLAG.ack, 0, payload)
    if (type === TYPE.goaway)
      return this.#end(new Error(`the server closed the connection with error code ${readNumber(payload, 4)}`))
    const stream = this.#streams.get(id)
    if (type === TYPE.headers) {
      const list = this.#reader.read(payload)!
      if (stream !== undefined && stream.status === 0) stream.status = Number(list[1])
    } else if (type === TYPE.data) {
      this.#read += payload.length
      if (this.#read > READ) {
        this.#widen(this.#read)
        this.#read = 0
      }
      if (payload.length > 0) stream?.data(payload)
    } else if (type === TYPE.reset) {
      this.#streams.delete(id)
      return stream?.end(new Error(`the stream ended with ${readNumber(payload, 0)}`))
    } else return
    if ((flags & FLAG.endStream) === 0) return
    this.#streams.delete(id)
    this.#waiting.shift()?.()
    stream?.end()
  }

  #end(error: Error): void {
    for (const stream of this.#streams.values()) stream.end(error)
    this.#streams.clear()
  }
}
