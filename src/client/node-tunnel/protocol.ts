/**
 * The tunnel protocol for nodes that the API server cannot reach. The node requests {@link NODE_TUNNELS_PATH} followed by
 * its name, with a protocol upgrade. The connection then carries HTTP/2 with the API server as the client. Each CONNECT
 * request is one connection to the kubelet or a pod, with its own flow-control window.
 */

import type { Duplex } from 'node:stream'

/** The path prefix, which is followed by the node's name. */
export const NODE_TUNNELS_PATH = '/tenantry/node-tunnels/'
/** The value of the Upgrade header. */
export const TUNNEL_PROTOCOL = 'tenantry-node-tunnel'
/** The CONNECT authority for the node's kubelet. Any other authority is the address and port of a pod. */
export const KUBELET_AUTHORITY = 'kubelet'
/** The response header that explains why a CONNECT request failed. */
export const REASON_HEADER = 'x-why'

/**
 * The flow-control windows of one connection and of the whole tunnel, in bytes. 128 KiB allows 1 MiB/s at 100 ms
 * latency.
 */
export const WINDOW_BYTES = { connection: 128 * 1024, tunnel: 1024 * 1024 } as const

/**
 * Writes the last bytes before HTTP/2 starts, and returns whether the socket is still open. Node aborts the process if
 * HTTP/2 starts on a socket with a pending write.
 */
export async function flushBeforeHttp2(socket: Duplex, words: string): Promise<boolean> {
  await new Promise((resolve) => socket.write(words, resolve))
  return !socket.destroyed
}
