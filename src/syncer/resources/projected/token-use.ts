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

const SECRET_PREFIX = 'tenantry-token-'
/** The kubelet's third attempt to mount a volume comes 1.5 s after its first. */
const EARLY_MOUNT_ATTEMPTS = 3
/** Key of the first token in a Secret. Most Secrets hold only one. */
const FIRST_TOKEN_KEY = 'token'
/** The ServiceAccount of pods that name none. */
const DEFAULT_ACCOUNT = 'default'
/** Lifetime of the token that ServiceAccount admission injects. */
export const DEFAULT_TOKEN_SECONDS = 3607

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

/** Returns the Secret and the key that hold the token for a volume source. */
export function locateToken(pod: Pod, source: Source): { readonly use: TokenUse; readonly key: string } {
  const use = getTokenUse(pod, source)
  const { audience, seconds } = getTokenRequest(source)
  const own = use.pod && listPodTokens(pod).find((token) => token.audience === audience && token.seconds === seconds)
  return { use, key: own?.key ?? FIRST_TOKEN_KEY }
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

/** Returns the use for each token source in a tenant pod's volumes. */
export function tokenUses(pod: Pod): TokenUse[] {
  return listTokenSources(pod).map((source) => getTokenUse(pod, source))
}

/** Returns the distinct tokens that are stored in the pod's own Secret. */
export function listPodTokens(pod: Pod): PodToken[] {
  const out: PodToken[] = []
  for (const source of listTokenSources(pod)) {
    const request = getTokenRequest(source)
    if (getTokenUse(pod, source).pod === undefined) continue
    if (out.some(({ audience, seconds }) => audience === request.audience && seconds === request.seconds)) continue
    out.push({ key: out.length === 0 ? FIRST_TOKEN_KEY : `${FIRST_TOKEN_KEY}-${out.length + 1}`, ...request })
  }
  return out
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
