/** Metadata handling of an update: checks identity and resourceVersion, and preserves server-owned fields. */
import type { Target } from '../../contract.ts'
import { objectOf } from '../../contract.ts'
import type { FieldError } from '../../../machinery/field.ts'
import type { KubeObject, ObjectMeta } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import type { Entry } from '../../../store/contract.ts'
import { groupKind, groupResource } from '../core.ts'
import { checkNamespace } from './create.ts'
import { upstreamKey } from '../key.ts'

/** Checks that the body describes the object in the URL. @throws StatusError 400 */
export function checkIdentity(target: Target, object: KubeObject): void {
  const meta = (object.metadata ??= {})
  checkNamespace(target.resource, target.namespace, meta)
  checkName(target, meta)
}

/** @throws StatusError 400 unless the body has the name in the URL */
export function checkName(target: Target, meta: ObjectMeta): void {
  if ((meta.name ?? '') === '') {
    throw errors.badRequest(
      `the name of the object (${target.name} based on URL) was undeterminable: name must be provided`,
    )
  }
  if (meta.name !== target.name) {
    throw errors.badRequest(`the name of the object (${meta.name}) does not match the name on the URL (${target.name})`)
  }
}

/** The error for a uid mismatch. Upstream's storage layer reports it, with its own database key. */
export function otherUid(target: Target, meant: string, found: string): Error {
  return errors.conflict(
    groupResource(target.resource),
    target.name,
    `StorageError: invalid object, Code: 4, Key: ${upstreamKey(target)}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: ${meant}, UID in object meta: ${found}`,
  )
}

/** Returns whether the object specifies a resourceVersion, and rejects a mismatching version or identity. */
export function checkVersion(
  target: Target,
  meta: ObjectMeta,
  entry: Entry,
  { unconditional, fresh }: { readonly unconditional: boolean; readonly fresh: boolean },
): boolean {
  const gr = groupResource(target.resource)
  const { uid = '' } = objectOf(entry).metadata
  // Validation rejects a uid that a patch changed.
  if (!fresh && meta.uid !== undefined && meta.uid !== '' && meta.uid !== uid) throw otherUid(target, meta.uid, uid)
  const requested = meta.resourceVersion ?? ''
  if (requested === '' || requested === '0') {
    if (unconditional) return false
    const list: FieldError[] = [
      {
        type: 'FieldValueInvalid',
        field: 'metadata.resourceVersion',
        message: 'Invalid value: 0: must be specified for an update',
      },
    ]
    // The error names the resource, not the kind, because upstream's storage layer reports it.
    throw errors.invalid({ ...groupKind(target.resource), kind: target.resource.info.resource }, target.name, list)
  }
  if (!/^\d+$/.test(requested))
    throw errors.unknown(`strconv.ParseUint: parsing ${JSON.stringify(requested)}: invalid syntax`)
  if (requested !== String(entry.revision) && requested !== objectOf(entry).metadata.resourceVersion) {
    throw errors.conflict(gr, target.name)
  }
  return true
}

/** Restores the metadata that an update cannot change or that it omits. */
export function keepMetadata(meta: ObjectMeta, old: ObjectMeta): void {
  keep(meta, old, 'generation')
  keep(meta, old, 'creationTimestamp')
  if (old.deletionTimestamp !== undefined) meta.deletionTimestamp = old.deletionTimestamp
  if (old.deletionGracePeriodSeconds !== undefined) meta.deletionGracePeriodSeconds ??= old.deletionGracePeriodSeconds
  if ((meta.uid ?? '') === '') keep(meta, old, 'uid')
  keep(meta, old, 'managedFields')
  delete meta.selfLink
}

/** Mutating admission sees these fields as the client sent them, because upstream restores them only afterwards. */
export function copyServerFields(meta: ObjectMeta, source: ObjectMeta): void {
  keep(meta, source, 'uid')
  keep(meta, source, 'creationTimestamp')
  keep(meta, source, 'generation')
}

function keep<K extends keyof ObjectMeta>(meta: ObjectMeta, old: ObjectMeta, field: K): void {
  if (old[field] === undefined) delete meta[field]
  else meta[field] = old[field]
}
