/** Translates the `serviceAccountToken` sources of projected volumes. */
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { tokenSecretName, createTokenLocator } from '../projected/token-use.ts'

/** Replaces each source with a Secret that the syncer fills with tokens from the tenant's API server. */
export function projectTokens(pod: Pod, spec: PodSpec, view: TenantView): void {
  const locateToken = createTokenLocator(pod)
  for (const volume of spec.volumes ?? []) {
    for (const source of volume.projected?.sources ?? []) {
      if (source.serviceAccountToken === undefined) continue
      const { path, user } = source.serviceAccountToken
      const { use, key } = locateToken(source.serviceAccountToken)
      delete source.serviceAccountToken
      const item = { key, path, ...(user !== undefined && { user }) }
      source.secret = { name: tokenSecretName(view.tenant.uid, use), items: [item] }
    }
  }
}
