/**
 * Reads a bearer token from WebSocket subprotocols, because browsers cannot set headers. Upstream: `request/websocket`.
 */
import { isUtf8 } from 'node:buffer'

const PREFIX = 'base64url.bearer.authorization.k8s.io.'

type Headers = Readonly<Record<string, string>>

/** The protocols offered in `Sec-WebSocket-Protocol`, without tokens, which only the authenticator may see. */
export function offeredProtocols(headers: Headers): readonly string[] {
  return offered(headers).filter((protocol) => !protocol.startsWith(PREFIX))
}

/**
 * Returns the token among the subprotocols of a WebSocket handshake, or undefined if there is none. Returns 'wrong' for
 * two tokens, for one that is not valid text, or if no other subprotocol is offered.
 */
export function webSocketToken(headers: Headers): { readonly token: string } | 'wrong' | undefined {
  if (headers['upgrade']?.toLowerCase() !== 'websocket') return undefined
  const protocols = offered(headers)
  const presented = protocols.filter((protocol) => protocol.startsWith(PREFIX))
  if (presented.length === 0) return undefined
  if (presented.length > 1) return 'wrong'
  const encoded = presented[0]!.slice(PREFIX.length)
  if (!/^[\w-]*$/.test(encoded) || encoded.length % 4 === 1) return 'wrong'
  const bytes = Buffer.from(encoded, 'base64url')
  if (bytes.length === 0) return undefined
  return isUtf8(bytes) && protocols.length > 1 ? { token: bytes.toString() } : 'wrong'
}

function offered(headers: Headers): readonly string[] {
  const text = headers['sec-websocket-protocol'] ?? ''
  return text === '' ? [] : text.split(',').map((each) => each.trim())
}
