/**
 * Creates ResourceClaims for pods that reference a claim template. A claim is deleted with its pod, or as soon as the
 * pod has terminated, which frees the devices.
 */
import { resources } from '../../client/resources.ts'
import type { KubeObject, ObjectMeta } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import type { Controller, ControllerContext } from '../contract.ts'
import { controllerOf, controllerReference, keyOf, splitKey } from '../meta.ts'
import type { Pod, PodResourceClaim } from '../objects.ts'
import { isTerminal } from '../pods.ts'
import { createRecorder } from '../recorder.ts'
import { enqueueFound } from '../affected.ts'

const { pods: POD, resourceclaims, resourceclaimtemplates } = resources
/** Identifies the pod's claim entry that a ResourceClaim was created for. */
const MARK = 'resource.kubernetes.io/pod-claim-name'
/** Leaves room for the suffix that the server appends to `generateName`. */
const LONGEST = 57

const templatedBy = ({ spec }: Pod): readonly PodResourceClaim[] =>
  (spec.resourceClaims ?? []).filter(({ resourceClaimTemplateName }) => resourceClaimTemplateName !== undefined)

/** Keys are pods. */
export function deviceClaims(context: ControllerContext): Controller {
  const { client } = context
  const pods = client.informer<Pod>(POD)
  const templates = client.informer(resourceclaimtemplates)
  const recorder = createRecorder(context, 'resource_claim', { apiVersion: 'v1', kind: 'Pod' })
  return {
    name: 'resource-claim',
    findSubject: (key) => ({ resource: POD, key }),
    start() {
      pods.onEvent(({ type, object }) => {
        if (type !== 'delete' && templatedBy(object).length > 0) context.enqueue(keyOf(object))
      })
      templates.onEvent(({ type, object }) => {
        if (type !== 'add') return
        const { namespace = '', name } = object.metadata
        const isUser = (pod: Pod): boolean => templatedBy(pod).some((one) => one.resourceClaimTemplateName === name)
        enqueueFound(context, pods, namespace, () => pods.list(namespace, JSON.stringify(name)).filter(isUser))
      })
    },
    async reconcile(key) {
      if (!templates.synced) await templates.ready()
      const { namespace, name } = splitKey(key)
      const pod = pods.get(namespace, name)
      if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return
      const known = new Set(pod.status?.resourceClaimStatuses?.map((one) => one.name))
      const missing = templatedBy(pod).filter((one) => !known.has(one.name))
      if (missing.length === 0 && !isTerminal(pod)) return
      // Read from the API server, because a stale cache would cause a duplicate claim.
      const own = (await client.list(resourceclaims, { namespace })).items.filter(
        (claim) => controllerOf(claim)?.uid === pod.metadata.uid,
      )
      if (isTerminal(pod)) {
        for (const claim of own) if (claim.metadata.deletionTimestamp === undefined) await remove(claim)
        return
      }
      const created: { name: string; resourceClaimName: string }[] = []
      const byEntry = Map.groupBy(own, ({ metadata }) => metadata.annotations?.[MARK])
      for (const one of missing) {
        const there = byEntry.get(one.name)?.[0] ?? (await createClaim(pod, one))
        if (there !== undefined) created.push({ name: one.name, resourceClaimName: there.metadata.name! })
      }
      if (created.length === 0) return
      const body = { metadata: { uid: pod.metadata.uid }, status: { resourceClaimStatuses: created } }
      await client.patch(POD, name, { type: 'strategic', body }, { namespace, subresource: 'status' })
    },
  }

  async function createClaim(pod: Pod, one: PodResourceClaim): Promise<KubeObject | undefined> {
    const namespace = pod.metadata.namespace!
    const from = one.resourceClaimTemplateName!
    const template = templates.get(namespace, from)
    if (template === undefined) {
      const why = `PodResourceClaim ${one.name}: resource claim template "${from}": resourceclaimtemplate.resource.k8s.io "${from}" not found`
      recorder.event(pod, 'Warning', 'FailedResourceClaimCreation', why)
      return undefined
    }
    const { metadata: { labels, annotations } = {}, spec } = template['spec'] as { metadata?: ObjectMeta; spec: object }
    const claim: KubeObject = {
      apiVersion: 'resource.k8s.io/v1',
      kind: 'ResourceClaim',
      metadata: {
        generateName: `${`${pod.metadata.name!}-${one.name}`.slice(0, LONGEST)}-`,
        namespace,
        ...(labels !== undefined && { labels }),
        annotations: { ...annotations, [MARK]: one.name },
        ownerReferences: [controllerReference('v1', 'Pod', pod)],
      },
      spec,
    }
    return client.create(resourceclaims, claim, { namespace })
  }

  async function remove({ metadata: { name, namespace, uid } }: KubeObject): Promise<void> {
    try {
      await client.delete(resourceclaims, name!, { namespace: namespace!, preconditions: { uid: uid! } })
    } catch (error) {
      if (!isReason(error, 'NotFound') && !isReason(error, 'Conflict')) throw error
    }
  }
}
