/** Device claims of pods, and what the host says of them. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Pod, PodSpec } from '../../../machinery/types/generated/kinds.ts'
import type { Placement } from '../../translate/placement.ts'

interface Claimed {
  readonly name: string
  readonly resourceClaimName?: string
}

/** Gives the claims in a spec their names on the host. Answers whether all are there: those of templates are made after the pod. */
export function claimDevices(spec: PodSpec, pod: KubeObject, placement: Placement): boolean {
  const made = (pod as Partial<Pod>).status?.resourceClaimStatuses ?? []
  for (const one of spec.resourceClaims ?? []) {
    const name = one.resourceClaimName ?? made.find(({ name: of }) => of === one.name)?.resourceClaimName
    if (name === undefined) return false
    delete one.resourceClaimTemplateName
    one.resourceClaimName = placement.sealed(pod.metadata.namespace!, name)
  }
  return true
}

/** Puts the names of claims into a status that comes from the host. */
export function tellClaims(status: Record<string, unknown>, pod: KubeObject, placement: Placement): void {
  const own = pod['status']?.resourceClaimStatuses as unknown
  if (own === undefined) delete status['resourceClaimStatuses']
  else status['resourceClaimStatuses'] = own
  // The host has made that claim, and nobody else has it.
  delete status['extendedResourceClaimStatus']
  const amounts = status['nodeAllocatableResourceClaimStatuses'] as readonly Claimed[] | undefined
  if (amounts === undefined) return
  status['nodeAllocatableResourceClaimStatuses'] = amounts.flatMap((one) => {
    const name = placement.unsealed(pod.metadata.namespace!, one.resourceClaimName ?? '')
    return name === undefined ? [] : [{ ...one, resourceClaimName: name }]
  })
}
