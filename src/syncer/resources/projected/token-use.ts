/**
 * Identifies the ServiceAccount tokens that a tenant's pods use, and the host Secrets that hold them.
 *
 * As with a kubelet, a token is bound to its pod: it expires with the pod and names the pod's node. The exception is
 * pods of the `default` ServiceAccount that use the default lifetime, which share a token. That account has no
 * permissions by default, and most pods never use its token.
 */
import { hash } from 'node:crypto'
import { parseJson } from '../../../machinery/codec/json.ts'
import type { Event, Pod } from '../../../machinery/types/generated/kinds.ts'
import { DEFAULT_ACCOUNT, DEFAULT_TOKEN_SECONDS } from '../../../apiserver/cluster-quota/projected.ts'

const SECRET_PREFIX = 'tenantry-token-'
/** The kubelet's third attempt to mount a volume comes 1.5 s after its first. */
const EARLY_MOUNT_ATTEMPTS = 3
/** Key of the first token in a Secret. Most Secrets hold only one. */
const FIRST_TOKEN_KEY = 'token'

/** Identifies one host Secret: either the shared token of an account, or all tokens of one pod. */
export interface TokenUse {
  readonly namespace: string
  readonly account: string
  /** Undefined for the API server's default audience, and for a per-pod Secret. */
  readonly audience: string | undefined
  readonly pod?: { readonly name: string; readonly uid: string }
}

/** One token in a pod's volumes. */
export interface PodToken {
  /** The token's key in the pod's Secret. */
  readonly key: string
  readonly audience: string | undefined
  readonly seconds: number
}

interface Source {
  readonly audience?: string
  readonly expirationSeconds?: number
}

/** The host Secret's name; unique by hash, so no tenant object can have it. */
export function tokenSecretName(cluster: string, { namespace, account, audience, pod }: TokenUse): string {
  const of = pod === undefined ? [cluster, namespace, account, audience ?? ''] : [cluster, 'pod', pod.uid]
  return `${SECRET_PREFIX}${hash('sha256', JSON.stringify(of)).slice(0, 24)}`
}

/** Whether a host Event says only that the kubelet looked for a token just before the syncer issued it. */
export function isEarlyTokenMount({
  reason,
  message = '',
  count = 1,
}: Pick<Event, 'reason' | 'message' | 'count'>): boolean {
  return reason === 'FailedMount' && count <= EARLY_MOUNT_ATTEMPTS && message.includes(` : secret "${SECRET_PREFIX}`)
}

/** Returns a function that gives the Secret and the key that hold the token for a volume source of the pod. */
export function createTokenLocator(pod: Pod): (source: Source) => { readonly use: TokenUse; readonly key: string } {
  let own: ReadonlyMap<string, PodToken> | undefined
  return (source) => {
    const use = getTokenUse(pod, source)
    const token = use.pod && (own ??= indexPodTokens(pod)).get(getRequestId(source))
    return { use, key: token?.key ?? FIRST_TOKEN_KEY }
  }
}

function getRequestId(source: Source): string {
  const { audience = '', seconds } = getTokenRequest(source)
  return `${seconds} ${audience}`
}

function getTokenUse(pod: Pod, source: Source): TokenUse {
  const account = pod.spec.serviceAccountName ?? DEFAULT_ACCOUNT
  const { audience, seconds } = getTokenRequest(source)
  const { name, namespace, uid } = pod.metadata as { name: string; namespace: string; uid: string }
  if (account === DEFAULT_ACCOUNT && seconds === DEFAULT_TOKEN_SECONDS) return { namespace, account, audience }
  return { namespace, account, audience: undefined, pod: { name, uid } }
}

function getTokenRequest({ audience, expirationSeconds = DEFAULT_TOKEN_SECONDS }: Source): Omit<PodToken, 'key'> {
  return { audience: audience || undefined, seconds: expirationSeconds }
}

/** Returns the distinct uses of the token sources in a tenant pod's volumes. */
export function tokenUses(pod: Pod): TokenUse[] {
  const uses = listTokenSources(pod).map((source) => getTokenUse(pod, source))
  return uses.length < 2 ? uses : [...new Map(uses.map((use) => [use.pod === undefined && use.audience, use])).values()]
}

export function usesToken(pod: Pod, use: TokenUse): boolean {
  if (use.pod !== undefined && use.pod.uid !== pod.metadata.uid) return false
  return listTokenSources(pod).some((source) => {
    const own = getTokenUse(pod, source)
    return own.account === use.account && own.audience === use.audience && own.pod?.uid === use.pod?.uid
  })
}

/** Returns the distinct tokens that are stored in the pod's own Secret. */
export const listPodTokens = (pod: Pod): PodToken[] => [...indexPodTokens(pod).values()]

function indexPodTokens(pod: Pod): Map<string, PodToken> {
  const tokens = new Map<string, PodToken>()
  for (const source of listTokenSources(pod)) {
    const id = getRequestId(source)
    if (getTokenUse(pod, source).pod === undefined || tokens.has(id)) continue
    const key = tokens.size === 0 ? FIRST_TOKEN_KEY : `${FIRST_TOKEN_KEY}-${tokens.size + 1}`
    tokens.set(id, { key, ...getTokenRequest(source) })
  }
  return tokens
}

function listTokenSources(pod: Pod): Source[] {
  const out: Source[] = []
  for (const volume of pod.spec.volumes ?? [])
    for (const { serviceAccountToken } of volume.projected?.sources ?? [])
      if (serviceAccountToken !== undefined) out.push(serviceAccountToken)
  return out
}

/** Serialises a use, without its namespace. */
export function tokenKey({ account, audience, pod }: TokenUse): string {
  return JSON.stringify([account, audience ?? null, ...(pod === undefined ? [] : [pod.name, pod.uid])])
}

/** @throws SyntaxError */
export function parseTokenKey(namespace: string, text: string): TokenUse {
  const [account, audience, name, uid] = parseJson(text) as [string, string | null, string?, string?]
  return {
    namespace,
    account,
    audience: audience ?? undefined,
    ...(name !== undefined && uid !== undefined && { pod: { name, uid } }),
  }
}
