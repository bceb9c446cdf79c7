/**
 * Reverse tunnels from nodes whose ports the API server cannot reach: see `client/node-tunnel`. RBAC permission to get
 * the tunnel's path is required to open one, and a service account can open only the tunnel of the node that its pod
 * runs on. A tunnel reaches the node's kubelet and its pods, whose addresses are looked up in the store. There is no
 * timer: the sockets detect a dead peer.
 */
import type { ClientHttp2Session } from 'node:http2'
import type { Duplex } from 'node:stream'
import {
  KUBELET_AUTHORITY,
  flushBeforeHttp2,
  NODE_TUNNELS_PATH,
  TUNNEL_PROTOCOL,
  REASON_HEADER,
  WINDOW_BYTES,
} from '../../client/node-tunnel/protocol.ts'
import { isGlobalUnicast } from '../../machinery/ip.ts'
import type { ObjectMeta } from '../../machinery/object.ts'
import { errors } from '../../machinery/status.ts'
import { accountOf, NODE_NAME_EXTRA, nodeOf } from '../authn/username.ts'
import type { UserInfo } from '../contract.ts'
import type { Address, TunnelDialer } from '../dial/contract.ts'
import { joinHostPort } from '../dial/secure.ts'
import type { ReadyEndpoint } from '../dial/services.ts'
import type { Reply } from '../http/reply.ts'
import { nodeNameOf, findPodByAddress, type ObjectLookup } from './location.ts'

/** Maximum tunnels per node. The oldest is closed when another opens. */
const EACH = 4
/** Milliseconds within which a node must report whether it connected. Its own timeout for the kubelet is shorter. */
const SILENT = 20_000
/** Maximum length of a failure reason that a node reports. */
const MAX_WHY = 200

/** Whether a user with permission to open tunnels may open this node's tunnel. Pure. */
export function belongsToNode(node: string, user: UserInfo): boolean {
  if (accountOf(user.name) !== undefined) return user.extra?.[NODE_NAME_EXTRA]?.[0] === node
  const own = nodeOf(user.name)
  return own === undefined || own === node
}

export class NodeTunnels {
  readonly #objects: ObjectLookup
  /** Tunnels by node uid, newest last. A recreated Node is a different machine. */
  readonly #open = new Map<string, ClientHttp2Session[]>()

  constructor(objects: ObjectLookup) {
    this.#objects = objects
  }

  has(path: string): boolean {
    return path.startsWith(NODE_TUNNELS_PATH)
  }

  /** Accepts a node's tunnel and serves it until it closes. @throws StatusError */
  async serve(path: string, user: UserInfo, reply: Reply): Promise<void> {
    const name = path.slice(NODE_TUNNELS_PATH.length)
    const resource = { group: '', resource: 'nodes' }
    if (!belongsToNode(name, user))
      throw errors.forbidden(
        resource,
        name,
        `${user.name} may not open a tunnel for this node: use the node's own credentials`,
      )
    const uid = this.#objects.node(name)?.metadata.uid
    if (uid === undefined) throw errors.notFound(resource, name)
    const { exchange } = reply
    if (exchange.upgrade === undefined || exchange.headers['upgrade'] !== TUNNEL_PROTOCOL)
      throw errors.badRequest(`an upgrade to ${TUNNEL_PROTOCOL} is required`)
    const socket = reply.takeOver(101)
    const head = `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${TUNNEL_PROTOCOL}\r\n\r\n`
    if (!(await flushBeforeHttp2(socket, head))) return
    const session = process.getBuiltinModule('node:http2').connect('http://node', {
      createConnection: () => socket,
      settings: { enablePush: false, initialWindowSize: WINDOW_BYTES.connection },
    })
    session.once('connect', () => session.setLocalWindowSize(WINDOW_BYTES.tunnel))
    await this.#hold(uid, session, exchange.signal)
  }

  /** Returns a dialer for the kubelet of a node that has a tunnel, or for a pod address on that node. */
  to({ uid = '' }: ObjectMeta, pod?: Address): TunnelDialer | undefined {
    if (!this.#open.has(uid) || (pod !== undefined && !isGlobalUnicast(pod.host))) return undefined
    const place = pod === undefined ? KUBELET_AUTHORITY : joinHostPort(pod.host, pod.port)
    return async (signal) => {
      // The caller may keep the dialer for longer than one tunnel lasts.
      const session = this.#open.get(uid)?.at(-1)
      if (session === undefined) throw new Error('the node has no tunnel')
      return through(session, place, signal)
    }
  }

  /** The same for an endpoint of a Service, if a pod is behind it. */
  toEndpoint(namespace: string, endpoint: ReadyEndpoint): TunnelDialer | undefined {
    if (this.#open.size === 0) return undefined
    const pod = findPodByAddress(this.#objects, namespace, endpoint)
    const node = pod && this.#objects.node(nodeNameOf(pod))
    return node && this.to(node.metadata, endpoint)
  }

  #hold(uid: string, session: ClientHttp2Session, signal: AbortSignal): Promise<void> {
    const all = this.#open.get(uid) ?? []
    this.#open.set(uid, all)
    all.push(session)
    if (all.length > EACH) all.shift()!.destroy()
    return new Promise((resolve) => {
      const end = (): void => session.destroy()
      if (signal.aborted) end()
      signal.addEventListener('abort', end, { once: true })
      session.on('error', () => undefined)
      // The tunnel accepts no more connections.
      session.once('goaway', () => this.#drop(uid, session))
      session.once('close', () => {
        signal.removeEventListener('abort', end)
        this.#drop(uid, session)
        resolve()
      })
    })
  }

  #drop(uid: string, session: ClientHttp2Session): void {
    const left = this.#open.get(uid)?.filter((each) => each !== session) ?? []
    if (left.length === 0) this.#open.delete(uid)
    else this.#open.set(uid, left)
  }
}

/** @throws Error with the node's message, or the reason why it did not respond */
function through(session: ClientHttp2Session, to: string, signal: AbortSignal): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const stream = session.request({ ':method': 'CONNECT', ':authority': to })
    // The stream's consumer sees it close, so the error can be ignored.
    stream.on('error', () => undefined)
    // The next call uses another tunnel, and the node opens a new one.
    const timer = setTimeout(() => session.destroy(), SILENT).unref()
    const fail = (error: Error): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
      stream.destroy()
      reject(error)
    }
    const abort = (): void => fail(signal.reason as Error)
    const broken = (error?: Error): void =>
      fail(new Error(`the tunnel to the node was closed${error ? `: ${error.message}` : ''}`))
    signal.addEventListener('abort', abort, { once: true })
    stream.once('error', broken)
    stream.once('close', broken)
    stream.once('response', (headers) => {
      const why = headers[REASON_HEADER]
      if (headers[':status'] !== 200) return fail(new Error(`tunnel: ${String(why ?? 'refused').slice(0, MAX_WHY)}`))
      clearTimeout(timer)
      signal.removeEventListener('abort', abort)
      stream.off('error', broken).off('close', broken)
      resolve(stream)
    })
  })
}
