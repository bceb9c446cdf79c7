/** The interface by which the router and the remote engine have the bytes of their forwarded connections copied. */
import type { Socket } from 'node:net'
import { spliceToPeer, type SpliceOptions } from './splice.ts'

/** The connections of one cluster to one kind of destination. */
export interface Flow extends Pick<SpliceOptions, 'yieldIfDue'> {
  /** Flows with the same id are interchangeable. */
  readonly id: string
  /** The `namespace/name` of a busy cluster, which gets a relay of its own. @default the shared relay */
  readonly busyCluster?: string | undefined
  /** For how long the bytes of a client may pass. At 0, its next bytes close the connection. @default Infinity */
  readonly readServeMs?: (() => number) | undefined
}

export interface Splicer {
  /**
   * Connects a paused client to a peer. Afterwards the caller may only close `client` and observe its close. Resolves with
   * false, and leaves the client unread, if `call` yields no connection. Never rejects.
   * @param call see `callPeer`
   */
  forward(client: Socket, flow: Flow, call: () => Promise<Socket | undefined>): Promise<boolean>
  /** For a flow whose `readServeMs` has fallen to 0 early. Resolves when no later request can pass. */
  waitForFence(flow: Flow): Promise<void>
}

/** Copies on the event loop of this process. */
export const inProcessSplicer: Splicer = {
  async forward(client, { readServeMs, yieldIfDue }, call) {
    const peer = await call()
    const admit = readServeMs && (() => readServeMs() > 0)
    if (peer !== undefined) spliceToPeer(client, peer, { admit, yieldIfDue })
    return peer !== undefined
  },
  waitForFence: () => Promise.resolve(),
}
