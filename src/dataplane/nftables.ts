/**
 * Renders rules for `nft -f -`. Each Service port is one map element and one chain, so an update touches only what
 * changed. `nft` applies each input atomically.
 */
import { ROUTING_PROBE, isIPv6, type Rule, type Rules } from './contract.ts'
import type { RulesDiff } from './diff.ts'
import { selectEndpoints } from './session-affinity.ts'

const TABLE = 'inet tenantry'

/** Renders the full table, replacing any existing one. @param client identifies the pod for session affinity */
export function renderNftables(rules: Rules, client: string): string {
  const all = [...rules.values()]
  return `add table ${TABLE}
delete table ${TABLE}
table ${TABLE} {
	map services4 {
		type ipv4_addr . inet_proto . inet_service : verdict
	}
	map services6 {
		type ipv6_addr . inet_proto . inet_service : verdict
	}
	chain services {
		ip daddr . meta l4proto . th dport vmap @services4
		ip6 daddr . meta l4proto . th dport vmap @services6
	}
	chain output {
		type nat hook output priority -100
		jump services
	}
	chain prerouting {
		type nat hook prerouting priority -100
		jump services
	}
	chain gate {
		type filter hook output priority 0
		ip daddr ${ROUTING_PROBE.address} tcp dport ${ROUTING_PROBE.port} reject with icmp type host-prohibited
	}
${all.map((rule) => `	chain ${getChainName(rule)} {\n		${renderVerdict(rule, client)}\n	}\n`).join('')}}
${renderElements('add', all)}`
}

/** Renders the commands that apply a diff to an existing table. */
export function renderNftablesDiff({ added, changed, removed: gone }: RulesDiff, client: string): string {
  const lines = [
    ...changed.map((rule) => `flush chain ${TABLE} ${getChainName(rule)}\n`),
    ...added.map((rule) => `add chain ${TABLE} ${getChainName(rule)}\n`),
    ...[...changed, ...added].map((rule) => `add rule ${TABLE} ${getChainName(rule)} ${renderVerdict(rule, client)}\n`),
    renderElements('add', added),
    renderElements('delete', gone),
    ...gone.map((rule) => `delete chain ${TABLE} ${getChainName(rule)}\n`),
  ]
  return lines.join('')
}

const getChainName = ({ protocol, address, port }: Rule): string =>
  `${protocol}_${address.replaceAll(':', '_')}_${port}`

function renderVerdict(rule: Rule, client: string): string {
  const endpoints = selectEndpoints(rule, client).map((endpoint) => endpoint.replace(' ', ' . '))
  if (endpoints.length === 0) return 'reject'
  const choices = endpoints.map((endpoint, index) => `${index} : ${endpoint}`).join(', ')
  const family = isIPv6(rule.address) ? 'ip6' : 'ip'
  return `meta l4proto ${rule.protocol} dnat ${family} to numgen random mod ${endpoints.length} map { ${choices} }`
}

function renderElements(verb: 'add' | 'delete', rules: readonly Rule[]): string {
  return [4, 6]
    .map((version) => {
      const own = rules.filter(({ address }) => isIPv6(address) === (version === 6))
      if (own.length === 0) return ''
      const list = own.map((rule) => {
        const { address, protocol, port } = rule
        return `${address} . ${protocol} . ${port} : goto ${getChainName(rule)}`
      })
      return `${verb} element ${TABLE} services${version} { ${list.join(', ')} }\n`
    })
    .join('')
}
