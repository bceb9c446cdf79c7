import type { Counter } from '../../../apiserver/metrics/family.ts'
import type { Registry } from '../../../apiserver/metrics/registry.ts'

export function registerEtcdFailures(registry: Registry): Counter {
  return registry.counter({
    name: 'tenantry_etcd_adapter_failures_total',
    help: 'Failed storage calls of kube-apiserver, with spec.kubernetes only. The reason is rejected (by a guard or limit), compacted (the revision is not retained), store, unsupported or internal.',
    labels: ['method', 'reason'],
  })
}
