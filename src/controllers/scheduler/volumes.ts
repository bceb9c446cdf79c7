/** Volume binding in the scheduler: which nodes a pod's claims allow, and what must be bound or provisioned there. */
import type { Client, Informer } from '../../client/contract.ts'
import { resources } from '../../client/resources.ts'
import { chargeWork, type Cost } from '../../machinery/work-budget.ts'
import { annotation, controllerOf, keyOf } from '../meta.ts'
import type { Node, Pod } from '../objects.ts'
import { isTerminal } from '../pods.ts'
import { claimsOf } from '../protection/uses.ts'
import { listCandidateVolumes, indexByClaim, ofClaim } from '../volumes/lookup.ts'
import { findVolume, isAccessibleFrom } from '../volumes/matching.ts'
import {
  classNameOf,
  VOLUME_ANNOTATIONS,
  waitsForPod,
  type Claim,
  type StorageClass,
  type Volume,
} from '../volumes/objects.ts'

const CLAIMS: Cost = {
  cause: 'checking its volumes',
  fix: 'use fewer volumes, or fewer allowedTopologies in their classes',
}

const quoted = (text: string | undefined): string => JSON.stringify(text ?? '')

/** The claims of one pod at one moment. Reasons use upstream's messages. */
export interface PodVolumes {
  /** Why the pod currently fits no node. */
  readonly rejection: string | undefined
  /** Why the pod does not fit a given node. */
  problem(node: Node): string | undefined
}

export class Volumes {
  readonly #client: Client
  readonly #claims: Informer<Claim>
  readonly #volumes: Informer<Volume>
  readonly #classes: Informer<StorageClass>
  readonly #pods: Informer<Pod>

  constructor(client: Client) {
    this.#client = client
    this.#claims = client.informer<Claim>(resources.persistentvolumeclaims)
    this.#volumes = client.informer<Volume>(resources.persistentvolumes)
    this.#classes = client.informer<StorageClass>(resources.storageclasses)
    this.#pods = client.informer<Pod>(resources.pods)
    indexByClaim(this.#volumes, this.#pods)
  }

  async ready(): Promise<void> {
    for (const informer of [this.#claims, this.#volumes, this.#classes]) if (!informer.synced) await informer.ready()
  }

  onChange(handler: () => void): void {
    for (const informer of [this.#claims, this.#volumes, this.#classes]) informer.onEvent(handler)
  }

  /** @param isPlaced whether another pod has a node @returns undefined if the pod has no claims */
  of(pod: Pod, isPlaced: (uid: string) => boolean): PodVolumes | undefined {
    const names = claimsOf(pod)
    if (names.length === 0) return undefined
    const bound: Volume[] = []
    const free: Claim[] = []
    let isLeft = false
    for (const name of names) {
      const claim = this.#claims.get(pod.metadata.namespace!, name)
      const why = this.#claimProblem(pod, name, claim)
      if (why !== undefined) return { rejection: why, problem: () => why }
      if (annotation(claim!, VOLUME_ANNOTATIONS.bound) !== undefined)
        bound.push(this.#volumes.get('', claim!.spec.volumeName!)!)
      else if (claim!.spec.volumeName === undefined && waitsForPod(this.#classes.get('', classNameOf(claim!))))
        free.push(claim!)
      else isLeft = true
      if (claim!.spec.accessModes?.includes('ReadWriteOncePod') === true && this.#isUsed(pod, name, isPlaced)) {
        const taken =
          'node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod'
        return { rejection: undefined, problem: () => taken }
      }
    }
    if (isLeft) {
      const why = 'pod has unbound immediate PersistentVolumeClaims'
      return { rejection: why, problem: () => why }
    }
    return {
      rejection: undefined,
      problem: (node) => {
        chargeWork(bound.length, CLAIMS)
        if (!bound.every((volume) => isAccessibleFrom(volume, node)))
          return "node(s) didn't match PersistentVolume's node affinity"
        return this.#plan(free, node) === undefined
          ? "node(s) didn't find available persistent volumes to bind"
          : undefined
      },
    }
  }

  #claimProblem({ metadata, spec }: Pod, name: string, claim: Claim | undefined): string | undefined {
    chargeWork(2 * (spec.volumes?.length ?? 0), CLAIMS)
    const isOwn = spec.volumes?.some(
      ({ name: volume, ephemeral }) => ephemeral !== undefined && `${metadata.name}-${volume}` === name,
    )
    if (isOwn === true && controllerOf(claim ?? { metadata: {} })?.uid !== metadata.uid)
      return `waiting for ephemeral volume controller to create the persistentvolumeclaim ${quoted(name)}`
    if (claim === undefined) return `persistentvolumeclaim ${quoted(name)} not found`
    if (claim.metadata.deletionTimestamp !== undefined) return `persistentvolumeclaim ${quoted(name)} is being deleted`
    const { volumeName = '' } = claim.spec
    const isLost =
      annotation(claim, VOLUME_ANNOTATIONS.bound) !== undefined && this.#volumes.get('', volumeName) === undefined
    if (isLost)
      return `persistentvolumeclaim ${quoted(name)} bound to non-existent persistentvolume ${quoted(volumeName)}`
    return undefined
  }

  #isUsed(pod: Pod, claim: string, isPlaced: (uid: string) => boolean): boolean {
    return ofClaim(this.#pods, `${pod.metadata.namespace}/${claim}`).some(
      (other) => other.metadata.uid !== pod.metadata.uid && !isTerminal(other) && isPlaced(other.metadata.uid!),
    )
  }

  /**
   * The volume that each claim gets on a node, or that one must be provisioned. Undefined if a claim cannot be
   * satisfied.
   */
  #plan(claims: readonly Claim[], node: Node): ReadonlyMap<Claim, Volume | 'new'> | undefined {
    const plan = new Map<Claim, Volume | 'new'>()
    const taken = new Set<string>()
    for (const claim of claims) {
      const selected = annotation(claim, VOLUME_ANNOTATIONS.node)
      // The volume is being provisioned for another node.
      if (selected !== undefined && selected !== node.metadata.name) return undefined
      const volume = findVolume(claim, listCandidateVolumes(this.#volumes, claim), { node, taken })
      if (volume === undefined && !this.#canBeProvisioned(claim, node)) return undefined
      if (volume !== undefined) taken.add(volume.metadata.name!)
      plan.set(claim, volume ?? 'new')
    }
    return plan
  }

  #canBeProvisioned(claim: Claim, { metadata }: Node): boolean {
    const { provisioner, allowedTopologies = [] } = this.#classes.get('', classNameOf(claim)) ?? {}
    if (provisioner === undefined || provisioner === 'kubernetes.io/no-provisioner') return false
    chargeWork(allowedTopologies.length, CLAIMS)
    const isAllowed = ({ matchLabelExpressions = [] }: (typeof allowedTopologies)[number]): boolean =>
      matchLabelExpressions.every(({ key, values }) => {
        chargeWork(2 + values.length / 4, CLAIMS)
        return values.includes(metadata.labels?.[key] ?? '')
      })
    return allowedTopologies.length === 0 || allowedTopologies.some(isAllowed)
  }

  #free(pod: Pod): readonly Claim[] {
    return claimsOf(pod).flatMap((name) => {
      const claim = this.#claims.get(pod.metadata.namespace!, name)
      return claim === undefined || annotation(claim, VOLUME_ANNOTATIONS.bound) !== undefined ? [] : [claim]
    })
  }

  /** Requests binding or provisioning of a pod's volumes on a node. @throws Error when another writer was faster */
  async requestVolumes(pod: Pod, node: Node): Promise<void> {
    const plan = this.#plan(this.#free(pod), node)
    if (plan === undefined) throw new Error('a selected volume is no longer available')
    for (const [claim, volume] of plan) {
      const { namespace = '', name = '', uid = '' } = claim.metadata
      if (volume === 'new') {
        const body = { metadata: { uid, annotations: { [VOLUME_ANNOTATIONS.node]: node.metadata.name! } } }
        if (annotation(claim, VOLUME_ANNOTATIONS.node) === undefined)
          await this.#client.patch(resources.persistentvolumeclaims, name, { type: 'merge', body }, { namespace })
      } else if (volume.spec.claimRef === undefined) {
        const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid }
        const annotations = { ...volume.metadata.annotations, [VOLUME_ANNOTATIONS.chosen]: 'yes' }
        await this.#client.update(resources.persistentvolumes, {
          ...volume,
          metadata: { ...volume.metadata, annotations },
          spec: { ...volume.spec, claimRef },
        })
      }
    }
  }

  /** The state of a pod's volumes on the selected node. `failed` means that the pod needs another node. */
  progress(pod: Pod, node: Node | undefined): 'ready' | 'waiting' | 'failed' {
    const free = this.#free(pod)
    if (node === undefined) return 'failed'
    if (free.length > 0)
      return this.#plan(free, node) === undefined || free.some((claim) => this.#isGivenUp(claim)) ? 'failed' : 'waiting'
    return this.of(pod, () => false)?.problem(node) === undefined ? 'ready' : 'failed'
  }

  /** The provisioner removes the selected node when it cannot provision there. */
  #isGivenUp(claim: Claim): boolean {
    const isMeant = ofClaim(this.#volumes, keyOf(claim)).length > 0
    return !isMeant && annotation(claim, VOLUME_ANNOTATIONS.node) === undefined
  }
}
