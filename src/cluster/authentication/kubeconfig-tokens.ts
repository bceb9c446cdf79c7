/**
 * The bearer tokens in the kubeconfigs that the manager writes: `tenantry1_GRANT_EXPIRY_MAC`. The key of the MAC is the private
 * key of the admin certificate, whose holder may do everything anyway. The manager therefore issues a token without the
 * cluster's API server or data, a rotation revokes all tokens, and a fork accepts none of its source's.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto'
import type { PlainResult, PlainTokenSource } from '../../apiserver/authn/bearer.ts'
import { accountGroups, accountUsername } from '../../apiserver/authn/username.ts'
import type { FixedBinding } from '../../apiserver/authz/rbac.ts'
import type { UserInfo } from '../../apiserver/contract.ts'
import { ADMIN_GROUP, ADMIN_NAME, listAdminKeys, type NewIdentity } from '../pki/identity.ts'

/** What the token of one Secret may do. The API server accepts the token only while it has an equal grant. */
export interface TokenGrant {
  /** `namespace/name` of the Secret on the host. */
  readonly secret: string
  readonly serviceAccount?: { readonly namespace: string; readonly name: string } | undefined
  readonly clusterRole?: string | undefined
}

export interface TokenTrust {
  readonly identity: NewIdentity
  readonly grants: readonly TokenGrant[]
}

/** The token of a grant is the same throughout a period, so that a reconciliation rewrites no Secret. */
const PERIOD_SECONDS = 10 * 86_400
/** The validity that a token has left when the next one replaces it. */
const GRACE_SECONDS = 2 * PERIOD_SECONDS
const ADMIN_ID = 'admin'
const TOKEN_PATTERN = /tenantry1_(admin|[0-9a-f]{16})_(\d{1,12})_[0-9a-f]{64}/g
const ADMIN_USER: UserInfo = { name: ADMIN_NAME, groups: [ADMIN_GROUP] }

function computeGrantId({ secret, serviceAccount: account, clusterRole }: TokenGrant): string {
  const text = JSON.stringify([secret, account?.namespace, account?.name, clusterRole])
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

/** @param secret that of the grant. The MAC covers it, so that a token which is copied to another Secret is not renewed. */
function formatToken(key: string, id: string, expirySeconds: number, secret?: string): string {
  const text = `tenantry1_${id}_${expirySeconds}`
  const signed = secret === undefined ? text : `${text} ${secret}`
  return `${text}_${createHmac('sha256', key).update(signed).digest('hex')}`
}

function issueForPeriod(key: string, id: string, secret: string, now: number): string {
  // Each cluster has its own periods, so that a manager does not renew all tokens at once.
  const offset = createHash('sha256').update(key).digest().readUInt32BE() % PERIOD_SECONDS
  const end = (Math.floor((now / 1000 - offset) / PERIOD_SECONDS) + 1) * PERIOD_SECONDS + offset
  return formatToken(key, id, end + GRACE_SECONDS, secret)
}

function isSigned([token, id, expiry]: RegExpMatchArray, key: string, secret: string | undefined): boolean {
  const [given, wanted] = [Buffer.from(token), Buffer.from(formatToken(key, id!, Number(expiry), secret))]
  return given.length === wanted.length && timingSafeEqual(given, wanted)
}

/** The token is valid for as long as the admin certificate of `adminKey`. */
export const issueAdminToken = (adminKey: string): string => formatToken(adminKey, ADMIN_ID, 0)

/** The token is valid for 20 to 30 days. */
export const issueGrantToken = (adminKey: string, grant: TokenGrant, now: number): string =>
  issueForPeriod(adminKey, computeGrantId(grant), grant.secret, now)

const isDue = ([, id, expiry]: RegExpMatchArray, now: number): boolean =>
  id !== ADMIN_ID && (Number(expiry) - GRACE_SECONDS) * 1000 <= now

/** Whether a text contains a token whose period has ended. */
export const hasDueToken = (text: string, now: number): boolean =>
  text.matchAll(TOKEN_PATTERN).some((match) => isDue(match, now))

/** Replaces the due tokens in a text, also expired ones. A token that `adminKey` has not signed for `secret` stays. */
export function renewTokens(text: string, secret: string, adminKey: string, now: number): string {
  let renewed = text
  for (const match of text.matchAll(TOKEN_PATTERN))
    if (isDue(match, now) && isSigned(match, adminKey, secret))
      renewed = renewed.replace(match[0], issueForPeriod(adminKey, match[1]!, secret, now))
  return renewed
}

/** The start of the group of each grant. */
export const GRANT_PREFIX = 'tenantry:kubeconfig:'

const formatGrantName = ({ secret }: TokenGrant): string => `${GRANT_PREFIX}${secret.replace('/', ':')}`

function buildUser(grant: TokenGrant): UserInfo {
  const [own, account] = [formatGrantName(grant), grant.serviceAccount]
  if (account === undefined) return { name: own, groups: [own] }
  return { name: accountUsername(account.namespace, account.name), groups: [...accountGroups(account.namespace), own] }
}

/** A role is bound to the group of its grant, so the pods of a named ServiceAccount do not get it. */
export function listGrantBindings(grants: readonly TokenGrant[]): FixedBinding[] {
  return grants.flatMap((grant) =>
    grant.clusterRole === undefined ? [] : [{ group: formatGrantName(grant), clusterRole: grant.clusterRole }],
  )
}

export function checkKubeconfigToken(token: string, { identity, grants }: TokenTrust, now: number): PlainResult {
  const [match] = token.startsWith('tenantry1_') ? token.matchAll(TOKEN_PATTERN) : []
  if (match?.[0] !== token) return { problem: '' }
  const [, id, expiry] = match
  const grant = grants.find((one) => computeGrantId(one) === id)
  if (id !== ADMIN_ID && grant === undefined)
    return { problem: 'the entry of the kubeconfig token was changed or removed' }
  if (!listAdminKeys(identity, now).some((key) => isSigned(match, key, grant?.secret)))
    return { problem: 'the kubeconfig token was revoked by a rotation, or belongs to another cluster' }
  if (id === ADMIN_ID) return { user: ADMIN_USER }
  if (Number(expiry) * 1000 <= now) return { problem: 'the kubeconfig token has expired' }
  return { user: buildUser(grant!) }
}

/** The token source of an API server, whose identity and grants change at run time. */
export class KubeconfigTokens implements PlainTokenSource, TokenTrust {
  identity: NewIdentity
  grants: readonly TokenGrant[] = []
  readonly #now: () => number

  constructor(identity: NewIdentity, now: () => number) {
    this.identity = identity
    this.#now = now
  }

  check(token: string): PlainResult {
    return checkKubeconfigToken(token, this, this.#now())
  }
}
