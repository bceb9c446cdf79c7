/**
 * The admission policies of a cluster, with their bindings.
 *
 * Policies are read from the store: each write compares the stored policies and bindings with those that the previous
 * write saw. A change takes effect immediately, there is no cache to lag, and a cluster without policies pays for one
 * lookup. All clusters share compiled policies by their source. Expression cost is computed as upstream does. Work that
 * takes more than a few milliseconds runs in time slices (`time-slicing.ts`) and fails with 504 after ten seconds. Policies
 * and webhooks share the code for rules and selectors (`admission/match`).
 */
import type { KubeObject } from '../../../machinery/object.ts'
import { StoredConfigurations } from '../match/configured.ts'
import type { BindingSpec } from './spec.ts'
import { specOf } from './spec.ts'

/** A policy that has bindings. */
export interface BoundPolicy {
  readonly policy: KubeObject
  readonly bindings: readonly KubeObject[]
}

/** The policies of one kind that have bindings, by name. `kind`: `validatingadmissionpolicy`. */
export function getPolicies(
  kind: 'validatingadmissionpolicy' | 'mutatingadmissionpolicy',
): StoredConfigurations<BoundPolicy> {
  return new StoredConfigurations([`${kind}bindings`, `${kind.slice(0, -1)}ies`], join)
}

function join(bindings: readonly KubeObject[] = [], policies: readonly KubeObject[] = []): readonly BoundPolicy[] {
  const byPolicy = Map.groupBy(bindings, (binding) => specOf<BindingSpec>(binding).policyName ?? '')
  const out: BoundPolicy[] = []
  for (const policy of policies) {
    const own = byPolicy.get(policy.metadata.name ?? '')
    if (own !== undefined) out.push({ policy, bindings: own })
  }
  return out
}
