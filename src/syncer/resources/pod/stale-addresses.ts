/** Detects pods that still use a previous address of their API server or DNS server. A pod's spec cannot be updated. */
import { isIP } from 'node:net'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'

/** Returns the message for an event, or undefined if the host pod has the current addresses. */
export function findStaleAddress(
  pod: Pod,
  host: Pod,
  view: Pick<TenantView, 'tenant' | 'servers'>,
): string | undefined {
  const phase = host.status?.phase
  if (phase === 'Succeeded' || phase === 'Failed') return undefined
  const api = readApiAddress(host)
  const currentApi = view.tenant.api.host
  // Some hosts replace the variable with a name.
  if (api !== undefined && api !== currentApi && isIP(api) !== 0 && readApiAddress(pod) === undefined)
    return describe('API server', api, currentApi)
  if (pod.spec.dnsPolicy === 'None' || host.spec.dnsPolicy !== 'None') return undefined
  const used: readonly string[] = host.spec.dnsConfig?.nameservers ?? []
  const currentDns = view.servers.find(({ role }) => role === 'dns')?.clusterIPs[0]
  if (currentDns === undefined || used[0] === undefined || used.includes(currentDns)) return undefined
  return describe('DNS server', used[0], currentDns)
}

function readApiAddress(pod: Pod): string | undefined {
  const [container] = pod.spec.containers
  const variable = container?.env?.find(({ name }) => name === 'KUBERNETES_SERVICE_HOST')
  return variable && (variable.value ?? '')
}

function describe(server: string, previous: string, current: string): string {
  return `the pod uses ${previous} for the ${server}, which has moved to ${current}; delete the pod so that its replacement gets the new address`
}
