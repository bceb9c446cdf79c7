/** delete: marks an object for deletion, or removes it if no finalizer or grace period applies. */
import type { Call, DeleteOptions, StoredObject, Target } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import type { Entry } from '../../../store/contract.ts'
import { RevisionMismatchError } from '../../../store/contract.ts'
import { errors } from '../../../machinery/status.ts'
import { stateOf } from '../cluster-state.ts'
import { inServedVersion, toStoredObject, viewForCall, workingVersion } from '../versions/convert.ts'
import { viewStoredVersion } from '../versions/custom-views.ts'
import type { Core } from '../core.ts'
import { waitForCommit, groupResource, waitWithoutSeat, warn } from '../core.ts'
import { checkDeleteOptions, checkPreconditions, decideDeletion } from './deletion.ts'
import { returnsDeletedObject } from '../kind-defaults.ts'
import { entryHasManyMembers, loadLarge } from '../../large/offload.ts'
import { keyOf } from '../key.ts'
import {
  prepareJson,
  createEncoder,
  orderFields,
  orderedMeta,
  createReencoder,
  buildUnstoredResult,
} from '../stored.ts'
import { keepRawFields } from '../stored-raw.ts'

/** A delete without a resourceVersion is retried after a concurrent write. */
const ATTEMPTS = 5
const ORPHANS =
  'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning'

export interface Deleted {
  /** The object still exists. */
  readonly pending?: StoredObject
  /** The object was removed. `last` is its last state, for kinds that return it. */
  readonly deleted?: { name: string; uid: string; last?: StoredObject }
}

/** @throws StatusError 403, 404, 409, 422 */
export async function deleteObject(
  core: Core,
  call: Call,
  target: Target,
  options: DeleteOptions,
  admission: 'of the object' | 'of a collection' | 'done' = 'of the object',
): Promise<Deleted> {
  checkDeleteOptions(options)
  if (options.propagationPolicy === undefined && target.resource.prefix === 'batch/jobs/') warn(call, ORPHANS)
  const key = keyOf(target.resource, target.namespace, target.name)
  for (let attempt = 1; ; attempt++) {
    const entry = core.range.latest(key)
    if (entry === undefined) throw errors.notFound(groupResource(target.resource), target.name)
    try {
      return await attemptDelete(core, call, target, options, entry, admission)
    } catch (error) {
      if (!(error instanceof RevisionMismatchError)) throw error
      if (attempt >= ATTEMPTS) throw errors.conflict(groupResource(target.resource), target.name)
    }
  }
}

async function attemptDelete(
  core: Core,
  call: Call,
  target: Target,
  options: DeleteOptions,
  entry: Entry,
  admission: 'of the object' | 'of a collection' | 'done',
): Promise<Deleted> {
  const { resource } = target
  const many = entryHasManyMembers(entry)
  if (many) await loadLarge(entry, call.seat)
  // Reads assume that a new revision fits the current schema.
  const object = objectOf(resource.custom === undefined ? entry : viewStoredVersion(entry, resource.custom))
  checkPreconditions(resource, object.metadata, entry.revision, options)
  const working = workingVersion(core, resource)
  const view = resource.custom === undefined ? entry : inServedVersion(entry, working)
  const seen = objectOf(view instanceof Promise ? await waitWithoutSeat(call, view) : view)
  const request = {
    operation: 'DELETE' as const,
    resource: working,
    requested: resource,
    subresource: '',
    namespace: target.namespace,
    // A deletecollection request has no object name.
    name: admission === 'of a collection' ? '' : target.name,
    object: seen,
    old: seen,
    call,
    options,
    state: stateOf(core),
  }
  if (admission !== 'done') {
    const mutating = core.admission.mutate(request)
    if (mutating !== undefined) await mutating
    const validating = core.admission.validate(request)
    if (validating !== undefined) await validating
  }

  const decision = decideDeletion(resource, object, options, core.now())
  const { key, revision } = entry
  const uid = object.metadata.uid ?? ''
  const gone = async (last: Entry): Promise<Deleted> => {
    const deleted = { name: target.name, uid }
    if (!returnsDeletedObject(resource)) return { deleted }
    return { deleted: { ...deleted, last: toStoredObject(await viewForCall(call, last, resource)) } }
  }
  if (decision.type === 'keep') {
    await waitForCommit(core.range, entry)
    return { pending: toStoredObject(await viewForCall(call, entry, resource)) }
  }
  if (decision.type === 'remove') {
    if (many) await prepareJson(decision.object, call.seat)
    if (call.dryRun === true) return gone(buildUnstoredResult(decision.object, key, revision, entry.created).entry)
    const [last] = await core.range.write([
      { type: 'delete', key, expect: revision, encode: createReencoder(decision.object) },
    ])
    if (key.startsWith('core/services/')) core.services.deleted(object)
    return gone(last!)
  }
  const marked = orderFields(decision.object, object.kind ?? '', object.apiVersion ?? '')
  marked.metadata = orderedMeta(marked.metadata)
  if (many) await prepareJson(marked, call.seat)
  if (call.dryRun === true) {
    return {
      pending: toStoredObject(
        await viewForCall(call, buildUnstoredResult(marked, key, revision, entry.created).entry, resource),
      ),
    }
  }
  const encode = keepRawFields(createEncoder(marked), key, entry.bytes)
  const [after] = await core.range.write([{ type: 'put', key, expect: revision, encode }])
  return { pending: toStoredObject(await viewForCall(call, after!, resource)) }
}
