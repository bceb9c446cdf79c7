/**
 * Identities of a cluster's own engine. They have privileges that no other user has, such as setting host addresses.
 *
 * Any user who can impersonate or sign certificates can obtain the same user name, so names are never trusted. An
 * engine identity is either one of these objects, passed by in-process calls, or a caller that presents the key that
 * the engine generated for this process.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { UserInfo } from '../contract.ts'
import type { Exchange } from '../exchange.ts'

/** The API server's process itself. */
export const PROCESS_USER: UserInfo = { name: 'system:tenantry', groups: ['system:masters', 'system:authenticated'] }

/** The identity of the syncer in a virtual cluster. */
export const SYNCER_USER: UserInfo = {
  name: 'system:tenantry:syncer',
  groups: ['system:masters', 'system:authenticated'],
}

/** The header in which an engine in another process presents its key. It is never forwarded to other servers. */
export const engineHeader = (key: string): string => `Tenantry ${key}`

/** Recognizes the syncer of an engine in another process. */
export function engineAuthenticator(key: string): (request: Pick<Exchange, 'headers'>) => UserInfo | undefined {
  const digest = (text: string) => createHash('sha256').update(text).digest()
  const wanted = digest(engineHeader(key))
  return ({ headers: { authorization } }) =>
    authorization !== undefined && timingSafeEqual(digest(authorization), wanted) ? SYNCER_USER : undefined
}
