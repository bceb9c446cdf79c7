/**
 * Identifies the certificates that a tenant's pods use. Each `podCertificate` volume source has its own host Secret.
 */
import { hash } from 'node:crypto'
import { parseJson } from '../../../machinery/codec/json.ts'
import type { Pod } from '../../../machinery/types/generated/kinds.ts'

export interface CertificateUse {
  readonly namespace: string
  readonly pod: { readonly name: string; readonly uid: string }
  readonly volume: string
  /** Index in the volume's sources. */
  readonly source: number
}

/** A `podCertificate` volume source. */
export interface PodCertificate {
  readonly signerName: string
  readonly keyType: string
  readonly maxExpirationSeconds?: number
  readonly userAnnotations?: Readonly<Record<string, string>>
  readonly credentialBundlePath?: string
  readonly keyPath?: string
  readonly certificateChainPath?: string
  readonly user?: number
}

/** Maps each key of the Secret to the source field that gives its path in the volume. */
export const CERTIFICATE_PATH_FIELDS = {
  bundle: 'credentialBundlePath',
  key: 'keyPath',
  chain: 'certificateChainPath',
} as const

/** The host Secret's name; unique by hash, so no tenant object can have it. */
export function certificateSecretName(cluster: string, { pod, volume, source }: CertificateUse): string {
  return `tenantry-certificate-${hash('sha256', JSON.stringify([cluster, pod.uid, volume, source])).slice(0, 24)}`
}

export function certificateUses(pod: Pod): CertificateUse[] {
  const { namespace, name, uid } = pod.metadata as { namespace: string; name: string; uid: string }
  const out: CertificateUse[] = []
  for (const volume of pod.spec.volumes ?? [])
    for (const [source, { podCertificate }] of (volume.projected?.sources ?? []).entries())
      if (podCertificate !== undefined) out.push({ namespace, pod: { name, uid }, volume: volume.name, source })
  return out
}

/** Returns the volume source for a use, or undefined if this pod does not have it. */
export function findCertificateSource(pod: Pod, { pod: { uid }, volume, source }: CertificateUse) {
  if (pod.metadata.uid !== uid) return undefined
  const found = (pod.spec.volumes ?? []).find(({ name }) => name === volume)
  return found?.projected?.sources?.[source]?.podCertificate as PodCertificate | undefined
}

/** Serialises a use, without its namespace. */
export function certificateKey({ pod, volume, source }: CertificateUse): string {
  return JSON.stringify([pod.name, pod.uid, volume, source])
}

/** @throws SyntaxError */
export function parseCertificateKey(namespace: string, text: string): CertificateUse {
  const [name, uid, volume, source] = parseJson(text) as [string, string, string, number]
  return { namespace, pod: { name, uid }, volume, source }
}
