/** Validates `spec.dns` and turns it into the settings of a DNS server. Pure. */
import type { DnsSettings, Resolver } from '../../dns/contract.ts'
import { parseName } from '../../dns/name.ts'
import { canonicalizeAddress } from '../../dns/reverse.ts'
import { DEFAULT_CLUSTER_DOMAIN } from '../../machinery/names.ts'
import { MAX_FORMER_DOMAINS, type DnsSpec, type DnsStatus } from '../api/dns.ts'
import { InvalidFieldError } from '../api/errors.ts'

export interface ResolvedDns {
  /** Undefined for a cluster that uses no DNS setting. */
  readonly settings: DnsSettings | undefined
  readonly status: DnsStatus | undefined
  /** One message for each server that `settings` leaves out. */
  readonly denied: readonly string[]
}

export const DEFAULT_DNS: ResolvedDns = { settings: undefined, status: undefined, denied: [] }

/**
 * @param previous the domains with which the cluster has run
 * @param checkServer returns why the cluster may not use a name server
 * @throws InvalidSpecError
 */
export function resolveDns(
  spec: DnsSpec = {},
  previous?: DnsStatus,
  checkServer: (server: Required<Resolver>) => string | undefined = () => undefined,
): ResolvedDns {
  const { clusterDomain: domain = DEFAULT_CLUSTER_DOMAIN, forwarders = [], stubZones = [], hosts = [] } = spec
  if (!isClusterDomain(domain))
    throw new InvalidFieldError(
      'dns.clusterDomain',
      (field) =>
        `${field} ${domain} would overlap with names of Services, pods or addresses; choose a domain without the labels svc, pod and arpa`,
    )
  const formerDomains = listFormerDomains(domain, previous)
  const denied: string[] = []
  const resolveServers = (texts: readonly string[], path: string): Resolver[] =>
    texts.flatMap((text, i) => {
      const server = parseServer(text, `${path}[${i}]`)
      const problem = checkServer(server)
      if (problem !== undefined) denied.push(`spec.${path}[${i}]: ${text} is not used, because ${problem}`)
      return problem === undefined ? [server] : []
    })

  const resolvedZones = stubZones.map(({ zone, servers }, i) => {
    const path = `dns.stubZones[${i}]`
    checkExternalName(zone, domain, `${path}.zone`)
    if (stubZones.findIndex((other) => other.zone === zone) < i)
      throw new InvalidFieldError(`${path}.zone`, (field) => `${field}: ${zone} is listed twice; merge the entries`)
    return { zone, servers: resolveServers(servers, `${path}.servers`) }
  })
  for (const [i, { ip, hostnames }] of hosts.entries()) {
    if (canonicalizeAddress(ip) === undefined)
      throw new InvalidFieldError(
        `dns.hosts[${i}].ip`,
        (field) => `${field} must be an IP address, not ${JSON.stringify(ip)}`,
      )
    for (const [j, name] of hostnames.entries()) checkExternalName(name, domain, `dns.hosts[${i}].hostnames[${j}]`)
  }

  const hasDomains = domain !== DEFAULT_CLUSTER_DOMAIN || formerDomains.length > 0
  const former = formerDomains.length > 0 && { formerDomains }
  const settings: DnsSettings = {
    ...(hasDomains && { domain, ...former }),
    ...(forwarders.length > 0 && { forwarders: resolveServers(forwarders, 'dns.forwarders') }),
    ...(stubZones.length > 0 && { stubZones: resolvedZones }),
    ...(hosts.length > 0 && { hosts }),
  }
  if (Object.keys(settings).length === 0) return DEFAULT_DNS
  return { settings, status: hasDomains ? { clusterDomain: domain, ...former } : undefined, denied }
}

/** Lists the current cluster domain and then the former ones. Empty for a cluster that has only had the default. */
export const listClusterDomains = (status: DnsStatus | undefined): string[] =>
  status === undefined ? [] : [status.clusterDomain, ...(status.formerDomains ?? [])]

const isClusterDomain = (domain: string): boolean =>
  parseName(domain) !== undefined && !domain.split('.').some((label) => ['svc', 'pod', 'arpa'].includes(label))

/** `cluster.local` always resolves, so it takes no place in the list. */
function listFormerDomains(domain: string, previous: DnsStatus | undefined): string[] {
  return [...new Set(listClusterDomains(previous))]
    .filter((other) => other !== domain && other !== DEFAULT_CLUSTER_DOMAIN && isClusterDomain(other))
    .slice(0, MAX_FORMER_DOMAINS)
}

function checkExternalName(name: string, domain: string, path: string): void {
  if (parseName(name) === undefined)
    throw new InvalidFieldError(
      path,
      (field) => `${field}: ${name} is not a DNS name; use labels of at most 63 characters`,
    )
  const zone = [domain, DEFAULT_CLUSTER_DOMAIN].find((own) => name === own || name.endsWith(`.${own}`))
  if (zone !== undefined)
    throw new InvalidFieldError(
      path,
      (field) =>
        `${field}: ${name} is in the cluster domain ${zone}, whose names come from Services and pods; use a name outside it, or create a Service`,
    )
}

function parseServer(text: string, path: string): Required<Resolver> {
  const [, host = text, digits = '53'] = /^\[(.+)\]:(\d+)$/.exec(text) ?? /^([\d.]+):(\d+)$/.exec(text) ?? []
  const address = canonicalizeAddress(host)
  const port = Number(digits)
  if (address !== undefined && port >= 1 && port <= 65_535) return { address, port }
  throw new InvalidFieldError(
    path,
    (field) =>
      `${field} must be an IP address with an optional port, such as 192.0.2.53 or [2001:db8::53]:5353, not ${JSON.stringify(text)}`,
  )
}
