/**
 * Host objects that have the syncer's labels but no tenant object: the tokens, trust bundles and certificates that the
 * syncer creates for projected volumes, and the Secrets that host controllers generate for custom resources.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Certificates } from './certificates.ts'
import type { SyncedKind } from '../../resources/registry.ts'
import { getGeneratedSecretOwner } from '../generated-secrets.ts'
import type { Queues } from '../../work/queues.ts'
import type { Session } from '../../tenant/session.ts'
import type { Tokens } from './tokens.ts'
import type { TrustBundles } from './trust-bundles.ts'

export interface Projected {
  readonly tokens: Tokens
  readonly trust: TrustBundles
  readonly certificates: Certificates
}

/** Whether a host object is a projected or generated one. */
export function isProjected({ tokens, trust, certificates }: Projected, kind: SyncedKind, host: KubeObject): boolean {
  if (kind !== 'Secret' && kind !== 'ConfigMap') return false
  return [tokens.useOf(host), trust.useOf(host), certificates.useOf(host), getGeneratedSecretOwner(host)].some(Boolean)
}

/** Requeues the owner of such an object after it was added or deleted, or after a host controller updated it. */
export function requeueProjected(
  { tokens, trust, certificates }: Projected,
  queues: Queues,
  session: Session,
  host: KubeObject,
) {
  const [token, bundle, certificate] = [tokens.useOf(host), trust.useOf(host), certificates.useOf(host)]
  if (token !== undefined) queues.addToken(session, token)
  if (bundle !== undefined) queues.addTrustBundle(session, bundle)
  if (certificate !== undefined) queues.addCertificate(session, certificate)
  const made = getGeneratedSecretOwner(host)
  // The annotation may have been edited on the host.
  if (made !== undefined && session.kinds.custom.includes(made.kind))
    queues.addObject('up', session, made.kind, made.namespace, made.name)
}

/** Queues the tokens and certificates that are due for renewal, and all trust bundles. */
export function queueRenewals({ tokens, certificates }: Projected, queues: Queues, session: Session): void {
  for (const use of tokens.due(session)) queues.addToken(session, use)
  for (const use of certificates.due(session)) queues.addCertificate(session, use)
  for (const use of session.bundles.uses()) queues.addTrustBundle(session, use)
}
