/** Makes the Services and EndpointSlices that rules keep in one cluster equal to the desired ones, and never changes others. */
import type { Resource } from '../../../client/contract.ts'
import { resources } from '../../../client/resources.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { getNamespacedName, type KubeObject } from '../../../machinery/object.ts'
import { isReason, StatusError } from '../../../machinery/status.ts'
import type { ServiceSpec } from '../../../machinery/types/generated/kinds.ts'
import { createProblem, type ExpandedMapping, type MappingProblem } from '../../policy/service-mappings.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'

/** The host, or a virtual cluster. Every write is followed by an informer event, which starts another sync. */
export interface ServiceTarget {
  /** Such as `the host`, for messages. */
  readonly description: string
  /** The cached objects that the rules have created. */
  listOwn(resource: Resource): readonly KubeObject[]
  isOwn(object: KubeObject): boolean
  get(resource: Resource, object: KubeObject): Promise<KubeObject>
  create(resource: Resource, object: KubeObject): Promise<KubeObject>
  patch(resource: Resource, object: KubeObject, body: object): Promise<unknown>
  /** Deletes the object with this uid, if it still exists. */
  delete(resource: Resource, object: KubeObject): Promise<void>
}

export interface DesiredService {
  readonly mapping: Pick<ExpandedMapping, 'field'>
  readonly service: KubeObject
  readonly slices: readonly KubeObject[]
}

/** The outcome of one sync. */
export interface SyncReport {
  readonly problems: MappingProblem[]
  /** Errors that a retry may resolve. */
  readonly failures: unknown[]
}

/** A Service or an EndpointSlice. */
interface Written extends KubeObject {
  readonly spec?: Partial<ServiceSpec>
  readonly endpoints?: readonly object[]
  readonly ports?: readonly object[]
}

class NameTakenError extends Error {}

/** A webhook of the tenant chooses the text of an error. */
const MAX_ERROR_CHARS = 300

/** @param isKept whether an own object stays although it is not desired */
export async function writeServices(
  target: ServiceTarget,
  desired: readonly DesiredService[],
  report: SyncReport,
  isKept: (object: KubeObject) => boolean = () => false,
): Promise<void> {
  const [services, slices] = [resources.services, resources.endpointslices].map(
    (resource) => new Map(target.listOwn(resource).map((object) => [getNamespacedName(object), object])),
  ) as [Map<string, KubeObject>, Map<string, KubeObject>]
  const take = (cached: Map<string, KubeObject>, object: KubeObject): KubeObject | undefined => {
    const existing = cached.get(getNamespacedName(object))
    cached.delete(getNamespacedName(object))
    return existing
  }
  for (const one of desired) {
    const existing = take(services, one.service)
    // A slice without its own Service could add endpoints to a foreign Service of that name.
    const existingSlices = existing === undefined ? [] : one.slices.map((slice) => take(slices, slice))
    try {
      const service = await apply(target, resources.services, one.service, existing)
      if (service === undefined) continue
      const { name, uid } = service.metadata as { name: string; uid: string }
      const ownerReferences = [{ apiVersion: 'v1', kind: 'Service', name, uid }]
      for (const [i, slice] of one.slices.entries()) {
        const owned = { ...slice, metadata: { ...slice.metadata, ownerReferences } }
        await apply(target, resources.endpointslices, owned, existingSlices[i] ?? take(slices, slice))
      }
    } catch (error) {
      recordError(target, one, error, report)
    }
  }
  for (const [resource, obsolete] of [
    [resources.endpointslices, slices],
    [resources.services, services],
  ] as const)
    for (const object of obsolete.values())
      if (object.metadata.deletionTimestamp === undefined && !isKept(object))
        await target.delete(resource, object).catch((error: unknown) => report.failures.push(error))
}

/** Returns the object, or undefined while an earlier one is being replaced. */
async function apply(
  target: ServiceTarget,
  resource: Resource,
  desired: KubeObject,
  cached: KubeObject | undefined,
): Promise<KubeObject | undefined> {
  const existing = cached ?? (await createOrGet(target, resource, desired))
  if (existing.metadata.deletionTimestamp !== undefined) {
    if ((existing.metadata.finalizers ?? []).length === 0) return undefined
    throw new NameTakenError(
      `a ${resource.kind} ${getNamespacedName(existing)} that is being deleted; remove its finalizers`,
    )
  }
  if (needsRecreate(desired, existing)) {
    await target.delete(resource, existing)
    return undefined
  }
  const change = mergeDiff(pickWritten(existing, desired), pickWritten(desired, desired)) as KubeObject | undefined
  if (change !== undefined)
    await target.patch(resource, existing, { ...change, metadata: { ...change.metadata, uid: existing.metadata.uid } })
  return existing
}

async function createOrGet(target: ServiceTarget, resource: Resource, desired: KubeObject): Promise<KubeObject> {
  try {
    return await target.create(resource, desired)
  } catch (error) {
    if (!isReason(error, 'AlreadyExists')) throw error
  }
  const existing = await target.get(resource, desired)
  if (target.isOwn(existing)) return existing
  throw new NameTakenError(
    `another ${resource.kind} ${getNamespacedName(existing)}, which stays unchanged; delete it or choose another name`,
  )
}

/** Whether a Service differs in a field that cannot be changed. */
function needsRecreate({ spec: desired }: Written, { spec: existing = {} }: Written): boolean {
  if (desired === undefined) return false
  if ((desired.clusterIP === 'None') !== (existing.clusterIP === 'None')) return true
  return (['type', 'clusterIPs', 'ipFamilies'] as const).some(
    (field) => desired[field] !== undefined && !equalJson(desired[field], existing[field]),
  )
}

/** Returns the fields of an object that the rules decide. Labels and annotations of others are not among them. */
function pickWritten({ metadata, spec, endpoints, ports }: Written, desired: KubeObject): object {
  const pickKeys = (section: 'labels' | 'annotations'): object =>
    Object.fromEntries(
      Object.entries(metadata[section] ?? {}).filter(([key]) => key in (desired.metadata[section] ?? {})),
    )
  const keys = { labels: pickKeys('labels'), annotations: pickKeys('annotations') }
  if (spec === undefined)
    return {
      metadata: { ...keys, ownerReferences: metadata.ownerReferences ?? [] },
      endpoints: endpoints ?? [],
      ports: ports ?? [],
    }
  const { selector = {}, externalName = '', sessionAffinity = 'None' } = spec
  return { metadata: keys, spec: { selector, externalName, sessionAffinity, ports: spec.ports ?? [] } }
}

function recordError(
  target: ServiceTarget,
  { mapping, service }: DesiredService,
  error: unknown,
  report: SyncReport,
): void {
  const add = (reason: MappingProblem['reason'], text: string): void =>
    void report.problems.push(createProblem(mapping, reason, text))
  if (error instanceof NameTakenError) return add('NameTaken', `${target.description} has ${error.message}`)
  const isMissingNamespace = isReason(error, 'NotFound') && (error as StatusError).status.details?.kind === 'namespaces'
  // The cache was behind, and its next event starts another sync.
  if (isReason(error, 'Conflict') || (isReason(error, 'NotFound') && !isMissingNamespace)) return
  const cause = (error as Error).message.slice(0, MAX_ERROR_CHARS)
  if (isReason(error, 'Forbidden') && /cannot \w+ resource/.test(cause))
    return add(
      'Forbidden',
      `the manager may not write the Service ${getNamespacedName(service)}; grant it the permission: ${cause}`,
    )
  add('Rejected', `${target.description} has not accepted the Service ${getNamespacedName(service)}: ${cause}`)
  if (!(error instanceof StatusError) || error.code === 429 || error.code >= 500) report.failures.push(error)
}
