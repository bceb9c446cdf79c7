/** Removes from an object what is valid only in the source: its identity, addresses, volume, node and tokens. */
import { VIEW_ANNOTATION } from '../../apiserver/cluster-quota/contract.ts'
import type { Resource } from '../../client/contract.ts'
import { unbindClaim, withoutToken } from '../../cluster/backup/objects.ts'
import { withoutAddresses } from '../../cluster/backup/services.ts'
import { parseJson } from '../../machinery/codec/json.ts'
import { isObject } from '../../machinery/json-value.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { formatResource } from './contract.ts'
import { adaptJob, isFinishedJob } from './jobs.ts'
import { CRDS, type SkipContext } from './skips.ts'

export type AdaptOptions = Pick<SkipContext, 'find' | 'storageClasses'>

interface AdaptContext extends AdaptOptions {
  readonly source: KubeObject
  warn(reason: string): void
}

/** May change the copy in place. */
type Adapter = (copy: KubeObject, context: AdaptContext) => KubeObject

export const STORAGE_CLASSES = 'storageclasses.storage.k8s.io'

/** The finalizers of these resources belong to the load balancers, storage and nodes of the source. */
const WITHOUT_FINALIZERS: ReadonlySet<string> = new Set([
  'services',
  'ingresses.networking.k8s.io',
  'persistentvolumeclaims',
  'pods',
  'resourceclaims.resource.k8s.io',
])

const ADAPTERS: Readonly<Record<string, Adapter>> = {
  services(service, { warn }) {
    const { spec } = service
    if (spec.type === 'NodePort' || spec.type === 'LoadBalancer' || spec.externalIPs !== undefined)
      warn('they get new node ports and external addresses; update the clients and DNS records that use the old ones')
    delete spec.externalIPs
    // The host may have other IP families.
    delete spec.ipFamilies
    const { status: _, ...copy } = withoutAddresses(service)
    return copy
  },
  persistentvolumeclaims(claim, context) {
    const { status: _, ...copy } = unbindClaim(claim)
    for (const field of ['selector', 'dataSource', 'dataSourceRef']) delete copy['spec'][field]
    if (!mapStorageClass(copy, context) && hasDefaultedClass(context)) delete copy['spec'].storageClassName
    context.warn('they get empty volumes, because volume data is not copied')
    return copy
  },
  'statefulsets.apps'(set, context) {
    for (const template of set['spec'].volumeClaimTemplates ?? []) mapStorageClass(template, context)
    return set
  },
  secrets(secret) {
    // The token controller deletes a Secret that names another uid than that of its ServiceAccount.
    if (secret['type'] === 'kubernetes.io/service-account-token')
      delete secret.metadata.annotations?.['kubernetes.io/service-account.uid']
    return withoutToken(secret)
  },
  pods(pod) {
    // The scheduler, admission and `kubectl debug` set these fields.
    for (const field of ['nodeName', 'priority', 'preemptionPolicy', 'overhead', 'ephemeralContainers'])
      delete pod['spec'][field]
    return pod
  },
  'jobs.batch'(job, { source, warn }) {
    if (!isFinishedJob(source) && source['status']?.startTime !== undefined)
      warn('they had not finished in the source, and run again from the start')
    adaptJob(job, source)
    return job
  },
  [CRDS](crd) {
    delete crd.metadata.annotations?.[VIEW_ANNOTATION]
    return crd
  },
}

/** Returns whether --map-storage-class applies to the claim. */
function mapStorageClass({ spec }: KubeObject, { storageClasses }: AdaptContext): boolean {
  const mapped = storageClasses.get(spec.storageClassName)
  if (mapped !== undefined) spec.storageClassName = mapped
  return mapped !== undefined
}

/** Whether admission, and not the claim's author, chose the class. No field manager owns a field that admission has set. */
function hasDefaultedClass({ source, find }: AdaptContext): boolean {
  const annotations = find(STORAGE_CLASSES, source['spec'].storageClassName ?? '')?.metadata.annotations
  return (
    annotations?.['storageclass.kubernetes.io/is-default-class'] === 'true' &&
    !JSON.stringify(source.metadata.managedFields ?? []).includes('"f:storageClassName"')
  )
}

/** The copy starts at generation 1. Every `observedGeneration` that was current stays current, and the others stay behind. */
function rebaseGenerations(value: unknown, generation: number | undefined): void {
  if (Array.isArray(value)) for (const item of value) rebaseGenerations(item, generation)
  if (!isObject(value)) return
  for (const inner of Object.values(value)) rebaseGenerations(inner, generation)
  const observed = value['observedGeneration']
  // Some operators store the number as a string.
  if ((typeof observed !== 'number' && typeof observed !== 'string') || !/^\d+$/.test(String(observed))) return
  const rebased = Number(observed) === generation ? 1 : 0
  Object.assign(value, { observedGeneration: typeof observed === 'string' ? String(rebased) : rebased })
}

/** Returns the object to create. It keeps its status only if it is a custom resource, which may store state there. */
export function adaptObject(
  { resource, object }: { readonly resource: Pick<Resource, 'group' | 'resource'>; readonly object: KubeObject },
  context: AdaptOptions,
  warn: (reason: string) => void,
): KubeObject {
  const name = formatResource(resource)
  const { name: objectName, namespace, labels, annotations, finalizers } = object.metadata
  const metadata = {
    name: objectName,
    namespace,
    labels,
    annotations,
    ...(!WITHOUT_FINALIZERS.has(name) && { finalizers }),
  }
  const status: unknown = context.find(CRDS, name) === undefined ? undefined : object['status']
  // The round trip drops undefined fields, and keeps integers that a double cannot hold.
  const copy = parseJson(JSON.stringify({ ...object, metadata, status })) as KubeObject
  rebaseGenerations(copy['status'], object.metadata.generation)
  return ADAPTERS[name]?.(copy, { ...context, source: object, warn }) ?? copy
}
