/**
 * Enforces the host administrator's pod restrictions in a virtual cluster. They take precedence over the cluster's own
 * policies.
 */
import type { KubeObject } from '../../machinery/object.ts'
import type { ClusterQuota } from '../cluster-quota/contract.ts'
import { warn } from '../registry/core.ts'
import type { AdmissionPlugin } from './contract.ts'
import { admissionDenied } from './errors.ts'

export interface PodGuard {
  /** Why a pod or its debug containers are rejected: the part of the message after "is forbidden: ". */
  findRejection(pod: KubeObject): string | undefined
  /** Why an update of the pod itself is rejected. */
  findUpdateRejection?(pod: KubeObject, old: KubeObject): string | undefined
  /** A warning for a new pod that is admitted but will stay pending. */
  warning?(pod: KubeObject): string | undefined
  /** The cluster-wide quota. @default no limit */
  readonly quota?: ClusterQuota
}

/** @param guard called for each pod, because the guard can be replaced at run time */
export function podGuard(guard: () => PodGuard | undefined): AdmissionPlugin {
  return {
    name: 'PodGuard',
    handles: (operation, { group, resource }, subresource) =>
      group === '' &&
      resource === 'pods' &&
      ((operation === 'CREATE' && subresource === '') ||
        (operation === 'UPDATE' && (subresource === '' || subresource === 'ephemeralcontainers'))),
    validate(request) {
      const { object, old, operation, subresource, call } = request
      const isPlainUpdate = operation === 'UPDATE' && subresource === ''
      const why = isPlainUpdate ? guard()?.findUpdateRejection?.(object, old!) : guard()?.findRejection(object)
      if (why !== undefined) throw admissionDenied(request, why)
      const warning = operation === 'CREATE' ? guard()?.warning?.(object) : undefined
      if (warning !== undefined) warn(call, `the pod waits: ${warning}`)
    },
  }
}
