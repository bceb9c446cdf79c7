/**
 * Checks with a TLS handshake that an external endpoint reaches its virtual cluster. An Ingress, a route or a load
 * balancer can exist while no controller serves it, or while the controller terminates TLS itself.
 */
import { createSecureContext } from 'node:tls'
import type { Lookup } from '../../apiserver/dial/lookup.ts'
import type { EgressPolicy } from '../../apiserver/dial/egress-policy.ts'
import { CertificateError } from '../../apiserver/dial/errors.ts'
import { connectTls, resolveTargets } from '../../apiserver/dial/secure.ts'
import { TlsContextCache } from '../../apiserver/dial/tls-contexts.ts'
import type { Clock } from '../../client/clock.ts'
import { computeBackoffMs } from '../../machinery/backoff.ts'

export interface ProbeFailure {
  /** `WrongCertificate`: another server answered. `Unverified`: the handshake did not complete. */
  readonly reason: 'WrongCertificate' | 'Unverified'
  readonly cause: string
}

export interface EndpointProbeOptions {
  readonly host: string
  readonly port: number
  /** PEM of the CAs of the virtual cluster or of its proxy. Undefined for the system's CAs. */
  readonly ca: string | undefined
  /** The author of a VirtualCluster chooses the host, so the probe obeys the same egress policy as webhook calls. */
  readonly policy: EgressPolicy
  readonly lookup: Lookup
  readonly clock: Pick<Clock, 'after' | 'now'>
  /** Called after {@link EndpointProbe.result} has changed. */
  onChange(): void
  /** Called once, when a failure has lasted longer than controllers usually need. */
  onFailure(failure: ProbeFailure): void
}

const HANDSHAKE_TIMEOUT_MS = 10_000
const FIRST_RETRY_MS = 1000
const MAX_RETRY_MS = 60_000
/** The sixth attempt starts about 30 s after the first. */
const ATTEMPTS_BEFORE_WARNING = 6

/** Parsing the system's CAs takes about 100 ms, so all probes share the result. */
const systemTrust = new TlsContextCache()

/** Retries until one handshake succeeds, and then holds no timer. */
export class EndpointProbe {
  result: 'pending' | 'verified' | ProbeFailure = 'pending'
  readonly #options: EndpointProbeOptions
  readonly #stopped = new AbortController()
  #cancelTimer: (() => void) | undefined

  constructor(options: EndpointProbeOptions) {
    this.#options = options
    void this.#attempt(1)
  }

  stop(): void {
    this.#stopped.abort()
    this.#cancelTimer?.()
  }

  async #attempt(attempt: number): Promise<void> {
    const failure = await this.#shakeHands().then(() => undefined, describeFailure)
    if (this.#stopped.signal.aborted) return
    const previous = this.result
    // The cause may name a different address each time; only a new reason is worth a status update.
    if (typeof previous === 'string' || previous.reason !== failure?.reason) {
      this.result = failure ?? 'verified'
      this.#options.onChange()
    }
    if (failure === undefined) return
    if (attempt === ATTEMPTS_BEFORE_WARNING) this.#options.onFailure(failure)
    const delay = computeBackoffMs(attempt - 1, FIRST_RETRY_MS, MAX_RETRY_MS)
    this.#cancelTimer = this.#options.clock.after(delay, () => void this.#attempt(attempt + 1))
  }

  async #shakeHands(): Promise<void> {
    const { host, port, ca, clock } = this.#options
    const targets = await resolveTargets(host, port, this.#options)
    const socket = await connectTls({
      targets,
      port,
      serverName: host,
      context:
        ca === undefined
          ? systemTrust.get(ca, undefined).context
          : createSecureContext({ ca, allowPartialTrustChain: true }),
      insecure: false,
      signal: AbortSignal.any([this.#stopped.signal, AbortSignal.timeout(HANDSHAKE_TIMEOUT_MS)]),
      now: () => clock.now(),
    })
    socket.on('error', () => undefined).destroy()
  }
}

function describeFailure(error: unknown): ProbeFailure {
  const { name, message } = error as Error
  if (name === 'TimeoutError')
    return { reason: 'Unverified', cause: `no handshake within ${HANDSHAKE_TIMEOUT_MS / 1000} s` }
  // The message can quote the names in a foreign certificate.
  const cause = message.slice(0, 300)
  return { reason: error instanceof CertificateError ? 'WrongCertificate' : 'Unverified', cause }
}
