/** Trust bundles of the tenant in a host pod. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { TenantView } from '../../types.ts'
import { TRUST_KEY, trustMapName, trustUse } from '../projected/trust-use.ts'

/** They become ConfigMaps that the syncer fills: the host's own bundles are others. */
export function projectTrust(pod: KubeObject, spec: PodSpec, view: TenantView): void {
  for (const volume of spec.volumes ?? []) {
    for (const source of volume.projected?.sources ?? []) {
      const bundle = source.clusterTrustBundle
      if (bundle === undefined) continue
      const name = trustMapName(view.tenant.uid, trustUse(pod.metadata.namespace!, bundle))
      delete source.clusterTrustBundle
      source.configMap = { name, items: [{ key: TRUST_KEY, path: bundle.path }] }
    }
  }
}
