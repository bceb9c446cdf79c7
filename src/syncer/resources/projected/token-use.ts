/**
 * Which tokens a tenant's pods ask for, and the host Secrets that hold them.
 *
 * Tokens are bound to their pod, as a kubelet's are: they end with it, and say where it runs. Only pods of the account that
 * all have who never asked for one share a token, unless they ask for more than the usual: it gives them no rights, and most
 * never use it.
 */
import { hash } from 'node:crypto'
import type { KubeObject } from '../../../machinery/object.ts'
import { parseJson } from '../../../machinery/codec/json.ts'

/** The only token of most Secrets. */
const FIRST = 'token'
/** The account of pods that name none. */
const COMMON = 'default'
/** Seconds for which admission asks for the usual token. */
export const USUAL_SECONDS = 3607

/** What one host Secret is for: a token for all pods of an account, or all tokens of a pod. */
export interface TokenUse {
  readonly namespace: string
  readonly account: string
  /** Without it, and for pods: the API server's own. */
  readonly audience: string | undefined
  readonly pod?: { readonly name: string; readonly uid: string }
}

/** One token in a pod's volumes. */
export interface PodToken {
  /** In the pod's Secret. */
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
  return `tenantry-token-${hash('sha256', JSON.stringify(of)).slice(0, 24)}`
}

/** Where the token of a source in a pod's volumes is. */
export function tokenAt(pod: KubeObject, source: Source): { readonly use: TokenUse; readonly key: string } {
  const use = useOf(pod, source)
  const { audience, seconds } = askedBy(source)
  const own = use.pod && tokensOf(pod).find((token) => token.audience === audience && token.seconds === seconds)
  return { use, key: own?.key ?? FIRST }
}

function useOf(pod: KubeObject, source: Source): TokenUse {
  const account = (pod['spec'].serviceAccountName as string | undefined) ?? COMMON
  const { audience, seconds } = askedBy(source)
  const { name, namespace, uid } = pod.metadata as { name: string; namespace: string; uid: string }
  if (account === COMMON && seconds === USUAL_SECONDS) return { namespace, account, audience }
  return { namespace, account, audience: undefined, pod: { name, uid } }
}

function askedBy({ audience, expirationSeconds = USUAL_SECONDS }: Source): Omit<PodToken, 'key'> {
  return { audience: audience || undefined, seconds: expirationSeconds }
}

/** The tokens that a tenant pod's volumes ask for. */
export function tokenUses(pod: KubeObject): TokenUse[] {
  return sourcesOf(pod).map((source) => useOf(pod, source))
}

/** Those that are in the Secret of the pod's own. */
export function tokensOf(pod: KubeObject): PodToken[] {
  const out: PodToken[] = []
  for (const source of sourcesOf(pod)) {
    const asked = askedBy(source)
    if (useOf(pod, source).pod === undefined) continue
    if (out.some(({ audience, seconds }) => audience === asked.audience && seconds === asked.seconds)) continue
    out.push({ key: out.length === 0 ? FIRST : `${FIRST}-${out.length + 1}`, ...asked })
  }
  return out
}

function sourcesOf(pod: KubeObject): Source[] {
  const out: Source[] = []
  for (const volume of pod['spec'].volumes ?? [])
    for (const { serviceAccountToken } of volume.projected?.sources ?? [])
      if (serviceAccountToken !== undefined) out.push(serviceAccountToken)
  return out
}

/** A use as a text, without its namespace. */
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
