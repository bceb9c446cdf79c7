/** The server side of the WebSocket opening handshake (RFC 6455). */
import { computeAcceptKey } from '../../../client/streams/websocket-frames.ts'
import { errors } from '../../../machinery/status.ts'
import type { Exchange } from '../../exchange.ts'

/** Whether a request wants a WebSocket and its connection can become one. */
export function wantsWebSocket({ upgrade, headers }: Exchange): boolean {
  return upgrade !== undefined && headers['upgrade']?.toLowerCase() === 'websocket'
}

/**
 * Returns the response head that accepts the upgrade.
 * @throws StatusError 400 for a handshake of another version, or without a key
 */
export function handshake({ headers }: Exchange, extra: Readonly<Record<string, string>>): string {
  const key = headers['sec-websocket-key'] ?? ''
  if (headers['sec-websocket-version'] !== '13' || !/^[A-Za-z0-9+/]{22}==$/.test(key))
    throw errors.badRequest('not a WebSocket handshake of version 13')
  const lines = ['HTTP/1.1 101 Switching Protocols', 'Upgrade: websocket', 'Connection: Upgrade']
  lines.push(`Sec-WebSocket-Accept: ${computeAcceptKey(key)}`)
  for (const [name, value] of Object.entries(extra)) lines.push(`${name}: ${value}`)
  return `${lines.join('\r\n')}\r\n\r\n`
}
