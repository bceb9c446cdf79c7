/** Binds claims to volumes, and requests provisioning when no volume matches. Upstream: persistentvolume-binder. */
import { findNewestDefault } from '../../apiserver/admission/defaults/class.ts'
import { VIEW_ANNOTATION } from '../../apiserver/cluster-quota/contract.ts'
import type { Informer } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import { resources } from '../../client/resources.ts'
import type { KubeObject, StringMap } from '../../machinery/object.ts'
import type { Controller, ControllerContext, Subject } from '../contract.ts'
import { annotation, keyOf, sameValue, splitKey } from '../meta.ts'
import type { Pod } from '../objects.ts'
import { createRecorder, type EventRecorder } from '../recorder.ts'
import { listCandidateVolumes, indexByClaim, ofClaim } from './lookup.ts'
import { findVolume, isReservedFor, findMismatch } from './matching.ts'
import {
  classNameOf,
  IS_DEFAULT_CLASS_ANNOTATION,
  VOLUME_ANNOTATIONS,
  waitsForPod,
  type Claim,
  type StorageClass,
  type Volume,
} from './objects.ts'
import { enqueueFound } from '../affected.ts'

/** The index of unbound and lost claims. */
const WAITING = 'waiting'

const quoted = (text: string | undefined): string => JSON.stringify(text ?? '')

/** Keys are `claim:namespace/name` and `volume:/name`. */
export function volumeBinder(context: ControllerContext): Controller {
  return new Binder(context)
}

/**
 * The binder for claims and volumes that exist only in a virtual cluster; the host binds the synced ones. This
 * controller only binds, and the syncer reports why a claim gets no volume.
 */
export function ownVolumeBinder(context: ControllerContext): Controller {
  return new Binder(context, true)
}

/** Whether the object is mirrored from the host. */
const isView = (object: KubeObject | undefined): boolean =>
  object !== undefined && annotation(object, VIEW_ANNOTATION) !== undefined

class Binder implements Controller {
  readonly name = 'persistentvolume-binder'
  readonly #context: ControllerContext
  readonly #claims: Informer<Claim>
  readonly #volumes: Informer<Volume>
  readonly #classes: Informer<StorageClass>
  readonly #pods: Informer<Pod>
  readonly #aboutClaims: EventRecorder
  readonly #aboutVolumes: EventRecorder

  /** Whether the host binds, too. */
  readonly #shared: boolean

  constructor(context: ControllerContext, shared = false) {
    const { client } = context
    this.#context = context
    this.#shared = shared
    this.#claims = client.informer<Claim>(resources.persistentvolumeclaims)
    this.#volumes = client.informer<Volume>(resources.persistentvolumes)
    this.#classes = client.informer<StorageClass>(resources.storageclasses)
    this.#pods = client.informer<Pod>(resources.pods)
    indexByClaim(this.#volumes, this.#pods)
    this.#claims.addIndex(WAITING, (claim) =>
      annotation(claim, VOLUME_ANNOTATIONS.bound) === undefined || claim.status?.phase === 'Lost' ? ['yes'] : [],
    )
    this.#aboutClaims = createRecorder(context, this.name, { apiVersion: 'v1', kind: 'PersistentVolumeClaim' })
    this.#aboutVolumes = createRecorder(context, this.name, { apiVersion: 'v1', kind: 'PersistentVolume' })
  }

  findSubject(key: string): Subject | undefined {
    const resource = key.startsWith('claim:') ? resources.persistentvolumeclaims : resources.persistentvolumes
    return { resource, key: key.slice(key.indexOf(':') + 1) }
  }

  start(): void {
    this.#claims.onEvent(({ type, object }) => {
      if (type !== 'delete') this.#reconcileClaim(keyOf(object))
      for (const volume of ofClaim(this.#volumes, keyOf(object))) this.#reconcileVolume(volume)
    })
    this.#volumes.onEvent((event) => {
      const { object } = event
      if (event.type !== 'delete') this.#reconcileVolume(object)
      const { claimRef } = object.spec
      if (claimRef !== undefined) this.#reconcileClaim(`${claimRef.namespace}/${claimRef.name}`)
      else if (event.type !== 'update' || event.old.status?.phase !== object.status?.phase) this.#recheckWaiting()
    })
    this.#classes.onEvent(({ type }) => {
      if (type !== 'delete') this.#recheckWaiting()
    })
  }

  #reconcileClaim(key: string): void {
    this.#context.enqueue(`claim:${key}`)
  }

  #reconcileVolume(volume: Volume): void {
    this.#context.enqueue(`volume:${keyOf(volume)}`)
  }

  #recheckWaiting(): void {
    const find = (): Claim[] => this.#claims.byIndex(WAITING, 'yes')
    enqueueFound(this.#context, this.#claims, '', find, (key) => this.#reconcileClaim(key))
  }

  async reconcile(key: string): Promise<void> {
    for (const informer of [this.#claims, this.#volumes, this.#classes, this.#pods])
      if (!informer.synced) await informer.ready()
    const colon = key.indexOf(':')
    const { namespace, name } = splitKey(key.slice(colon + 1))
    const isClaim = key.slice(0, colon) === 'claim'
    const object = isClaim ? this.#claims.get(namespace, name) : this.#volumes.get('', name)
    if (object === undefined) return
    await ignoreNotFound(isClaim ? this.#syncClaim(object as Claim) : this.#syncVolume(object as Volume))
  }

  async #syncClaim(claim: Claim): Promise<void> {
    const isBound = annotation(claim, VOLUME_ANNOTATIONS.bound) !== undefined
    const { volumeName = '' } = claim.spec
    const volume = volumeName === '' ? undefined : this.#volumes.get('', volumeName)
    if (this.#shared) {
      if (volumeName === '') return isBound ? undefined : this.#syncOwn(claim)
      if (volume === undefined || isView(volume)) return
    }
    if (isBound) return this.#syncBound(claim, volume)
    if (volumeName === '') return this.#syncFree(claim)
    if (volume === undefined) return this.#writeClaim(claim, 'Pending')
    const why = volume.spec.claimRef === undefined ? findMismatch(volume, claim) : undefined
    if (why !== undefined)
      this.#recordEvent(
        claim,
        'Warning',
        'VolumeMismatch',
        `Cannot bind to requested volume ${quoted(volumeName)}: ${why}`,
      )
    else if (volume.spec.claimRef === undefined || isReservedFor(volume, claim)) return this.#bind(volume, claim)
    else
      this.#recordEvent(
        claim,
        'Warning',
        'FailedBinding',
        `volume ${quoted(volumeName)} already bound to a different claim.`,
      )
    await this.#writeClaim(claim, 'Pending')
  }

  async #syncBound(claim: Claim, volume: Volume | undefined): Promise<void> {
    if (volume !== undefined && (volume.spec.claimRef === undefined || volume.spec.claimRef.uid === claim.metadata.uid))
      return this.#bind(volume, claim)
    if (claim.status?.phase === 'Lost') return
    if (volume !== undefined)
      this.#recordEvent(
        claim,
        'Warning',
        'ClaimMisbound',
        'Two claims are bound to the same volume, this one is bound incorrectly',
      )
    else {
      const what = claim.spec.volumeName === undefined ? 'reference to PersistentVolume' : 'its PersistentVolume'
      this.#recordEvent(claim, 'Warning', 'ClaimLost', `Bound claim has lost ${what}. Data on the volume is lost!`)
    }
    await this.#writeClaim(claim, 'Lost')
  }

  async #syncOwn(claim: Claim): Promise<void> {
    const className = classNameOf(claim)
    if (isView(this.#classes.get('', className))) return
    const own = listCandidateVolumes(this.#volumes, claim).filter((one) => !isView(one))
    const volume = findVolume(claim, own)
    if (volume !== undefined) await this.#bind(volume, claim)
  }

  async #syncFree(claim: Claim): Promise<void> {
    const className = classNameOf(claim)
    const storageClass = this.#classes.get('', className)
    const waits = waitsForPod(storageClass)
    const volume = findVolume(claim, listCandidateVolumes(this.#volumes, claim), { meant: waits })
    if (volume !== undefined) return this.#bind(volume, claim)
    if (await this.#chooseClass(claim)) return
    if (waits && annotation(claim, VOLUME_ANNOTATIONS.node) === undefined) this.#reportWaiting(claim)
    else if (className !== '') await this.#requestProvisioning(claim, className, storageClass)
    else {
      const message = 'no persistent volumes available for this claim and no storage class is set'
      this.#recordEvent(claim, 'Normal', 'FailedBinding', message)
    }
    await this.#writeClaim(claim, 'Pending')
  }

  /** A claim that predates the default class gets that class. */
  async #chooseClass(claim: Claim): Promise<boolean> {
    if (claim.spec.storageClassName !== undefined || classNameOf(claim) !== '') return false
    const storageClassName = findNewestDefault(this.#classes.list(), IS_DEFAULT_CLASS_ANNOTATION)
    if (storageClassName === undefined) return false
    await this.#patch(claim, { spec: { storageClassName } })
    return true
  }

  #reportWaiting(claim: Claim): void {
    const pods = ofClaim(this.#pods, keyOf(claim))
      .filter(
        ({ spec, status }) =>
          (spec?.nodeName ?? '') === '' && status?.phase !== 'Succeeded' && status?.phase !== 'Failed',
      )
      .map(({ metadata }) => metadata.name!)
    if (pods.length === 0)
      this.#recordEvent(
        claim,
        'Normal',
        'WaitForFirstConsumer',
        'waiting for first consumer to be created before binding',
      )
    else {
      const which = `pod${pods.length === 1 ? '' : 's'} ${pods.join(',')}`
      this.#recordEvent(claim, 'Normal', 'WaitForPodScheduled', `waiting for ${which} to be scheduled`)
    }
  }

  /** Provisioners look for claims that name them. */
  async #requestProvisioning(claim: Claim, className: string, storageClass: StorageClass | undefined): Promise<void> {
    if (storageClass === undefined) {
      this.#recordEvent(
        claim,
        'Warning',
        'ProvisioningFailed',
        `storageclass.storage.k8s.io ${quoted(className)} not found`,
      )
      return
    }
    const { provisioner } = storageClass
    // Volumes of such classes are created manually.
    if (provisioner === 'kubernetes.io/no-provisioner') return
    if (annotation(claim, VOLUME_ANNOTATIONS.provisioner) !== provisioner)
      await this.#patch(claim, {
        metadata: {
          annotations: {
            [VOLUME_ANNOTATIONS.provisioner]: provisioner,
            [VOLUME_ANNOTATIONS.formerProvisioner]: provisioner,
          },
        },
      })
    const message = `Waiting for a volume to be created either by the external provisioner '${provisioner}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered.`
    this.#recordEvent(claim, 'Normal', 'ExternalProvisioning', message)
  }

  /** Binds the claim and the volume to each other, skipping any write that is already done. */
  async #bind(volume: Volume, claim: Claim): Promise<void> {
    const { metadata } = claim
    if (volume.spec.claimRef?.uid !== metadata.uid) {
      const claimRef = {
        kind: 'PersistentVolumeClaim',
        namespace: metadata.namespace!,
        name: metadata.name!,
        uid: metadata.uid!,
        apiVersion: 'v1',
        resourceVersion: metadata.resourceVersion!,
      }
      const annotations = isReservedFor(volume, claim) ? {} : { [VOLUME_ANNOTATIONS.chosen]: 'yes' }
      // Send the resourceVersion, because another claim may bind the volume first.
      volume = await this.#context.client.update<Volume>(resources.persistentvolumes, {
        ...volume,
        metadata: { ...volume.metadata, annotations: { ...volume.metadata.annotations, ...annotations } },
        spec: { ...volume.spec, claimRef },
      })
    }
    await this.#writeVolume(volume, 'Bound')
    const volumeName = volume.metadata.name!
    if (claim.spec.volumeName !== volumeName || annotation(claim, VOLUME_ANNOTATIONS.bound) === undefined) {
      const annotations: StringMap = { [VOLUME_ANNOTATIONS.bound]: 'yes' }
      if (claim.spec.volumeName !== volumeName) annotations[VOLUME_ANNOTATIONS.chosen] = 'yes'
      await this.#patch(claim, { metadata: { annotations }, spec: { volumeName } })
    }
    await this.#writeClaim(claim, 'Bound', volume)
  }

  async #syncVolume(volume: Volume): Promise<void> {
    if (this.#shared && isView(volume)) return
    const { claimRef, persistentVolumeReclaimPolicy: policy } = volume.spec
    if ((claimRef?.uid ?? '') === '') return this.#writeVolume(volume, 'Available')
    const claim = await this.#findClaim(volume)
    if (claim === undefined) return this.#release(volume)
    const { volumeName = '' } = claim.spec
    if (volumeName === volume.metadata.name) return this.#writeVolume(volume, 'Bound')
    if (volumeName === '') return this.#reconcileClaim(keyOf(claim))
    // The claim is bound to another volume.
    if (annotation(volume, VOLUME_ANNOTATIONS.maker) !== undefined && policy === 'Delete') return this.#release(volume)
    const { claimRef: _, ...spec } = volume.spec
    const { [VOLUME_ANNOTATIONS.chosen]: chosen, ...annotations } = volume.metadata.annotations ?? {}
    const { uid: __, resourceVersion: ___, ...meant } = claimRef!
    await this.#context.client.update(resources.persistentvolumes, {
      ...volume,
      metadata: { ...volume.metadata, annotations },
      // A volume that was pre-bound to the claim stays reserved for it.
      spec: chosen === undefined ? { ...spec, claimRef: meant } : spec,
    })
  }

  /** A released volume may be deleted with its data, so the API server confirms a claim's absence from the cache. */
  async #findClaim({ spec, status }: Volume): Promise<Claim | undefined> {
    const { namespace = '', name = '', uid } = spec.claimRef!
    let claim = this.#claims.get(namespace, name)
    const isReleased = status?.phase === 'Released' || status?.phase === 'Failed'
    if (claim?.metadata.uid !== uid && !isReleased && namespace !== '' && name !== '')
      claim = await ignoreNotFound(
        this.#context.client.get<Claim>(resources.persistentvolumeclaims, name, { namespace }),
      )
    return claim?.metadata.uid === uid ? claim : undefined
  }

  /** Its claim is gone. The provisioner deletes the volume if the reclaim policy requires that. */
  async #release(volume: Volume): Promise<void> {
    if (volume.status?.phase === 'Failed') return
    const { persistentVolumeReclaimPolicy: policy } = volume.spec
    const isOthers =
      policy === 'Delete' &&
      (annotation(volume, VOLUME_ANNOTATIONS.maker) !== undefined || volume.spec['csi'] !== undefined)
    if (policy === undefined || policy === 'Retain' || isOthers) return this.#writeVolume(volume, 'Released')
    const name = quoted(volume.metadata.name)
    const [reason, message] =
      policy === 'Recycle'
        ? (['VolumeFailedRecycle', 'No recycler plugin found for the volume!'] as const)
        : ([
            'VolumeFailedDelete',
            `error getting deleter volume plugin for volume ${name}: no deletable volume plugin matched`,
          ] as const)
    this.#aboutVolumes.event(volume, 'Warning', reason, message)
    await this.#writeVolume(volume, 'Failed', message)
  }

  #recordEvent(claim: Claim, type: 'Normal' | 'Warning', reason: string, message: string): void {
    this.#aboutClaims.event(claim, type, reason, message)
  }

  async #patch({ metadata }: Claim, body: object, subresource?: string): Promise<void> {
    const { namespace = '', name = '', uid = '' } = metadata
    const own = (body as { metadata?: object }).metadata
    await this.#context.client.patch(
      resources.persistentvolumeclaims,
      name,
      { type: 'merge', body: { ...body, metadata: { ...own, uid } } },
      { namespace, ...(subresource !== undefined && { subresource }) },
    )
  }

  async #writeClaim(claim: Claim, phase: string, volume?: Volume): Promise<void> {
    const { status = {} } = claim
    const wanted =
      volume === undefined
        ? { phase, accessModes: null, capacity: null }
        : {
            phase,
            accessModes: volume.spec.accessModes,
            // After that, the capacity follows file system resizes.
            ...(status.phase !== phase && { capacity: { storage: volume.spec.capacity?.['storage'] } }),
          }
    const isThere = Object.entries(wanted).every(([field, value]) =>
      sameValue(value, status[field as keyof typeof status]),
    )
    if (!isThere) await this.#patch(claim, { status: wanted }, 'status')
  }

  async #writeVolume(volume: Volume, phase: string, message?: string): Promise<void> {
    if (volume.status?.phase === phase) return
    const { name = '', uid = '' } = volume.metadata
    const body = { metadata: { uid }, status: { phase, message: message ?? null } }
    await this.#context.client.patch(
      resources.persistentvolumes,
      name,
      { type: 'merge', body },
      { subresource: 'status' },
    )
  }
}
