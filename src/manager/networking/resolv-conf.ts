/** Reads the host's cluster domain and the node's search domains from the manager's own `/etc/resolv.conf`. */
import { readFileSync } from 'node:fs'
import { canonicalizeAddress } from '../../dns/reverse.ts'
import { isDns1123Subdomain } from '../../machinery/names.ts'

export interface HostDomains {
  /** The host's cluster domain; empty if the manager does not run in a pod. */
  readonly cluster: readonly string[]
  /** The search domains that a kubelet appends to those of the cluster. */
  readonly search: readonly string[]
}

/** Returns the addresses of the host's cluster DNS; none if the manager does not run in a pod. */
export function parseClusterDnsAddresses(text: string): string[] {
  if (parseHostDomains(text).cluster.length === 0) return []
  return [...text.matchAll(/^[ \t]*nameserver[ \t]+(\S+)/gm)].flatMap(
    ([, address]) => canonicalizeAddress(address!) ?? [],
  )
}

export function parseHostDomains(text: string): HostDomains {
  const line = [...text.matchAll(/^[ \t]*search[ \t]+([^#;\n]*)/gm)].at(-1)?.[1] ?? ''
  const domains = [
    ...new Set(
      line
        .toLowerCase()
        .split(/\s+/)
        .map((domain) => domain.replace(/\.$/, '')),
    ),
  ]
    // Older hosts reject a pod whose search list has any other name.
    .filter((domain) => isDns1123Subdomain(domain).length === 0)
  // A kubelet writes `<namespace>.svc.<domain> svc.<domain> <domain>` first.
  const [first = '', second = ''] = domains
  const inPod = second.startsWith('svc.') && first.endsWith(`.${second}`)
  const cluster = inPod ? [second.slice('svc.'.length)] : []
  const search = domains.filter((domain) => !cluster.some((own) => domain === own || domain.endsWith(`.${own}`)))
  return { cluster, search }
}

export const readHostDomains = (): HostDomains => parseHostDomains(readResolvConf())

export function readResolvConf(): string {
  try {
    return readFileSync('/etc/resolv.conf', 'utf8')
  } catch {
    return ''
  }
}

/** Returns the domain of the host's Services. */
export const readClusterDomain = (): string => readHostDomains().cluster[0] ?? 'cluster.local'
