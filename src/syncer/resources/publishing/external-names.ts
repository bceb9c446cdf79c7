/**
 * Names and addresses outside the cluster that a controller of the host connects to for a tenant. The controller is not subject
 * to the tenant's network isolation, so a name of the host's own network needs a pattern in the rule `externalNames`.
 */
import { extractEmbeddedIPv4, SENSITIVE_RANGES } from '../../../apiserver/dial/egress-policy.ts'
import { formatAddress, isInRange, parseAddress } from '../../../machinery/ip.ts'
import { DOMAIN } from '../../identity.ts'
import { matches } from '../../policy/host-rules.ts'
import { PRIVATE_CIDRS } from '../../policy/network-isolation.ts'
import type { TenantView } from '../../types.ts'
import { translateDnsName } from './dns-names.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const ADDRESSES_COST: Cost = {
  cause: 'checking the addresses and names in metadata.annotations',
  fix: 'use fewer or shorter names',
}

/** What a host Service has instead of an external name that is not allowed. The name never resolves. */
export const WITHHELD_NAME = 'not-allowed-by-rule-externalnames.invalid'
/** On such a Service: the name itself, for the tenant's API server, which has an egress policy of its own. */
export const EXTERNAL_NAME_ANNOTATION = `${DOMAIN}/external-name`

/** Domains of private networks, and the short names of cloud metadata services. */
const INTERNAL_NAME =
  /(?:^|\.)(?:localhost|localdomain|local|internal|intranet|private|corp|home|lan|arpa)$|^(?:metadata|metadata\.goog|instance-data)$/
/** Resolvers read such a last label as part of an IPv4 address, as in `0x7f.1`. */
const NUMERIC_NAME = /(?:^|\.)(?:\d+|0x[\da-f]*)$/
/** Wildcard DNS services resolve a name to the address that it contains. */
const CONTAINED_ADDRESS = /(?<!\d)(?=(\d{1,3})[.-](\d{1,3})[.-](\d{1,3})[.-](\d{1,3})(?!\d))/g

const RANGES_CHECKED = SENSITIVE_RANGES.length + PRIVATE_CIDRS.length
/** The steps of parsing an address and a range. */
const RANGE_STEPS = 300

function isInternalAddress({ hostAddresses }: TenantView, text: string): boolean {
  const parsed = parseAddress(text)
  if (parsed === undefined) return false
  chargeWork((RANGES_CHECKED + hostAddresses.own.length + hostAddresses.pods.length) * RANGE_STEPS, ADDRESSES_COST)
  const address = formatAddress(extractEmbeddedIPv4(parsed.bytes))
  return [SENSITIVE_RANGES, PRIVATE_CIDRS, hostAddresses.own, hostAddresses.pods].some((ranges) =>
    ranges.some((range) => isInRange(address, range)),
  )
}

function isInternal(view: TenantView, name: string): boolean {
  if (parseAddress(name) !== undefined) return isInternalAddress(view, name)
  const domains = [view.rules.clusterDomain, ...(view.tenant.searchDomains ?? [])]
  return (
    INTERNAL_NAME.test(name) ||
    NUMERIC_NAME.test(name) ||
    domains.some((domain) => name.endsWith(`.${domain}`)) ||
    [...name.matchAll(CONTAINED_ADDRESS)].some((match) => isInternalAddress(view, match.slice(1).join('.')))
  )
}

/**
 * Returns why host controllers may not connect to a name or address, as the predicate of a sentence, or undefined if they may.
 * The tenant's own Services and pods are always allowed.
 */
export function checkExternalName(view: TenantView, name: string, namespace: string): string | undefined {
  const plain = name.toLowerCase().replace(/\.$/, '')
  const translated = translateDnsName(view, name, namespace)
  if (translated !== name && translated !== `${name}.`) return undefined
  const { externalNames } = view.rules
  const patterns = isInternal(view, plain) ? externalNames.filter((pattern) => pattern !== '*') : externalNames
  return matches(patterns, plain)
    ? undefined
    : `names ${plain}, which controllers of the host may not connect to: ask the host administrator to allow it (rule externalNames)`
}
