/** Identifies the trust bundles that a tenant's pods use, and the host ConfigMaps that hold them. */
import { createHash } from 'node:crypto'
import type { LabelSelectorObject } from '../../../machinery/selector/labels.ts'
import { parseJson } from '../../../machinery/codec/json.ts'
import type { ClusterTrustBundleProjection, Pod } from '../../../machinery/types/generated/kinds.ts'

/** A volume source's selection: one bundle by name, or a signer's bundles by label selector. */
export interface TrustUse {
  readonly namespace: string
  readonly name?: string
  readonly signer?: string
  /** An absent selector matches nothing, and an empty one matches everything. */
  readonly selector?: LabelSelectorObject
  /** Whether the pod starts even if no bundle matches. */
  readonly optional: boolean
}

/** The key of the certificates in the host ConfigMap. */
export const TRUST_KEY = 'ca.crt'

/** The host ConfigMap's name; unique by hash, so no tenant object can have it. */
export function trustMapName(cluster: string, use: TrustUse): string {
  const hash = createHash('sha256')
    .update(JSON.stringify([cluster, trustKey(use)]))
    .digest('hex')
    .slice(0, 24)
  return `tenantry-trust-${hash}`
}

/** Serialises a use. Equal uses give equal strings. */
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

/** Returns the use for a `clusterTrustBundle` volume source. */
export function trustUse(namespace: string, projection: ClusterTrustBundleProjection): TrustUse {
  const { name, signerName, labelSelector, optional = false } = projection
  return {
    namespace,
    ...(name !== undefined && { name }),
    ...(signerName !== undefined && { signer: signerName }),
    ...(labelSelector !== undefined && { selector: labelSelector }),
    optional,
  }
}

export function trustUses(pod: Pod): TrustUse[] {
  const out: TrustUse[] = []
  for (const volume of pod.spec.volumes ?? [])
    for (const source of volume.projected?.sources ?? [])
      if (source.clusterTrustBundle !== undefined)
        out.push(trustUse(pod.metadata.namespace!, source.clusterTrustBundle))
  return out
}
