/**
 * The mutual TLS between a manager and one pod. Each pod has a CA of its own, whose key is discarded after it has signed
 * the pod's certificate and the managers' certificate. So no credential is valid for another pod.
 */
import { once } from 'node:events'
import { connect, type TLSSocket } from 'node:tls'
import type { KubeObject } from '../../../../machinery/object.ts'
import { createCa, issueCertificate } from '../../../../machinery/pki/certificate.ts'
import type { StateId } from '../../../api/ids.ts'
import { TCP_OPTIONS } from '../../../ports/peer-link.ts'
import { POD_PORTS } from '../../remote/protocol.ts'

/** The keys of the Secret that the pod mounts. */
export const POD_KEYS = ['ca.crt', 'tls.crt', 'tls.key'] as const
const CONNECT_TIMEOUT_MS = 5000

const getServerName = (stateId: StateId): string => `${stateId}.control-plane.tenantry`

/** Returns the `stringData` of a pod's Secret. */
export function issueIdentity(stateId: StateId, now: number): Record<string, string> {
  // The clock of the pod's node may lag.
  const validity = { now: now - 3_600_000 }
  const ca = createCa({ commonName: `tenantry-link-${stateId}`, ...validity })
  const pod = issueCertificate(ca, { commonName: stateId, usage: 'server', dns: [getServerName(stateId)], ...validity })
  const manager = issueCertificate(ca, { commonName: 'tenantry-manager', usage: 'client', ...validity })
  return {
    'ca.crt': ca.certificate,
    'tls.crt': pod.certificate,
    'tls.key': pod.key,
    'manager.crt': manager.certificate,
    'manager.key': manager.key,
  }
}

/** Resolves once the server at `host` has proved that it is the pod of this Secret and this state. */
export async function connectToPod(host: string, stateId: StateId, secret: KubeObject): Promise<TLSSocket> {
  const read = (key: string): Buffer => Buffer.from((secret['data']?.[key] as string | undefined) ?? '', 'base64')
  const socket = connect({
    host,
    port: POD_PORTS.link,
    servername: getServerName(stateId),
    ca: [read('ca.crt')],
    cert: read('manager.crt'),
    key: read('manager.key'),
    minVersion: 'TLSv1.3',
  })
  socket.setNoDelay(TCP_OPTIONS.noDelay).on('error', () => undefined)
  const timer = setTimeout(() => socket.destroy(new Error('the connection timed out')), CONNECT_TIMEOUT_MS)
  await once(socket, 'secureConnect').finally(() => clearTimeout(timer))
  return socket
}
