/**
 * The escalation policy checks `spec.virtualCluster` of a control plane, and the provider applies it with its own
 * permissions. So the provider must never combine it with a class, or with settings, that the policy did not see.
 */
import { equalJson } from '../../machinery/equality.ts'
import { selectClassBoundFields } from '../api/effective-spec.ts'
import type { VirtualCluster, VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { hasPhase } from '../api/readiness.ts'

type Spec = Partial<VirtualClusterSpec>

/** Settings that name no class were not checked against one, so the default class must not be added to them. */
export function excludeDefaultClass(checked: Spec, existing: VirtualCluster | undefined): Spec {
  const className = existing?.spec.className
  const mayGetDefault = className === '' || (className === undefined && !hasPhase(existing))
  const hasSettings = Object.keys(selectClassBoundFields(checked)).length > 0
  return mayGetDefault && hasSettings ? { className: '', ...checked } : checked
}

/** Lists the fields that depend on the class and differ between two specs. */
export function listClassBoundDifferences(a: Spec, b: Spec): string[] {
  const [left, right] = [selectClassBoundFields(a), selectClassBoundFields(b)]
  return Object.keys({ ...left, ...right }).filter((field) => !equalJson(left[field], right[field]))
}
