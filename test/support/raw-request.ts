/** Sends single HTTPS requests as an administrator and returns the raw responses, for wire-level tests. */
import { Agent, request } from 'node:https'
import { load } from 'js-yaml'

export interface RawRequest {
  readonly method?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Buffer
  /** For streams: return what has arrived after this many milliseconds. @default wait for the end */
  readonly cut?: number
  /** For streams: called with the data so far, and ends the request by returning `true`. */
  readonly until?: (text: string) => boolean
}

export interface RawResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Buffer
}

export type SendRaw = ((path: string, rawRequest?: RawRequest) => Promise<RawResponse>) & Disposable

/** Sends requests over HTTP/1.1 as the user of a kubeconfig with a client certificate. */
export function createRawSender(kubeconfig: string): SendRaw {
  const config = load(kubeconfig) as {
    clusters: { cluster: Record<string, string> }[]
    users: { user: Record<string, string> }[]
  }
  const { server = '', 'certificate-authority-data': ca = '' } = config.clusters[0]!.cluster
  const { 'client-certificate-data': cert = '', 'client-key-data': key = '' } = config.users[0]!.user
  const pem = (data: string) => Buffer.from(data, 'base64')
  const agent = new Agent({ keepAlive: true, maxSockets: 64, ca: pem(ca), cert: pem(cert), key: pem(key) })
  const send = (path: string, { method = 'GET', headers = {}, body, cut, until }: RawRequest = {}) =>
    new Promise<RawResponse>((resolve, reject) => {
      const rawRequest = request(`${server}${path}`, { agent, method, headers: { ...headers } }, (response) => {
        const pieces: Buffer[] = []
        const done = (): void => {
          clearTimeout(timer)
          const named: Record<string, string> = {}
          for (const [name, values] of Object.entries(response.headersDistinct)) named[name] = (values ?? []).join(', ')
          resolve({ status: response.statusCode ?? 0, headers: named, body: Buffer.concat(pieces) })
          if (!response.complete) rawRequest.destroy()
        }
        const timer = cut === undefined ? undefined : setTimeout(done, cut)
        response.on('data', (piece: Buffer) => {
          pieces.push(piece)
          if (until?.(Buffer.concat(pieces).toString()) === true) done()
        })
        response.on('end', done)
        response.on('error', reject)
      })
      rawRequest.on('error', reject)
      rawRequest.end(body)
    })
  return Object.assign(send, { [Symbol.dispose]: () => agent.destroy() })
}
