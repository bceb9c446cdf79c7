/** Which trust bundles a tenant's pods ask for, and the host ConfigMaps that hold them. */
import { createHash } from 'node:crypto'
import type { KubeObject } from '../../../machinery/object.ts'
import type { LabelSelectorObject } from '../../../machinery/selector/labels.ts'
import { parseJson } from '../../../machinery/codec/json.ts'

/** What a volume asks for: one bundle by its name, or those of a signer that a selector chooses. */
export interface TrustUse {
  readonly namespace: string
  readonly name?: string
  readonly signer?: string
  /** None chooses nothing, an empty one everything. */
  readonly selector?: LabelSelectorObject
  /** Whether pods start without any. */
  readonly optional: boolean
}

/** The key of the host ConfigMap at which the certificates are. */
export const TRUST_KEY = 'ca.crt'

/** The host ConfigMap's name; unique by hash, so no tenant object can have it. */
export function trustMapName(cluster: string, use: TrustUse): string {
  const hash = createHash('sha256')
    .update(JSON.stringify([cluster, trustKey(use)]))
    .digest('hex')
    .slice(0, 24)
  return `tenantry-trust-${hash}`
}

/** The same text for the same use. */
export function trustKey({ namespace, name, signer, selector, optional }: TrustUse): string {
  return JSON.stringify([namespace, name ?? null, signer ?? null, selector ?? null, optional])
}

export function parseTrustKey(text: string): TrustUse {
  const [namespace, name, signer, selector, optional] = parseJson(text) as [
    string,
    string | null,
    string | null,
    LabelSelectorObject | null,
    boolean,
  ]
  return {
    namespace,
    ...(name !== null && { name }),
    ...(signer !== null && { signer }),
    ...(selector !== null && { selector }),
    optional,
  }
}

/** What a source of a projected volume asks for. */
export function trustUse(namespace: string, projection: KubeObject['spec']): TrustUse {
  const { name, signerName, labelSelector, optional = false } = projection
  return {
    namespace,
    ...(name !== undefined && { name }),
    ...(signerName !== undefined && { signer: signerName }),
    ...(labelSelector !== undefined && { selector: labelSelector }),
    optional,
  }
}

export function trustUses(pod: KubeObject): TrustUse[] {
  const out: TrustUse[] = []
  for (const volume of pod['spec'].volumes ?? [])
    for (const source of volume.projected?.sources ?? [])
      if (source.clusterTrustBundle !== undefined)
        out.push(trustUse(pod.metadata.namespace!, source.clusterTrustBundle))
  return out
}
