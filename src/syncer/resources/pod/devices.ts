/** Translates a pod's ResourceClaim references and their status. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { Placement } from '../../types.ts'

interface ClaimReference {
  readonly name: string
  readonly resourceClaimName?: string
}

/**
 * Rewrites claim names to host names. Returns false while a claim is missing: claims from templates are created after
 * the pod.
 */
export function translateResourceClaims(spec: PodSpec, pod: KubeObject, placement: Placement): boolean {
  const made = (pod as Partial<Pod>).status?.resourceClaimStatuses ?? []
  for (const one of spec.resourceClaims ?? []) {
    const name = one.resourceClaimName ?? made.find(({ name: of }) => of === one.name)?.resourceClaimName
    if (name === undefined) return false
    delete one.resourceClaimTemplateName
    one.resourceClaimName = placement.sealedName(pod.metadata.namespace!, name)
  }
  return true
}

/** Replaces the claim names in a host pod's status with the tenant's names. */
export function translateClaimStatuses(status: Record<string, unknown>, pod: KubeObject, placement: Placement): void {
  const own = pod['status']?.resourceClaimStatuses as unknown
  if (own === undefined) delete status['resourceClaimStatuses']
  else status['resourceClaimStatuses'] = own
  // The host created this claim, and it does not exist in the virtual cluster.
  delete status['extendedResourceClaimStatus']
  const amounts = status['nodeAllocatableResourceClaimStatuses'] as readonly ClaimReference[] | undefined
  if (amounts === undefined) return
  status['nodeAllocatableResourceClaimStatuses'] = amounts.flatMap((one) => {
    const name = placement.unsealName(pod.metadata.namespace!, one.resourceClaimName ?? '')
    return name === undefined ? [] : [{ ...one, resourceClaimName: name }]
  })
}
