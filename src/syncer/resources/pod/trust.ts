/** Translates the `clusterTrustBundle` sources of projected volumes. */
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { TRUST_KEY, trustMapName, trustUse } from '../projected/trust-use.ts'

/** Replaces each source with a ConfigMap that the syncer fills, because the host has different ClusterTrustBundles. */
export function projectTrust(pod: Pod, spec: PodSpec, view: TenantView): void {
  for (const volume of spec.volumes ?? []) {
    for (const source of volume.projected?.sources ?? []) {
      const bundle = source.clusterTrustBundle
      if (bundle === undefined) continue
      const name = trustMapName(view.tenant.uid, trustUse(pod.metadata.namespace!, bundle))
      delete source.clusterTrustBundle
      const { path, user } = bundle
      source.configMap = { name, items: [{ key: TRUST_KEY, path, ...(user !== undefined && { user }) }] }
    }
  }
}
