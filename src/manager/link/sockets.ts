/**
 * Passes unread sockets between processes. Node starts reading a `net.Socket` as soon as it arrives, which would lose bytes if
 * the receiver passed it on again. So this module sends the bare handle, as `node:cluster` does.
 */
import type { SendHandle } from 'node:child_process'
import { Socket, type SocketConstructorOpts } from 'node:net'

interface Handle {
  readStop(): void
}

/** Returns the handle to send. The sender reads no further byte, and closes the socket once the handle is sent. */
export function toSendHandle(socket: Socket): SendHandle {
  const handle = Reflect.get(socket, '_handle') as Handle
  handle.readStop()
  return handle as unknown as SendHandle
}

/** Returns a socket that reads nothing until it is resumed. */
export function receiveSocket(handle: unknown): Socket {
  return new Socket({ handle, readable: true, writable: true, pauseOnCreate: true } as SocketConstructorOpts)
}
