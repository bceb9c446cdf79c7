/**
 * A simulated provisioner, whose volumes exist only as API objects. It provisions, expands and deletes volumes for
 * claims of its classes. An embedded cluster always has the class `standard`.
 */
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Controller, ControllerContext, ControllerFactory } from '../contract.ts'
import { annotation, keyOf, sameValue, splitKey } from '../meta.ts'
import { createRecorder } from '../recorder.ts'
import { findNewestDefault } from '../../apiserver/admission/defaults/class.ts'
import { resources } from '../../client/resources.ts'
import { requestedSize, sizeOf } from './matching.ts'
import {
  classNameOf,
  IS_DEFAULT_CLASS_ANNOTATION,
  VOLUME_ANNOTATIONS,
  waitsForPod,
  type Claim,
  type StorageClass,
  type Volume,
} from './objects.ts'

/** The `provisioner` of simulated StorageClasses. */
const PROVISIONER = 'simulated.tenantry.dev'
const FIRST_CLASS = 'class'

const standard: KubeObject = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: {},
  provisioner: PROVISIONER,
  reclaimPolicy: 'Delete',
  volumeBindingMode: 'WaitForFirstConsumer',
  allowVolumeExpansion: true,
}

/** Keys are claims, `/name` for volumes, and `class`. @param hasClass whether `standard` is created */
export function simulatedVolumes(hasClass: boolean): ControllerFactory {
  return (context) => provisioner(context, hasClass)
}

function provisioner(context: ControllerContext, hasClass: boolean): Controller {
  const { client } = context
  const claims = client.informer<Claim>(resources.persistentvolumeclaims)
  const volumes = client.informer<Volume>(resources.persistentvolumes)
  const classes = client.informer<StorageClass>(resources.storageclasses)
  const about = { apiVersion: 'v1', kind: 'PersistentVolumeClaim' }
  const recorder = createRecorder(context, PROVISIONER, about)
  return {
    name: 'simulated-volumes',
    start() {
      if (hasClass) context.enqueue(FIRST_CLASS)
      claims.onEvent(({ type, object }) => {
        if (type !== 'delete' && annotation(object, VOLUME_ANNOTATIONS.provisioner) === PROVISIONER)
          context.enqueue(keyOf(object))
      })
      volumes.onEvent(({ type, object }) => {
        if (type === 'delete' || annotation(object, VOLUME_ANNOTATIONS.maker) !== PROVISIONER) return
        if (object.status?.phase === 'Released') context.enqueue(keyOf(object))
      })
    },
    async reconcile(key) {
      for (const informer of [claims, volumes, classes]) if (!informer.synced) await informer.ready()
      if (key === FIRST_CLASS) return makeClass()
      const { namespace, name } = splitKey(key)
      if (namespace === '') return reclaim(volumes.get('', name))
      const claim = claims.get(namespace, name)
      if (claim === undefined) return
      const volume = volumes.get('', claim.spec.volumeName ?? '')
      if (volume !== undefined && claim.status?.phase === 'Bound') await change(claim, volume)
      else if (volume === undefined) await provision(claim)
    },
  }

  async function makeClass(): Promise<void> {
    if (classes.get('', 'standard') !== undefined) return
    const annotations =
      findNewestDefault(classes.list(), IS_DEFAULT_CLASS_ANNOTATION) === undefined
        ? { [IS_DEFAULT_CLASS_ANNOTATION[0]]: 'true' }
        : {}
    const created = { ...standard, metadata: { name: 'standard', annotations } }
    await client.create(resources.storageclasses, created).catch(ignore('AlreadyExists'))
  }

  async function provision(claim: Claim): Promise<void> {
    const { metadata, spec } = claim
    const storageClass = classes.get('', classNameOf(claim))
    const name = `pvc-${metadata.uid!}`
    if (storageClass?.provisioner !== PROVISIONER || volumes.get('', name) !== undefined) return
    if (waitsForPod(storageClass) && annotation(claim, VOLUME_ANNOTATIONS.node) === undefined) return
    const { mountOptions, allowedTopologies, reclaimPolicy = 'Delete' } = storageClass
    const volume: Volume = {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name, annotations: { [VOLUME_ANNOTATIONS.maker]: PROVISIONER } },
      spec: {
        accessModes: spec.accessModes ?? [],
        capacity: { storage: spec.resources?.requests?.['storage'] ?? '0' },
        claimRef: {
          apiVersion: 'v1',
          kind: 'PersistentVolumeClaim',
          namespace: metadata.namespace!,
          name: metadata.name!,
          uid: metadata.uid!,
          resourceVersion: metadata.resourceVersion!,
        },
        csi: { driver: PROVISIONER, volumeHandle: name },
        persistentVolumeReclaimPolicy: reclaimPolicy,
        storageClassName: storageClass.metadata.name!,
        volumeMode: spec.volumeMode ?? 'Filesystem',
        ...(spec.volumeAttributesClassName !== undefined && {
          volumeAttributesClassName: spec.volumeAttributesClassName,
        }),
        ...(mountOptions !== undefined && { mountOptions }),
        ...(allowedTopologies !== undefined && {
          nodeAffinity: {
            required: {
              nodeSelectorTerms: allowedTopologies.map(({ matchLabelExpressions = [] }) => ({
                matchExpressions: matchLabelExpressions.map(({ key, values }) => ({
                  key,
                  operator: 'In',
                  values: [...values],
                })),
              })),
            },
          },
        }),
      },
    }
    // If several processes simulate nodes, another one may have created the class first.
    if ((await client.create(resources.persistentvolumes, volume).catch(ignore('AlreadyExists'))) === undefined) return
    recorder.event(claim, 'Normal', 'ProvisioningSucceeded', `Successfully provisioned volume ${name}`)
  }

  /** The claim requests more capacity or other attributes. */
  async function change(claim: Claim, volume: Volume): Promise<void> {
    if (annotation(volume, VOLUME_ANNOTATIONS.maker) !== PROVISIONER) return
    const { namespace = '', name = '', uid = '' } = claim.metadata
    const storage = requestedSize(claim) > sizeOf(volume) ? claim.spec.resources!.requests!['storage'] : undefined
    const attributes = claim.spec.volumeAttributesClassName
    const spec = {
      ...(storage !== undefined && { capacity: { storage } }),
      ...(attributes !== volume.spec.volumeAttributesClassName && { volumeAttributesClassName: attributes ?? null }),
    }
    if (Object.keys(spec).length > 0)
      await client.patch(resources.persistentvolumes, volume.metadata.name!, { type: 'merge', body: { spec } })
    const capacity = { storage: storage ?? volume.spec.capacity!['storage']! }
    const status = { capacity, currentVolumeAttributesClassName: attributes ?? null }
    const { capacity: before, currentVolumeAttributesClassName: current } = claim.status ?? {}
    if (sameValue(capacity, before) && sameValue(attributes, current)) return
    const where = { namespace, subresource: 'status' }
    await client.patch(
      resources.persistentvolumeclaims,
      name,
      { type: 'merge', body: { metadata: { uid }, status } },
      where,
    )
    if (!sameValue(capacity, before))
      recorder.event(claim, 'Normal', 'VolumeResizeSuccessful', 'Resize volume succeeded')
  }

  async function reclaim(volume: Volume | undefined): Promise<void> {
    if (volume?.status?.phase !== 'Released' || volume.spec.persistentVolumeReclaimPolicy !== 'Delete') return
    const { name = '', uid = '' } = volume.metadata
    await client.delete(resources.persistentvolumes, name, { preconditions: { uid } }).catch(ignore('NotFound'))
  }
}

const ignore =
  (reason: 'AlreadyExists' | 'NotFound') =>
  (error: unknown): undefined => {
    if (!isReason(error, reason)) throw error
  }
