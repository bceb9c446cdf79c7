/** Creates the claims of pods' ephemeral volumes. A claim is deleted with its pod. */
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { controllerOf, controllerReference, keyOf, splitKey } from '../meta.ts'
import type { Pod, PodVolume } from '../objects.ts'
import { isTerminal } from '../pods.ts'
import { createRecorder } from '../recorder.ts'

const volumesOf = ({ spec }: Pod): readonly PodVolume[] =>
  (spec.volumes ?? []).filter(({ ephemeral }) => ephemeral !== undefined)

/** Keys are pods. */
export function ephemeralVolumes(context: ControllerContext): Controller {
  const { client } = context
  const pods = client.informer<Pod>(resources.pods)
  const claims = client.informer(resources.persistentvolumeclaims)
  const recorder = createRecorder(context, 'ephemeral_volume', { apiVersion: 'v1', kind: 'Pod' })
  return {
    name: 'ephemeral-volume',
    findSubject: (key) => ({ resource: resources.pods, key }),
    start() {
      pods.onEvent(({ type, object }) => {
        if (type === 'add' && volumesOf(object).length > 0) context.enqueue(keyOf(object))
      })
      claims.onEvent(({ type, object }) => {
        const owner = controllerOf(object)
        if (type === 'delete' && owner?.kind === 'Pod') context.enqueue(`${object.metadata.namespace}/${owner.name}`)
      })
    },
    async reconcile(key) {
      if (!claims.synced) await claims.ready()
      const { namespace, name } = splitKey(key)
      const pod = pods.get(namespace, name)
      if (pod === undefined || pod.metadata.deletionTimestamp !== undefined || isTerminal(pod)) return
      for (const volume of volumesOf(pod)) {
        const claimName = `${name}-${volume.name}`
        const there = claims.get(namespace, claimName)
        if (there === undefined) await createClaim(pod, claimName, volume)
        else if (controllerOf(there)?.uid !== pod.metadata.uid) {
          const why = `PVC ${namespace}/${claimName} was not created for pod ${namespace}/${name} (pod is not owner)`
          recorder.event(pod, 'Warning', 'FailedBinding', `ephemeral volume ${volume.name}: ${why}`)
          throw new Error(`pod ${key}, ephemeral volume ${volume.name}: ${why}`)
        }
      }
    },
  }

  async function createClaim(pod: Pod, name: string, { ephemeral }: PodVolume): Promise<void> {
    const { metadata: { labels, annotations } = {}, spec = {} } = ephemeral?.volumeClaimTemplate ?? {}
    const namespace = pod.metadata.namespace!
    const claim: KubeObject = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: {
        name,
        namespace,
        ...(labels !== undefined && { labels }),
        ...(annotations !== undefined && { annotations }),
        ownerReferences: [controllerReference('v1', 'Pod', pod)],
      },
      spec,
    }
    try {
      await client.create(resources.persistentvolumeclaims, claim, { namespace })
    } catch (error) {
      // The cache is stale.
      if (isReason(error, 'AlreadyExists')) context.enqueue(keyOf(pod), 1000)
      else throw error
    }
  }
}
