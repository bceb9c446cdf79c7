/**
 * Synchronous calls into the clusters' process, for the methods of the manager that return no promise. The calling
 * thread blocks while a helper thread exchanges one line of JSON with a loopback listener of that process.
 */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { MessageChannel, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { parseJson } from '../machinery/codec/json.ts'

const CALL_TIMEOUT_MS = 120_000
const MAX_REQUEST_CHARACTERS = 1 << 16

export interface ChannelAddress {
  readonly port: number
  /** Keeps other users of this machine out. */
  readonly token: string
}

type Reply = { readonly value?: unknown } | { readonly error: string }

/** Serves calls until this process exits. */
export async function serveBlockingCalls<Request>(handle: (request: Request) => unknown): Promise<ChannelAddress> {
  const token = randomUUID()
  const reply = (line: string): Reply => {
    try {
      return { value: handle(parseJson(line) as Request) }
    } catch (error) {
      return { error: (error as Error).message }
    }
  }
  const server = createServer((socket) => {
    let text = ''
    socket.on('error', () => socket.destroy())
    socket.setEncoding('utf8').on('data', (piece: string) => {
      text += piece
      if (text.length > MAX_REQUEST_CHARACTERS) socket.destroy()
      else if (text.endsWith('\n'))
        socket.end(text.startsWith(token) ? JSON.stringify(reply(text.slice(token.length))) : '')
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return { port: (server.address() as AddressInfo).port, token }
}

/** Source text, so that the thread needs no file of its own in either module format of the library. */
const THREAD = `
const { workerData: { port, replies, done }, parentPort } = require('node:worker_threads')
parentPort.on('message', (line) => {
  let text = ''
  const socket = require('node:net').connect(port, '127.0.0.1').setEncoding('utf8')
  socket.on('data', (piece) => (text += piece)).on('error', () => (text = ''))
  socket.on('close', () => {
    replies.postMessage(text)
    Atomics.store(done, 0, 1)
    Atomics.notify(done, 0)
  })
  socket.write(line)
})`

export class BlockingChannel<Request> {
  readonly #token: string
  readonly #thread: Worker
  readonly #replies = new MessageChannel()
  readonly #done = new Int32Array(new SharedArrayBuffer(4))

  constructor({ port, token }: ChannelAddress) {
    this.#token = token
    const replies = this.#replies.port2
    const workerData = { port, replies, done: this.#done }
    this.#thread = new Worker(THREAD, { eval: true, workerData, transferList: [replies], execArgv: [], env: {} })
    this.#thread.unref()
  }

  call(request: Request): unknown {
    Atomics.store(this.#done, 0, 0)
    this.#thread.postMessage(`${this.#token}${JSON.stringify(request)}\n`)
    Atomics.wait(this.#done, 0, 0, CALL_TIMEOUT_MS)
    const text = receiveMessageOnPort(this.#replies.port1)?.message as string | undefined
    if (!text) throw new Error("cannot call the manager: the clusters' process does not respond")
    const reply = parseJson(text) as Reply
    if ('error' in reply) throw new Error(reply.error)
    return reply.value
  }

  async close(): Promise<void> {
    await this.#thread.terminate()
  }
}
