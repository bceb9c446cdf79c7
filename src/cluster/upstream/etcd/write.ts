/** etcd's Txn call: one compare-and-swap, guarded in the tick of the write and acknowledged after its commit. */
import { isMirroredFromHost, QUOTA_VIEW_KEY } from '../../../apiserver/cluster-quota/contract.ts'
import { objectOf, type ServedResource } from '../../../apiserver/contract.ts'
import type { Registry } from '../../../apiserver/registry/api.ts'
import { groupResource, waitForCommit } from '../../../apiserver/registry/core.ts'
import { createEncoder, createReencoder, orderedMeta } from '../../../apiserver/registry/stored.ts'
import { findRawShape, readStoredRawFields, withRawFields } from '../../../apiserver/registry/stored-raw.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { isObject } from '../../../machinery/json-value.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import { copyBytes } from '../../../store/bytes.ts'
import type { Entry, Range } from '../../../store/contract.ts'
import { EVENTS_PREFIX } from '../../../store/usage.ts'
import type { WriteGuards } from './guards.ts'
import { toKeyValue, toStoreKey } from './keys.ts'
import { decodeRawFields } from './raw-values.ts'
import type { ReadSource } from './read.ts'
import type { TxnRequest } from './requests.ts'
import { NO_VALUE, type TxnResponse } from './responses.ts'
import { decodeStoredValue, decodeValue } from './values.ts'

export interface WriteTarget extends ReadSource {
  readonly guards: WriteGuards
  /** Aborted when the adapter stops, after which the guards may be gone. */
  readonly signal: AbortSignal
  readonly events: Pick<Registry['events'], 'created'>
}

/** These controllers of kube-apiserver report every Service, because the host has allocated its addresses. */
const REPAIR_CONTROLLERS: ReadonlySet<unknown> = new Set([
  'ipallocator-repair-controller',
  'portallocator-repair-controller',
])

/** @throws StatusError, StoreError, GrpcError */
export async function transact(target: WriteTarget, request: TxnRequest): Promise<TxnResponse> {
  const { expect, value } = request
  const location = target.keys.find(request.key)
  if (location === undefined)
    throw errors.badRequest(
      `Tenantry does not store the key ${request.key}: its resource is not built in and has no CRD`,
    )
  const { range, resource } = location
  const key = toStoreKey(location, request.key)
  const { fixed } = target
  for (;;) {
    const previous = key === fixed?.key ? fixed : range.get(key)
    if ((previous?.revision ?? 0) !== expect) {
      const current = previous === undefined ? [] : [toKeyValue(location, previous)]
      return { revision: range.revision, outcome: 'conflict', ...(request.getsOnFailure && { current }) }
    }
    if (key === fixed?.key)
      throw errors.forbidden(
        groupResource(resource!),
        objectOf(fixed).metadata.name!,
        "it applies the host administrator's settings and cannot be changed or deleted",
      )
    // A pending write may still fail, so it decides no comparison.
    const isPending = (range.latest(key)?.revision ?? 0) !== expect
    const wait = isPending
      ? waitForCommit(range, { key, revision: range.revision + 1 })
      : resource && target.guards.whenReady(resource)
    if (wait !== undefined) {
      await wait
      if (target.signal.aborted) throw errors.serviceUnavailable('the cluster is stopping; try again later', 1)
      continue
    }
    const outcome = value === undefined ? 'delete' : 'put'
    if (value === undefined && previous === undefined) return { revision: range.revision, outcome }
    const written =
      resource === undefined ? writePrivate(range, key, value) : writeObject(target, resource, key, value, previous)
    return { revision: await written, outcome }
  }
}

async function writePrivate(range: Range, key: string, value: Buffer | undefined): Promise<number> {
  const bytes = value === undefined ? NO_VALUE : copyBytes(value)
  const [entry] = await range.write([{ type: value === undefined ? 'delete' : 'put', key, encode: () => ({ bytes }) }])
  range.compact(range.revision)
  return entry!.revision
}

/** Returns the revision that kube-apiserver reports as the object's resourceVersion. */
async function writeObject(
  { range, guards, events }: WriteTarget,
  resource: ServedResource,
  key: string,
  value: Buffer | undefined,
  previous: Entry | undefined,
): Promise<number> {
  const expect = previous?.revision ?? 0
  if (value === undefined) {
    const old = objectOf(previous!)
    guards.check({ resource, key, object: undefined, previous, old })
    const [entry] = await range.write([{ type: 'delete', key, expect, encode: createReencoder(old) }])
    return entry!.revision
  }
  const object = decodeValue(resource, key, value)
  const isNewEvent = previous === undefined && resource.prefix === EVENTS_PREFIX
  if (isNewEvent && REPAIR_CONTROLLERS.has(object['reportingComponent'])) return range.revision
  const old = previous && decodeStoredValue(resource, previous)
  if (old !== undefined && isMirroredFromHost(old)) {
    const isEdited = !equalJson(object['spec'], old['spec']) || !hasSameMetadata(object, old)
    if (key === QUOTA_VIEW_KEY) {
      // The quota controller writes the usage of one namespace, and would retry a rejected write forever.
      if (!isEdited) return expect
      // kube-apiserver has read the object without its status.
      object['status'] = old['status']
    }
    // An older kube-apiserver drops the fields that it does not know when a tenant labels or cordons a node.
    if (resource.prefix === 'core/nodes/' && isEdited && isPartOf(object['status'], old['status']))
      object['status'] = old['status']
  }
  const change = { resource, key, object, previous, old }
  guards.check(change)
  object.metadata = orderedMeta(object.metadata)
  const shape = findRawShape(key)
  const rawFields = shape === undefined ? [] : decodeRawFields(value, shape)
  // kube-apiserver detects an update without effect by comparing bytes, and the stored bytes differ from its own.
  const hasSameValue = old !== undefined && equalJson(object, old)
  if (
    hasSameValue &&
    (shape === undefined || equalJson(rawFields, readStoredRawFields(previous!.bytes.toString(), shape)))
  )
    return expect
  const encode = shape === undefined ? createEncoder(object) : withRawFields(createEncoder(object), shape, rawFields)
  const [entry] = await range.write([{ type: 'put', key, expect, encode: guards.reserve(change, encode) }])
  if (isNewEvent) events.created()
  return entry!.revision
}

const hasSameMetadata = (a: KubeObject, b: KubeObject): boolean =>
  equalJson({ ...a.metadata, managedFields: [] }, { ...b.metadata, managedFields: [] })

/** Whether `part` is `whole` without some of its fields, at any depth. */
function isPartOf(part: unknown, whole: unknown): boolean {
  if (Array.isArray(part))
    return Array.isArray(whole) && part.length === whole.length && part.every((item, i) => isPartOf(item, whole[i]))
  if (!isObject(part) || !isObject(whole)) return equalJson(part, whole)
  return Object.entries(part).every(([name, value]) => isPartOf(value, whole[name]))
}
