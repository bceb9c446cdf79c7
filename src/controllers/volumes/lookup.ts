/** Indexes of volumes and pods by claim, shared by the volume binder and the scheduler. */
import type { Informer } from '../../client/contract.ts'
import { keyOf } from '../meta.ts'
import type { Pod } from '../objects.ts'
import { claimsOf } from '../protection/uses.ts'
import { classNameOf, type Claim, type Volume } from './objects.ts'

const BY_CLAIM = 'claim'
const FREE = 'free'

export function indexByClaim(volumes: Informer<Volume>, pods: Informer<Pod>): void {
  volumes.addIndex(BY_CLAIM, ({ spec: { claimRef } }) =>
    claimRef === undefined ? [] : [`${claimRef.namespace}/${claimRef.name}`],
  )
  volumes.addIndex(FREE, (volume) => (volume.spec.claimRef === undefined ? [`=${classNameOf(volume)}`] : []))
  pods.addIndex(BY_CLAIM, (pod) => claimsOf(pod).map((name) => `${pod.metadata.namespace}/${name}`))
}

/** The volumes or pods that refer to a claim. */
export const ofClaim = <T extends Volume | Pod>(objects: Informer<T>, key: string): readonly T[] =>
  objects.byIndex(BY_CLAIM, key)

/** The volumes that are pre-bound to a claim, and the available volumes of its class. */
export const listCandidateVolumes = (volumes: Informer<Volume>, claim: Claim): readonly Volume[] => [
  ...ofClaim(volumes, keyOf(claim)),
  ...volumes.byIndex(FREE, `=${classNameOf(claim)}`),
]
