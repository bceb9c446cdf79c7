/**
 * Objects of the host with the syncer's labels that are no tenant object's twin: tokens, trust bundles and certificates, which
 * it makes for volumes of pods, and Secrets that the host's programs make for custom resources.
 */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Certificates } from './certificates.ts'
import type { SyncedKind } from '../registry.ts'
import { madeFor } from '../../from-host/generated-secrets.ts'
import type { Queues } from '../../engine/queues.ts'
import type { Session } from '../../tenant/session.ts'
import type { Tokens } from './tokens.ts'
import type { Trust } from './trust-bundles.ts'

export interface Projected {
  readonly tokens: Tokens
  readonly trust: Trust
  readonly certificates: Certificates
}

/** Whether a host object is one of these. */
export function isProjected({ tokens, trust, certificates }: Projected, kind: SyncedKind, host: KubeObject): boolean {
  if (kind !== 'Secret' && kind !== 'ConfigMap') return false
  return [tokens.useOf(host), trust.useOf(host), certificates.useOf(host), madeFor(host)].some(Boolean)
}

/** It is new, gone or, where others make it, not as it was: what belongs to it is looked at again. */
export function makeAgain(
  { tokens, trust, certificates }: Projected,
  queues: Queues,
  session: Session,
  host: KubeObject,
) {
  const [token, bundle, certificate] = [tokens.useOf(host), trust.useOf(host), certificates.useOf(host)]
  if (token !== undefined) queues.token(session, token)
  if (bundle !== undefined) queues.trust(session, bundle)
  if (certificate !== undefined) queues.certificate(session, certificate)
  const made = madeFor(host)
  // Somebody on the host may have written into it.
  if (made !== undefined && session.kinds.custom.includes(made.kind))
    queues.object('up', session, made.kind, made.namespace, made.name)
}

/** Has that renewed whose time has come. */
export function renew({ tokens, certificates }: Projected, queues: Queues, session: Session): void {
  for (const use of tokens.due(session)) queues.token(session, use)
  for (const use of certificates.due(session)) queues.certificate(session, use)
  for (const use of session.bundles.uses()) queues.trust(session, use)
}
