/** Warns about the unknown fields of a virtual cluster's audit policy, which may come from its class or its source. */
import { describeUnknownAuditFields } from '../manager/api/audit-fields.ts'
import { getEffectiveSpec } from '../manager/api/effective-spec.ts'
import type { VirtualCluster, VirtualClusterSpec } from '../manager/api/virtual-cluster.ts'
import type { Host } from './virtual-clusters.ts'

export function printAuditWarning(
  host: Pick<Host, 'notify'>,
  object: VirtualCluster,
  effective: VirtualClusterSpec = getEffectiveSpec(object),
): void {
  const warning = describeUnknownAuditFields(effective.audit?.policy, object.spec.audit?.policy === undefined)
  if (warning !== undefined) host.notify(`warning: ${warning}`)
}
