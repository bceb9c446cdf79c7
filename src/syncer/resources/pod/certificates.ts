/** Translates the `podCertificate` sources of projected volumes. */
import { certificateSecretName, certificateUses, CERTIFICATE_PATH_FIELDS } from '../projected/certificate-use.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { createNameLookup } from '../../../machinery/lookups.ts'

/** Replaces each source with a Secret that the syncer fills, because the host's signers do not know the tenant pod. */
export function projectCertificates(pod: Pod, spec: PodSpec, view: TenantView): void {
  const findVolume = createNameLookup(spec.volumes)
  for (const use of certificateUses(pod)) {
    const volume = findVolume(use.volume)!
    const source = volume.projected!.sources![use.source]!
    const { user } = source.podCertificate!
    const items = Object.entries(CERTIFICATE_PATH_FIELDS).flatMap(([key, field]) => {
      const path = source.podCertificate![field]
      return path === undefined || path === '' ? [] : [{ key, path, ...(user !== undefined && { user }) }]
    })
    delete source.podCertificate
    source.secret = { name: certificateSecretName(view.tenant.uid, use), items }
  }
}
