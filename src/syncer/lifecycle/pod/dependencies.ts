/** Explains what a pod without a translation waits for. */
import type { Pod } from '../../../machinery/types/generated/kinds.ts'
import { getAwaitedResources, waitsForScheduler } from '../../resources/pod/binding.ts'
import type { TenantView } from '../../types.ts'
import { delayed, type Blocker } from '../../work/blocker.ts'
import { createNameLookup } from '../../../machinery/lookups.ts'

export function findPodDependency(view: TenantView, pod: Pod): Blocker {
  if (waitsForScheduler(pod, view.rules))
    return delayed(
      `the pod waits for the scheduler ${pod.spec.schedulerName}, which has to run in the virtual cluster; start it, or remove spec.schedulerName`,
    )
  const awaited = getAwaitedResources(pod, view)
  if (awaited.length > 0) {
    const conditions = pod.status?.conditions ?? []
    const why = conditions.find(({ type }) => type === 'PodScheduled')?.message
    const what = `the pod waits for the scheduler of the virtual cluster, because it requests the tenant-defined resources ${awaited.join(', ')}`
    return delayed(why === undefined ? what : `${what}: ${why}`)
  }
  const findCreated = createNameLookup(pod.status?.resourceClaimStatuses)
  const template = (pod.spec.resourceClaims ?? []).find(
    (claim) => claim.resourceClaimName === undefined && findCreated(claim.name) === undefined,
  )?.resourceClaimTemplateName
  return template === undefined
    ? delayed('the pod waits for an object that it refers to, which is not on the host yet')
    : delayed(`the pod waits for a claim from ResourceClaimTemplate ${template}; check that the template exists`)
}
