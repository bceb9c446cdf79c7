/** Computes the owners of a StatefulSet's claims from its `persistentVolumeClaimRetentionPolicy`. Pure. */
import type { OwnerReference } from '../../machinery/object.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import { controllerReference } from '../meta.ts'
import type { Pod } from '../objects.ts'
import type { Claim, StatefulSet } from './objects.ts'
import { isWanted, ordinalOf } from './pods.ts'

const OWNERS: Cost = { cause: 'checking the owners of its claims', fix: 'remove owner references from the claims' }

interface Policy {
  readonly whenDeleted: boolean
  readonly whenScaled: boolean
}

function policyOf(set: StatefulSet): Policy {
  const { whenDeleted, whenScaled } = set.spec.persistentVolumeClaimRetentionPolicy ?? {}
  return { whenDeleted: whenDeleted === 'Delete', whenScaled: whenScaled === 'Delete' }
}

const names = (reference: OwnerReference, kind: string, apiVersion: string, name: string): boolean =>
  reference.kind === kind && reference.apiVersion === apiVersion && reference.name === name

/** Whether the claim is owned by a deleted pod or StatefulSet of the same name, and will therefore be deleted. */
export function isStale(claim: Claim, set: StatefulSet, pod: Pod): boolean {
  return owners(claim).some(
    (reference) =>
      (ofSet(reference, set) && reference.uid !== set.metadata.uid) ||
      (ofPod(reference, pod) && reference.uid !== pod.metadata.uid),
  )
}

/** Whether a new pod must wait until its predecessor's claim is deleted. */
export function mustWaitFor(claim: Claim, set: StatefulSet, pod: Pod): boolean {
  const stale = owners(claim).some((reference) => ofPod(reference, pod) && reference.uid !== pod.metadata.uid)
  return policyOf(set).whenScaled && stale
}

/** The desired owners of the claim; undefined if they are up to date or must not be changed. */
export function claimOwners(claim: Claim, set: StatefulSet, pod: Pod): OwnerReference[] | undefined {
  if (isStale(claim, set, pod)) return undefined
  const policy = policyOf(set)
  const current = owners(claim)
  chargeWork(20 * current.length, OWNERS)
  const foreign = current.filter((reference) => !ofSet(reference, set) && !ofPod(reference, pod))
  const scaledDown = !isWanted(ordinalOf(pod, set) ?? -1, set)
  const next = [...foreign]
  const contested = foreign.some(({ controller }) => controller === true)
  if (!contested || (!policy.whenDeleted && !policy.whenScaled)) {
    const bySet = policy.whenDeleted && !(policy.whenScaled && scaledDown)
    if (bySet) next.push(controllerReference('apps/v1', 'StatefulSet', set))
    if (policy.whenScaled && scaledDown) next.push(controllerReference('v1', 'Pod', pod))
  }
  const identify = ({ uid, controller }: OwnerReference): string => `${uid} ${controller}`
  const known = new Set(current.map(identify))
  const same = next.length === current.length && next.every((one) => known.has(identify(one)))
  return same ? undefined : next
}

function owners(claim: Claim): readonly OwnerReference[] {
  return claim.metadata.ownerReferences ?? []
}

function ofSet(reference: OwnerReference, set: StatefulSet): boolean {
  return names(reference, 'StatefulSet', 'apps/v1', set.metadata.name!)
}

function ofPod(reference: OwnerReference, pod: Pod): boolean {
  return names(reference, 'Pod', 'v1', pod.metadata.name!)
}
