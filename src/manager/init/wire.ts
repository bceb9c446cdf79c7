/** The connection through which `spec.init` is applied. */
import type { Connection } from '../../client/connection.ts'
import { Transport, type Wire } from '../../client/transport.ts'

/** Exceeds any stored object. A tenant's aggregated API server could respond without end. */
const MAX_RESPONSE_BYTES = 4 << 20

/** @param onResponse called before the work on each response begins */
export function openWire(connection: Connection, onResponse: () => void): Wire {
  const transport = new Transport(connection, { maxResponseBytes: MAX_RESPONSE_BYTES })
  return {
    server: transport.server,
    call: (call) => transport.call(call).finally(onResponse),
    open: (call) => transport.open(call),
    close: () => transport.close(),
  }
}
