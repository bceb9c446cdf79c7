/** Translates a pod's ResourceClaim references and their status. */
import type { Pod, PodSpec, PodStatus } from '../../../machinery/types/generated/kinds.ts'
import type { Placement } from '../../types.ts'
import { createNameLookup } from '../../../machinery/lookups.ts'

/**
 * Rewrites claim names to host names. Returns false while a claim is missing: claims from templates are created after
 * the pod.
 */
export function translateResourceClaims(spec: PodSpec, pod: Pod, placement: Placement): boolean {
  const findCreated = createNameLookup(pod.status?.resourceClaimStatuses)
  for (const one of spec.resourceClaims ?? []) {
    const name = one.resourceClaimName ?? findCreated(one.name)?.resourceClaimName
    if (name === undefined) return false
    delete one.resourceClaimTemplateName
    one.resourceClaimName = placement.sealedName(pod.metadata.namespace!, name)
  }
  return true
}

/** Replaces the claim names in a host pod's status with the tenant's names. */
export function translateClaimStatuses(status: PodStatus, pod: Pod, placement: Placement): void {
  const own = pod.status?.resourceClaimStatuses
  if (own === undefined) delete status.resourceClaimStatuses
  else status.resourceClaimStatuses = own
  // The host created this claim, and it does not exist in the virtual cluster.
  delete status.extendedResourceClaimStatus
  const amounts = status.nodeAllocatableResourceClaimStatuses
  if (amounts === undefined) return
  status.nodeAllocatableResourceClaimStatuses = amounts.flatMap((one) => {
    const name = placement.unsealName(pod.metadata.namespace!, one.resourceClaimName ?? '')
    return name === undefined ? [] : [{ ...one, resourceClaimName: name }]
  })
}
