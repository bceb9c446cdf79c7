/**
 * Identities of a cluster's own engine. They have privileges that no other user has, such as setting host addresses.
 *
 * Any user who can impersonate or sign certificates can obtain the same user name, so names are never trusted. An
 * engine identity is either one of these objects, passed by in-process calls, or a caller that presents the key that
 * the engine generated for this process.
 *
 * Webhooks, policies and the audit log do not see these identities, but the actor that the engine names for a write.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { Actor } from '../../client/contract.ts'
import type { Call, UserInfo } from '../contract.ts'
import type { Exchange } from '../exchange.ts'
import { accountGroups, AUTHENTICATED, NODES } from './username.ts'

/** The API server's process itself. */
export const PROCESS_USER: UserInfo = { name: 'system:tenantry', groups: ['system:masters', 'system:authenticated'] }

/** The identity of the syncer in a virtual cluster. */
export const SYNCER_USER: UserInfo = {
  name: 'system:tenantry:syncer',
  groups: ['system:masters', 'system:authenticated'],
}

export const isEngine = (user: UserInfo): boolean => user === SYNCER_USER || user === PROCESS_USER

export type Attribution = Pick<Call, 'actor' | 'isExempt'>

/** Returns how a call of `user` appears to the tenant. The actor that any other user than the engine names is ignored. */
export function attributeCall(user: UserInfo, actor: Actor | undefined): Attribution | undefined {
  if (!isEngine(user)) return undefined
  const name = actor?.user ?? (user === SYNCER_USER ? user.name : undefined)
  return {
    ...(name !== undefined && { actor: { name, groups: [...listGroups(name), AUTHENTICATED] } }),
    ...(actor?.isExempt === true && { isExempt: true }),
  }
}

function listGroups(name: string): readonly string[] {
  // The loopback user of kube-apiserver, which writes nothing that a user has specified.
  if (name === 'system:apiserver') return ['system:masters']
  if (name.startsWith('system:node:')) return [NODES]
  return name.startsWith('system:serviceaccount:kube-system:') ? accountGroups('kube-system') : []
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
