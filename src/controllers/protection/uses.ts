/** Determines which claims a pod uses, and for how long. */
import type { KubeObject } from '../../machinery/object.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import type { Pod } from '../objects.ts'

const USERS: Cost = {
  cause: 'looking for the pods that use it',
  fix: 'remove owner references from it, or delete those pods',
}

export type Claim = KubeObject

/** The names of a pod's claims, including those of its ephemeral volumes. */
export function claimsOf({ metadata, spec }: Pod): readonly string[] {
  return (spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }) => {
    if (ephemeral !== undefined) return [`${metadata.name}-${name}`]
    return persistentVolumeClaim?.claimName === undefined ? [] : [persistentVolumeClaim.claimName]
  })
}

/**
 * Whether a pod keeps a claim in use: while the pod exists for a named claim, and until it terminates for an ephemeral
 * one. An unscheduled pod holds no claim, because its kubelet will see that the claim is being deleted.
 */
export function isHoldingClaims({ metadata, spec, status }: Pod, claim: Claim): boolean {
  if ((spec?.nodeName ?? '') === '') return false
  const { name, ownerReferences = [] } = claim.metadata
  chargeWork(ownerReferences.length, USERS)
  const isOver = status?.phase === 'Succeeded' || status?.phase === 'Failed'
  const isOwn = (ownerReferences as readonly { readonly uid?: string }[]).some(({ uid }) => uid === metadata.uid)
  return (spec?.volumes ?? []).some(({ name: volume, persistentVolumeClaim, ephemeral }) =>
    ephemeral === undefined
      ? persistentVolumeClaim?.claimName === name
      : !isOver && isOwn && `${metadata.name}-${volume}` === name,
  )
}
