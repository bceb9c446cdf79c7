/**
 * ResourceQuota: charges a write to the namespace's quotas in the same transaction, so that concurrent writers cannot
 * exceed a limit.
 */
import type { KubeObject } from '../../machinery/object.ts'
import { isMirroredFromHost } from '../cluster-quota/contract.ts'
import { charge } from '../../machinery/quota/charge.ts'
import { evaluatorFor } from '../../machinery/quota/usage.ts'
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
      const result = charge(quotas, evaluator, request.object, request.old, now())
      if ('rejected' in result) {
        // A status update reports what has already happened, so it is counted but never rejected.
        if (request.subresource === 'status') return NOTHING
        throw admissionDenied(request, result.rejected)
      }
      return result.quotas.map((object) => ({ group: '', resource: 'resourcequotas', object }))
    },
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
