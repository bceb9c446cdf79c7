/** Writes the configuration of CoreDNS that corresponds to a virtual cluster's DNS settings. */
import type { DnsSettings, Resolver } from '../../../dns/contract.ts'
import { DEFAULT_CLUSTER_DOMAIN } from '../../../machinery/names.ts'

const formatServer = ({ address, port = 53 }: Resolver): string =>
  address.includes(':') ? `[${address}]:${port}` : `${address}:${port}`

const formatBlock = (head: string, lines: readonly string[]): string[] => [
  `${head} {`,
  ...lines.map((line) => `   ${line}`),
  '}',
]

const formatForward = (zone: string, servers: readonly Resolver[] | undefined): string[] =>
  formatBlock(`forward ${zone} ${servers?.map(formatServer).join(' ') ?? '/etc/resolv.conf'}`, ['max_concurrent 1000'])

export function formatCorefile(settings: DnsSettings = {}): string {
  const { domain = DEFAULT_CLUSTER_DOMAIN, formerDomains = [], forwarders, stubZones = [], hosts = [] } = settings
  const domains = [...new Set([domain, DEFAULT_CLUSTER_DOMAIN])].join(' ')
  const entries = hosts.map(({ ip, hostnames }) => `${ip} ${hostnames.join(' ')}`)
  const lines = [
    'errors',
    ...formatBlock('health', ['lameduck 5s']),
    'ready',
    ...formerDomains.flatMap((former) =>
      ['svc', 'pod'].map((kind) => `rewrite name suffix .${kind}.${former}. .${kind}.${domain}. answer auto`),
    ),
    ...(entries.length === 0 ? [] : formatBlock('hosts /dev/null', [...entries, 'ttl 5', 'fallthrough'])),
    ...formatBlock(`kubernetes ${domains} in-addr.arpa ip6.arpa`, [
      'pods insecure',
      'fallthrough in-addr.arpa ip6.arpa',
      'ttl 30',
    ]),
    'prometheus :9153',
    // CoreDNS takes the first zone that matches.
    ...stubZones
      .toSorted((a, b) => b.zone.length - a.zone.length)
      .flatMap(({ zone, servers }) => formatForward(zone, servers)),
    ...formatForward('.', forwarders),
    ...formatBlock('cache 30', [`disable success ${domains}`, `disable denial ${domains}`]),
    'loop',
    'reload',
    'loadbalance',
  ]
  return `.:53 {\n${lines.map((line) => `    ${line}\n`).join('')}}\n`
}
