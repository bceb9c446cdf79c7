/**
 * What a relay process and its parent say to each other. Both run the same program. Node's IPC channel carries only the
 * connections, because each socket delays the messages behind it. All other messages are lines of JSON on a pipe.
 */
import type { Socket } from 'node:net'
import { parseJson } from '../../../machinery/codec/json.ts'

export const CONTROL_FD = 4
/** The longest permit. Without a word from its parent, a relay passes no request that arrives later than this. */
export const MAX_PERMIT_MS = 1000

/** Follows the sockets of the client and of the peer on the IPC channel. The relay responds with `opened` or `closed`. */
export interface PassedConnection {
  readonly id: number
  /** See `Flow.id`. */
  readonly flow: string
  readonly needsPermit: boolean
  /** The bytes of the client that the parent had buffered, in base64. */
  readonly head: string
}

export type ParentMessage =
  /** The relay responds with `closed`. */
  | { readonly type: 'close'; readonly id: number }
  /** The response to `renew`. It counts from when that was sent, and 0 refuses. */
  | { readonly type: 'permit'; readonly flow: string; readonly validMs: number }

export type RelayMessage =
  | { readonly type: 'ready' }
  | { readonly type: 'opened' | 'closed'; readonly id: number }
  | { readonly type: 'renew'; readonly flow: string }

/** Returns the function that sends a message. */
export function exchangeLines<Received, Sent>(
  pipe: Socket,
  receive: (message: Received) => void,
): (message: Sent) => void {
  let rest = ''
  pipe.setEncoding('utf8').on('error', () => undefined)
  pipe.on('data', (text: string) => {
    const lines = (rest + text).split('\n')
    rest = lines.pop()!
    for (const line of lines) receive(parseJson(line) as Received)
  })
  return (message) => void pipe.write(`${JSON.stringify(message)}\n`)
}
