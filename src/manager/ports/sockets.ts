/**
 * Passes unread sockets between processes. Node starts reading a `net.Socket` as soon as it arrives, which would lose bytes if
 * the receiver passed it on again. So this module sends the bare handle, as `node:cluster` does.
 */
import type { SendHandle } from 'node:child_process'
import { Socket, type OnReadOpts, type SocketConstructorOpts } from 'node:net'

export interface TakenHandle {
  readStop(): void
  close(): void
}

/** Returns the handle to send. The sender reads no further byte, and closes the socket once the handle is sent. */
export function toSendHandle(socket: Socket): SendHandle {
  const handle = Reflect.get(socket, '_handle') as TakenHandle
  handle.readStop()
  return handle as unknown as SendHandle
}

/** Takes the file descriptor from a socket, which stays open without one until it is destroyed. The caller closes the handle. */
export function takeHandle(socket: Socket): TakenHandle {
  const handle = toSendHandle(socket) as unknown as TakenHandle
  Reflect.set(socket, '_handle', null)
  return handle
}

/** Returns a socket that reads nothing until it is resumed. */
export function receiveSocket(handle: unknown, onread?: OnReadOpts): Socket {
  return new Socket({ handle, onread, readable: true, writable: true, pauseOnCreate: true } as SocketConstructorOpts)
}
