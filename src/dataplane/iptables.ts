/** Renders rules for `iptables-restore` or `ip6tables-restore`, which replaces the nat and filter tables. */
import { ROUTING_PROBE, isIPv6, type Rules } from './contract.ts'
import { selectEndpoints } from './session-affinity.ts'

/** @param client identifies the pod for session affinity */
export function renderIptables(rules: Rules, client: string, family: 4 | 6): string {
  const [chains, jumps, targets, rejects]: string[][] = [[], [], [], []]
  for (const rule of rules.values()) {
    if (isIPv6(rule.address) !== (family === 6)) continue
    const { address, protocol, port } = rule
    const match = `-d ${address}/${family === 6 ? 128 : 32} -p ${protocol} -m ${protocol} --dport ${port}`
    const endpoints = selectEndpoints(rule, client)
    if (endpoints.length === 0) {
      rejects!.push(`-A OUTPUT ${match} -j REJECT`)
      continue
    }
    const chain = `TENANTRY-${chains!.length}`
    chains!.push(`:${chain} - [0:0]`)
    jumps!.push(`-A TENANTRY ${match} -j ${chain}`)
    for (const [index, endpoint] of endpoints.entries()) {
      // Each endpoint takes an equal share of the connections that earlier rules did not match.
      const left = endpoints.length - index
      const chance = left === 1 ? '' : ` -m statistic --mode random --probability ${(1 / left).toFixed(10)}`
      const [host, at] = endpoint.split(' ')
      const target = family === 6 ? `[${host}]:${at}` : `${host}:${at}`
      targets!.push(`-A ${chain} -p ${protocol}${chance} -j DNAT --to-destination ${target}`)
    }
  }
  const probeRule = `-A OUTPUT -d ${ROUTING_PROBE.address}/32 -p tcp -m tcp --dport ${ROUTING_PROBE.port} -j REJECT --reject-with icmp-host-prohibited`
  return [
    '*nat',
    ':PREROUTING ACCEPT [0:0]',
    ':INPUT ACCEPT [0:0]',
    ':OUTPUT ACCEPT [0:0]',
    ':POSTROUTING ACCEPT [0:0]',
    ':TENANTRY - [0:0]',
    ...chains!,
    '-A PREROUTING -j TENANTRY',
    '-A OUTPUT -j TENANTRY',
    ...jumps!,
    ...targets!,
    'COMMIT',
    '*filter',
    ':INPUT ACCEPT [0:0]',
    ':FORWARD ACCEPT [0:0]',
    ':OUTPUT ACCEPT [0:0]',
    ...(family === 4 ? [probeRule] : []),
    ...rejects!,
    'COMMIT',
    '',
  ].join('\n')
}
