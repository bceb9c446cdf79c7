/**
 * Audit logging of one cluster: a policy and an output. A cluster without a policy has no auditor.
 *
 * The policy rule is looked up once the caller is authenticated. Lines go to a bounded buffer that is written in the
 * background; lines that do not fit are dropped and counted. The log of a virtual cluster is
 * `audit/<namespace>.<name>.log` in the manager's data directory.
 */
import type { Attributes } from '../contract.ts'
import type { Exchange } from '../exchange.ts'
import { createHighResolutionClock } from './high-resolution-clock.ts'
import { LEVELS, policyEvaluator, type AuditConfig, type AuditPolicy, type Level } from './policy.ts'
import { AuditRecord, type AuditOutput } from './record.ts'

type AuditedRequest = Pick<Exchange, 'path' | 'query' | 'headers' | 'remoteAddress'>

export interface Auditor {
  /** Starts a record. Returns undefined if the policy does not log this request. */
  start(exchange: AuditedRequest, id: string, attributes: Attributes, authenticated: boolean): AuditRecord | undefined
  /** Counts since startup: requests by audit level, and events written. */
  readonly counts: Readonly<Record<Level, number>> & { readonly events: number }
  /** The number of dropped events. */
  readonly dropped: number
}

export interface AuditorOptions {
  readonly policy: AuditPolicy
  readonly output: AuditOutput
  /** Milliseconds since the epoch; fractions count. @default the system's clock */
  readonly now?: () => number
}

export function auditor({ policy, output, now = createHighResolutionClock(Date.now) }: AuditorOptions): Auditor {
  const evaluate = policyEvaluator(policy)
  const counts = { ...(Object.fromEntries(LEVELS.map((level) => [level, 0])) as Record<Level, number>), events: 0 }
  const counted: AuditOutput = {
    write(line) {
      counts.events++
      output.write(line)
    },
  }
  return {
    counts,
    get dropped() {
      return output.dropped ?? 0
    },
    start(exchange, id, attributes, authenticated) {
      const config: AuditConfig = evaluate(attributes)
      counts[config.level]++
      if (config.level === 'None') return undefined
      const uri = exchange.query === '' ? exchange.path : `${exchange.path}?${exchange.query}`
      const userAgent = exchange.headers['user-agent'] ?? ''
      const sourceIps = sourceIpsOf(exchange)
      return new AuditRecord(
        config,
        { id, uri, userAgent, sourceIps, attributes, authenticated, at: now() },
        counted,
        now,
      )
    },
  }
}

/** As upstream: the addresses that proxies report, then the peer address. */
function sourceIpsOf({ headers, remoteAddress }: AuditedRequest): string[] {
  const forwarded = (headers['x-forwarded-for'] ?? '').split(',').map((part) => part.trim())
  const ips = forwarded.filter((part) => part !== '' && part.length < 64 && /^[0-9a-fA-F.:]+$/.test(part))
  const real = headers['x-real-ip']?.trim() ?? ''
  if (ips.length === 0 && /^[0-9a-fA-F.:]{2,45}$/.test(real)) ips.push(real)
  const remote = remoteAddress.startsWith('::ffff:') ? remoteAddress.slice(7) : remoteAddress
  if (ips.at(-1) !== remote) ips.push(remote)
  return ips
}

/** The authentication methods that a request tried. */
export function triedBy(exchange: Exchange): string[] {
  const methods: string[] = []
  const [scheme = '', value = ''] = (exchange.headers['authorization'] ?? '').trim().split(' ')
  if (scheme.toLowerCase() === 'basic' && value !== '') methods.push('basic')
  if (scheme.toLowerCase() === 'bearer' && value !== '') methods.push('bearer')
  if (/(?:^|&)access_token=[^&]/.test(exchange.query)) methods.push('access_token')
  if (exchange.clientCertificate !== undefined || exchange.certificateError !== undefined) methods.push('x509')
  return methods
}

/** Describes the methods of a failed authentication, as upstream does in the audit event's status. */
export function describeAttemptedMethods(exchange: Exchange): string {
  const methods = triedBy(exchange)
  return methods.length === 0
    ? 'Authentication failed, no credentials provided'
    : `Authentication failed, attempted: ${methods.join(', ')}`
}
