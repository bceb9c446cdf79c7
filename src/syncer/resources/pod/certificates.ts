/** Certificates in a host pod. */
import { certificateSecretName, certificateUses, PARTS } from '../projected/certificate-use.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'

/** They become Secrets that the syncer fills: signers of the host know nothing of the pod. */
export function projectCertificates(pod: KubeObject, spec: PodSpec, view: TenantView): void {
  for (const use of certificateUses(pod)) {
    const volume = spec.volumes!.find(({ name }) => name === use.volume)!
    const source = volume.projected!.sources![use.source]!
    const { user } = source.podCertificate!
    const items = Object.entries(PARTS).flatMap(([key, field]) => {
      const path = source.podCertificate![field]
      return path === undefined || path === '' ? [] : [{ key, path, ...(user !== undefined && { user }) }]
    })
    delete source.podCertificate
    source.secret = { name: certificateSecretName(view.tenant.uid, use), items }
  }
}
