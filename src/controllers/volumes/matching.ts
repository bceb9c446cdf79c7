/** Matches volumes to claims. Pure. */
import { labelSelectorOf, matchesLabels } from '../../machinery/selector/labels.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import type { Node } from '../objects.ts'
import { amountOf } from '../scheduler/amounts.ts'
import { matchesTerm } from '../scheduler/node-affinity.ts'
import { classNameOf, type Claim, type Volume } from './objects.ts'

const VOLUMES: Cost = {
  cause: 'matching volumes with claims',
  fix: 'list each access mode once, or delete unused PersistentVolumes',
}

/** Whether a volume is bound or pre-bound to a claim. */
export function isReservedFor({ spec: { claimRef } }: Volume, { metadata }: Claim): boolean {
  return (
    claimRef !== undefined &&
    claimRef.name === metadata.name &&
    claimRef.namespace === metadata.namespace &&
    (claimRef.uid === undefined || claimRef.uid === '' || claimRef.uid === metadata.uid)
  )
}

export const sizeOf = ({ spec }: Volume): number => amountOf('storage', spec.capacity?.['storage'] ?? '0')
export const requestedSize = ({ spec }: Claim): number =>
  amountOf('storage', spec.resources?.requests?.['storage'] ?? '0')

const modeOf = ({ spec }: Volume | Claim): string => spec.volumeMode ?? 'Filesystem'
const attributesOf = ({ spec }: Volume | Claim): string => spec.volumeAttributesClassName ?? ''

function hasModes(volume: Volume, claim: Claim): boolean {
  const [offered = [], wanted = []] = [volume.spec.accessModes, claim.spec.accessModes]
  chargeWork(1 + (offered.length * wanted.length) / 8, VOLUMES)
  return wanted.every((mode) => offered.includes(mode))
}

/** Whether a volume is accessible from a node. */
export function isAccessibleFrom({ spec }: Volume, node: Node): boolean {
  const required = spec.nodeAffinity?.required
  return required === undefined || required.nodeSelectorTerms.some((term) => matchesTerm(term, node))
}

/** Returns upstream's message if a claim cannot bind the volume that it names. */
export function findMismatch(volume: Volume, claim: Claim): string | undefined {
  if (volume.metadata.deletionTimestamp !== undefined)
    return `the volume is marked for deletion ${JSON.stringify(volume.metadata.name)}`
  if (sizeOf(volume) < requestedSize(claim)) return 'requested PV is too small'
  if (classNameOf(volume) !== classNameOf(claim)) return 'storageClassName does not match'
  if (attributesOf(volume) !== attributesOf(claim)) return 'volumeAttributesClassName does not match'
  if (modeOf(volume) !== modeOf(claim)) return 'incompatible volumeMode'
  return hasModes(volume, claim) ? undefined : 'incompatible accessMode'
}

export interface Choice {
  /** The node from which the volume must be accessible. @default any node */
  readonly node?: Node
  /** Whether only a volume that is pre-bound to the claim matches. @default false */
  readonly meant?: boolean
  /** Names of volumes that are assigned to other claims. */
  readonly taken?: ReadonlySet<string>
}

/** Returns the volume that is pre-bound to a claim, or else the smallest matching one. */
export function findVolume(
  claim: Claim,
  volumes: Iterable<Volume>,
  { node, meant = false, taken }: Choice = {},
): Volume | undefined {
  const { selector } = claim.spec
  const parsed = selector === undefined ? undefined : labelSelectorOf(selector)
  let best: Volume | undefined
  for (const volume of volumes) {
    chargeWork(20, VOLUMES)
    const { metadata, spec, status } = volume
    if (taken?.has(metadata.name!) === true || metadata.deletionTimestamp !== undefined) continue
    if (modeOf(volume) !== modeOf(claim) || attributesOf(volume) !== attributesOf(claim)) continue
    if (sizeOf(volume) < requestedSize(claim)) continue
    const isNear = node === undefined || isAccessibleFrom(volume, node)
    if (isReservedFor(volume, claim)) return isNear ? volume : undefined
    if (spec.claimRef !== undefined || meant || !isNear || status?.phase !== 'Available') continue
    if (classNameOf(volume) !== classNameOf(claim) || !hasModes(volume, claim)) continue
    if (parsed !== undefined && !matchesLabels(parsed, metadata.labels)) continue
    if (best === undefined || sizeOf(volume) < sizeOf(best)) best = volume
  }
  return best
}
