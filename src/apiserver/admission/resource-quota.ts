/**
 * ResourceQuota: charges a write to the namespace's quotas in the same transaction, so that concurrent writers cannot
 * exceed a limit.
 */
import type { KubeObject } from '../../machinery/object.ts'
import { isMirroredFromHost } from '../cluster-quota/contract.ts'
import { charge, type Charge } from '../../machinery/quota/charge.ts'
import { evaluatorFor, type Evaluator } from '../../machinery/quota/usage.ts'
import { runWithBudget, WorkBudget, WorkBudgetError } from '../../machinery/work-budget.ts'
import type { AdmissionPlugin, AdmissionRequest, SideWrite } from './contract.ts'
import { admissionDenied } from './errors.ts'

const NOTHING: readonly SideWrite[] = []

/** `now`: milliseconds since the epoch. */
export function resourceQuota(now: () => number): AdmissionPlugin {
  return {
    name: 'ResourceQuota',
    handles: (operation, info, subresource) =>
      operation !== 'DELETE' &&
      info.namespaced &&
      (subresource === '' || subresource === 'resize' || subresource === 'status') &&
      evaluatorFor(info.group, info.resource) !== undefined,
    reserve(request) {
      const quotas = quotasOf(request)
      if (quotas.length === 0) return NOTHING
      const { info } = request.resource
      const evaluator = evaluatorFor(info.group, info.resource)!
      if (!evaluator.charges(request.subresource, request.object, request.old)) return NOTHING
      const result = chargeWithinBudget(quotas, evaluator, request, now())
      if ('rejected' in result) {
        // A status update reports what has already happened, so it is counted but never rejected.
        if (request.subresource === 'status') return NOTHING
        throw admissionDenied(request, result.rejected)
      }
      return result.quotas.map((object) => ({ group: '', resource: 'resourcequotas', object }))
    },
  }
}

/** Each quota and each of its scopes reads the whole object. */
function chargeWithinBudget(
  quotas: KubeObject[],
  evaluator: Evaluator,
  { object, old }: AdmissionRequest,
  now: number,
): Charge {
  try {
    const budget = new WorkBudget('applying the ResourceQuotas to the object')
    return runWithBudget(budget, () => charge(quotas, evaluator, object, old, now))
  } catch (error) {
    if (error instanceof WorkBudgetError) return { rejected: error.message }
    throw error
  }
}

/** The latest state of the namespace's quotas: `list` alone may lag behind in-flight commits. */
function quotasOf({ state, namespace }: AdmissionRequest): KubeObject[] {
  const out: KubeObject[] = []
  for (const { metadata } of state.list('', 'resourcequotas', namespace)) {
    const newest = state.find('', 'resourcequotas', namespace, metadata.name!)
    if (newest !== undefined && !isMirroredFromHost(newest)) out.push(newest)
  }
  return out
}
