/**
 * Host objects that have the syncer's labels but no tenant object: the tokens, trust bundles and certificates that the
 * syncer creates for projected volumes, and the Secrets that host controllers generate for custom resources.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Certificates } from './certificates.ts'
import { getGeneratedSecretOwner } from '../generated-secrets.ts'
import type { Queues } from '../../work/queues.ts'
import type { Session } from '../../tenant/session.ts'
import { type Tokens, isCountedToken } from './tokens.ts'
import type { TrustBundles } from './trust-bundles.ts'
import type { AuxiliaryObjects } from '../hooks.ts'

export interface Projected {
  readonly tokens: Tokens
  readonly trust: TrustBundles
  readonly certificates: Certificates
}

export function createAuxiliaryHooks(projected: Projected, queues: Queues): AuxiliaryObjects {
  const { tokens, trust, certificates } = projected
  return {
    has: (host) =>
      (tokens.useOf(host) ?? trust.useOf(host) ?? certificates.useOf(host) ?? getGeneratedSecretOwner(host)) !==
      undefined,
    isCountedElsewhere(host) {
      const token = tokens.useOf(host)
      return token === undefined ? getGeneratedSecretOwner(host) !== undefined : !isCountedToken(token)
    },
    onChange(session, host, lost) {
      certificates.onSecretObserved(session, host)
      if (lost || getGeneratedSecretOwner(host) !== undefined) requeueOwner(projected, queues, session, host)
    },
    requeueOwner: (session, host) => requeueOwner(projected, queues, session, host),
  }
}

/** Requeues the owner of such an object after it was added or deleted, or after a host controller updated it. */
function requeueOwner(
  { tokens, trust, certificates }: Projected,
  queues: Queues,
  session: Session,
  host: KubeObject,
): void {
  const [token, bundle, certificate] = [tokens.useOf(host), trust.useOf(host), certificates.useOf(host)]
  if (token !== undefined) queues.addToken(session, token)
  if (bundle !== undefined) queues.addTrustBundle(session, bundle)
  if (certificate !== undefined) queues.addCertificate(session, certificate)
  const owner = getGeneratedSecretOwner(host)
  // The annotation may have been edited on the host.
  if (owner !== undefined && session.kinds.custom.includes(owner.kind))
    queues.addObject('up', session, owner.kind, owner.namespace, owner.name)
}

/** Queues the tokens and certificates that are due for renewal, and all trust bundles. */
export function queueRenewals({ tokens, certificates }: Projected, queues: Queues, session: Session): void {
  for (const use of tokens.due(session)) queues.addToken(session, use)
  for (const use of certificates.due(session)) queues.addCertificate(session, use)
  for (const use of session.bundles.uses()) queues.addTrustBundle(session, use)
}
