/** update: replaces an object, or one of its subresources. */
import type { Call, Target, WriteResult } from '../../contract.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { authorize } from '../authorize.ts'
import { checkIdentity, otherUid } from './change-metadata.ts'
import type { Change } from './change.ts'
import { changeObject } from './change.ts'
import { createObject } from './create.ts'
import type { Core } from '../core.ts'
import { prepareObject } from './strategy.ts'
import { createsOnUpdate } from '../kind-defaults.ts'
import { copyLarge, entryHasManyMembers } from '../../large/offload.ts'
import type { Entry } from '../../../store/contract.ts'
import { copyJson } from '../json.ts'
import type { Subresource } from '../subresource.ts'
import { buildUnstoredResult } from '../stored.ts'

/** @throws StatusError */
export async function updateObject(
  core: Core,
  call: Call,
  target: Target,
  object: KubeObject,
  part: Subresource | undefined,
): Promise<WriteResult> {
  // The audit log records the object as sent, without the values from the URL.
  if (call.audit !== undefined && part === undefined)
    call.audit.requestObject(prepareObject(core, target.resource, copyJson(object)))
  if (part?.merge === undefined) checkIdentity(target, object)
  // An object with a resourceVersion is tried once. Any other may be retried, so it must not be mutated.
  const once = (object.metadata?.resourceVersion ?? '') !== ''
  const build: Change['build'] = (old, entry) => {
    if (call.many === true || entryHasManyMembers(entry)) return buildMany(old, entry)
    const own = once ? object : copyJson(object)
    return part?.merge === undefined ? own : part.merge(copyJson(old), own, target)
  }
  const buildMany = async (old: KubeObject, entry: Entry): Promise<KubeObject> => {
    const own = once ? object : call.many === true ? await copyLarge(object, call.seat) : copyJson(object)
    if (part?.merge === undefined) return own
    return part.merge(entryHasManyMembers(entry) ? await copyLarge(old, call.seat) : copyJson(old), own, target)
  }
  const change = changeOf(target, part, build)
  const createsMissing = part === undefined && createsOnUpdate(core.catalog.storage(target.resource))
  const written = await changeObject(core, call, target, {
    ...change,
    emptied: () => call.emptied,
    ...(createsMissing ? { create: () => createMissing(core, call, target, object) } : {}),
  })
  return toSubresourceResult(part, target, written)
}

async function createMissing(core: Core, call: Call, target: Target, object: KubeObject): Promise<WriteResult> {
  // A request with a UID refers to an object that existed, so it must not create a new one.
  const { uid = '' } = object.metadata
  if (uid !== '') throw otherUid(target, uid, '')
  authorize(core.authorizer, call, 'create', target)
  const own = copyJson(object)
  own.metadata.name = target.name
  // A dry run returns the version that was sent.
  if (call.dryRun !== true) delete own.metadata.resourceVersion
  return createObject(core, call, target, own)
}

/** A change through a subresource, or of the object itself. */
export function changeOf(target: Target, part: Subresource | undefined, build: Change['build']): Change {
  const { restrict, validate } = part ?? {}
  const only = part?.part
  return {
    subresource: target.subresource ?? '',
    build,
    ...(only === undefined ? {} : { part: only }),
    ...(restrict === undefined ? {} : { restrict: (object, old, now) => restrict(object, old, target, now) }),
    ...(validate === undefined ? {} : { validate: (object, old, now) => validate(object, old, target, now) }),
  }
}

/** The result of a write in the subresource's representation. */
export function toSubresourceResult(part: Subresource | undefined, target: Target, written: WriteResult): WriteResult {
  if (part?.view === undefined) return written
  const { key, revision, created } = written.entry
  return { ...buildUnstoredResult(part.view(written.object, target), key, revision, created), created: written.created }
}
