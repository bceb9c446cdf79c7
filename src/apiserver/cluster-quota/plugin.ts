/** Enforces the cluster-wide quota, independently of the cluster's own ResourceQuotas. */
import { evaluatorFor } from '../../machinery/quota/usage.ts'
import type { AdmissionPlugin, AdmissionRequest, SideWrite } from '../admission/contract.ts'
import { admissionDenied } from '../admission/errors.ts'
import type { QuotaLedger } from './ledger.ts'

const NOTHING: readonly SideWrite[] = []
const SUBRESOURCES = new Set(['', 'resize', 'status'])

export function clusterQuotaPlugin(ledger: QuotaLedger): AdmissionPlugin {
  const judge = (request: AdmissionRequest): void => {
    const why = ledger.rejectionOf(request)
    if (why !== undefined) throw admissionDenied(request, why)
  }
  return {
    name: 'Allowance',
    handles: (operation, info, subresource) =>
      (operation === 'CREATE' || operation === 'UPDATE') &&
      SUBRESOURCES.has(subresource) &&
      evaluatorFor(info.group, info.resource) !== undefined,
    mutate(request) {
      // The host allocates addresses before the Service is written, so reject a Service over quota before that.
      if (request.resource.prefix === 'core/services/' && request.subresource === '') judge(request)
    },
    validate(request) {
      if (ledger.quota === undefined) return undefined
      // Marking a pod as terminated releases its quota, so it cannot be undone.
      if (request.subresource === 'status' && request.resource.prefix === 'core/pods/')
        if (hasEnded(request.old) && !hasEnded(request.object))
          throw admissionDenied(
            request,
            'the pod has ended, and its status.phase cannot be changed back; create a new pod',
          )
      return ledger.counted(request)
    },
    reserve(request) {
      if (ledger.quota === undefined) return NOTHING
      // A status update reports what has already happened, so it is counted but never rejected.
      if (request.subresource !== 'status') judge(request)
      ledger.enter(request)
      return NOTHING
    },
  }
}

const hasEnded = (pod: AdmissionRequest['old']): boolean =>
  pod?.['status']?.phase === 'Succeeded' || pod?.['status']?.phase === 'Failed'
