/** HTTP to the servers behind remote APIServices: short calls, and requests whose bodies stream in both directions. */
import type { Duplex } from 'node:stream'
import { toByteString } from '../../machinery/text.ts'
import type { CallResponse, Dialer } from '../dial/contract.ts'
import { DialedAgent, openStreamed, type StreamedResponse, type StreamedRequest } from '../dial/streamed.ts'
import type { UserInfo } from '../contract.ts'
import type { RemoteService } from './apiservice.ts'

/** The PEM client certificate and key that identify this server to extension API servers. */
export interface ProxyClient {
  readonly certificate: string
  readonly key: string
}

/** The identity of the aggregator's own requests. */
const AGGREGATOR = { 'x-remote-user': 'system:kube-aggregator', 'x-remote-group': 'system:masters' }

/** Connection timeout in milliseconds. */
const CONNECT = 10_000
/** The number of idle connections kept per Service, and their idle timeout in milliseconds. */
const IDLE = 8
const IDLE_FOR = 60_000

export interface BackendsOptions {
  readonly dialer: Dialer
  /** The client certificate that identifies this server to aggregated servers. */
  readonly client: ProxyClient
  /** Requests a time slice of the cluster: see FairShare. */
  readonly yieldIfDue: () => Promise<void> | undefined
}

export class Backends {
  readonly #dialer: Dialer
  readonly #client: ProxyClient
  readonly #yieldIfDue: BackendsOptions['yieldIfDue']
  /** Keyed by APIService name, because each APIService has its own TLS settings. */
  readonly #agents = new Map<string, DialedAgent>()

  constructor({ dialer, client, yieldIfDue }: BackendsOptions) {
    this.#yieldIfDue = yieldIfDue
    this.#dialer = dialer
    this.#client = client
  }

  /**
   * Sends a short GET as this server and buffers the response. It resolves within a time slice, because a tenant's server
   * decides how long the caller decodes.
   * @throws Error from the dialer
   */
  async call(
    remote: RemoteService,
    path: string,
    {
      headers,
      timeout,
      maxResponseBytes,
    }: { headers: Record<string, string>; timeout: number; maxResponseBytes: number },
  ): Promise<CallResponse> {
    const mark = path.indexOf('?')
    const bare = mark < 0 ? path : path.slice(0, mark)
    const response = await this.#dialer.call({
      ...this.#trust(remote),
      destination: { service: { ...remote.service, path: bare } },
      method: 'GET',
      ...(mark >= 0 && { query: path.slice(mark + 1) }),
      headers: { ...headers, ...AGGREGATOR },
      timeout,
      maxResponseBytes,
    })
    await this.#yieldIfDue()
    return response
  }

  /** @throws Error when the server is unreachable or disconnects before its response starts */
  open(remote: RemoteService, request: StreamedRequest): Promise<StreamedResponse> {
    const upgrade = request.headers['upgrade'] !== undefined
    const agent = upgrade ? new DialedAgent(() => this.#connect(remote)) : this.#agentFor(remote)
    return openStreamed(agent, request)
  }

  /** Closes the idle connections to a Service. */
  forget(name: string): void {
    this.#agents.get(name)?.destroy()
    this.#agents.delete(name)
  }

  close(): void {
    for (const agent of this.#agents.values()) agent.destroy()
    this.#agents.clear()
  }

  #agentFor(remote: RemoteService): DialedAgent {
    let agent = this.#agents.get(remote.name)
    if (agent === undefined) {
      agent = new DialedAgent(() => this.#connect(remote), {
        keepAlive: true,
        maxFreeSockets: IDLE,
        timeout: IDLE_FOR,
      })
      this.#agents.set(remote.name, agent)
    }
    return agent
  }

  #connect(remote: RemoteService): Promise<Duplex> {
    return this.#dialer.connect({ ...this.#trust(remote), destination: { service: remote.service }, timeout: CONNECT })
  }

  #trust({ caBundle, insecure }: RemoteService) {
    return { ...(caBundle !== undefined && { caBundle }), insecure, client: this.#client }
  }
}

const TOKEN = /[A-Za-z0-9!#$&'*+.^_`|~-]/

/** Percent-encodes characters that are invalid in a header name. */
function headerKey(key: string): string {
  let out = ''
  for (const byte of Buffer.from(key, 'utf8')) {
    const char = String.fromCharCode(byte)
    out += TOKEN.test(char) ? char : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }
  return out
}

/** The headers in which a front proxy passes the caller's identity. */
export function identityHeaders(user: UserInfo): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = { 'x-remote-user': toByteString(user.name) }
  if (user.uid !== undefined && user.uid !== '') headers['x-remote-uid'] = toByteString(user.uid)
  if (user.groups.length > 0) headers['x-remote-group'] = user.groups.map(toByteString)
  for (const [key, values] of Object.entries(user.extra ?? {})) {
    headers[`x-remote-extra-${headerKey(key)}`] = values.map(toByteString)
  }
  return headers
}
