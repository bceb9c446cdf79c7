/** Decodes the result of a patch as strictly as a request body. */
import type { Call, PatchType, Target } from '../../contract.ts'
import { DecodeError } from '../../../machinery/codec/error.ts'
import { type Emptied, normalize, type Kept } from '../../../machinery/codec/normalize.ts'
import { invalid } from '../../../machinery/field.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { parseApiVersion } from '../../../machinery/object.ts'
import { goText, put } from '../../../machinery/json-value.ts'
import { errors } from '../../../machinery/status.ts'
import { typeTable } from '../../../machinery/types/index.ts'
import { warn } from '../core.ts'
import { patchedText } from './patched-text.ts'
import { copyJson } from '../json.ts'

/** A status write cannot change the spec, so an unpatched spec is shared with the stored object. */
const SPEC: ReadonlySet<string> = new Set(['spec'])
/** The server replaces members of metadata, but never mutates their contents. */
const METADATA: ReadonlySet<string> = new Set(['metadata'])

/**
 * Returns a private copy of a patched object in canonical form. For a status write, an unpatched spec and unpatched
 * metadata members are shared with `before`. `body`, the decoded patch, appears in errors.
 * @throws StatusError 422 for values of a wrong type, 400 for unknown fields when the call uses strict validation
 */
export function decodePatched(
  call: Call,
  target: Target,
  after: unknown,
  before: KubeObject | undefined,
  typeName: string | undefined,
  type: PatchType,
  body: unknown,
): { object: KubeObject; emptied: readonly Emptied[] | undefined } {
  if (after === null || typeof after !== 'object' || Array.isArray(after)) {
    throw errors.badRequest('the patched object is not an object')
  }
  const { object, unknown, emptied } =
    typeName === undefined
      ? custom(target, after as KubeObject, before)
      : builtin(
          after as KubeObject,
          typeName,
          type,
          body,
          before !== undefined && target.subresource === 'status'
            ? { from: before, names: SPEC, copied: METADATA }
            : undefined,
        )
  const { metadata } = object
  if (metadata === undefined || metadata === null || typeof metadata !== 'object') object.metadata = {}
  if (unknown.length === 0 || call.fieldValidation === 'Ignore') return { object, emptied }
  const texts = unknown.map((path) => `unknown field ${JSON.stringify(path)}`)
  if (call.fieldValidation === 'Strict') throw errors.badRequest(`strict decoding error: ${texts.join(', ')}`)
  for (const text of texts) warn(call, text)
  return { object, emptied }
}

interface Decoded {
  readonly object: KubeObject
  readonly unknown: readonly string[]
  readonly emptied?: readonly Emptied[] | undefined
}

function custom(target: Target, after: KubeObject, before: KubeObject | undefined): Decoded {
  const object = copied(after, before)
  return { object, unknown: target.resource.custom?.unknownFields(object) ?? [] }
}

/** managedFields is replaced but never mutated, so a list that the patch did not touch can be shared. */
function copied(after: KubeObject, before: KubeObject | undefined): KubeObject {
  const managers = before?.metadata.managedFields
  if (managers === undefined || after.metadata?.managedFields !== managers) return copyJson(after)
  const { managedFields: _stays, ...metadata } = after.metadata
  const object: KubeObject = copyJson({ ...after, metadata })
  object.metadata.managedFields = managers
  return object
}

/** Upstream stores this kind's data as raw bytes, whose keys end up sorted when a patch decodes them into a map. */
const REVISION = 'io.k8s.api.apps.v1.ControllerRevision'

function sortedMembers(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortedMembers)
  if (value === null || typeof value !== 'object' || JSON.isRawJSON(value)) return value
  const out: Record<string, unknown> = {}
  for (const key of Object.keys(value).sort()) put(out, key, sortedMembers((value as never)[key]))
  return out
}

function builtin(after: KubeObject, typeName: string, type: PatchType, body: unknown, kept: Kept | undefined): Decoded {
  const describeValue = () =>
    type === 'json' || type === 'merge' ? patchedText(after, type, body, typeTable.type(typeName)) : goText(body)
  if (type === 'json' || type === 'merge') checkKind(after, describeValue)
  try {
    const { object, unknown, emptied } = normalize(
      after,
      typeTable.type(typeName),
      kept,
      type === 'strategic' || type === 'apply',
    )
    if (typeName === REVISION && (type !== 'merge' || Object.hasOwn((body ?? {}) as object, 'data'))) {
      if (type !== 'json') object['data'] = sortedMembers(object['data'])
    }
    return { object: object as KubeObject, unknown, emptied }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    if (type === 'apply') throw inconvertible(after, error.message)
    throw unfit(describeValue(), error.message)
  }
}

/** Upstream gives no reason when the result of an apply is not a valid object. */
function inconvertible({ apiVersion = '', kind = '', metadata }: KubeObject, why: string): Error {
  const gvk = `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kind}`
  return errors.unknown(
    `failed to convert new object (/${metadata?.name ?? ''}; ${gvk}) to proper version: unable to convert unstructured object to ${gvk}: ${why}`,
  )
}

/** @throws StatusError 422 when the patched object declares an unknown kind */
function checkKind({ kind, apiVersion }: KubeObject, describeValue: () => string): void {
  if (typeof kind !== 'string' || typeof apiVersion !== 'string') return
  const gv = parseApiVersion(apiVersion)
  if (gv !== undefined && typeTable.kind(gv.group, gv.version, kind) !== undefined) return
  const text = `no kind ${JSON.stringify(kind)} is registered for version ${JSON.stringify(apiVersion)} in scheme "pkg/runtime/scheme.go:111"`
  throw unfit(describeValue(), text)
}

function unfit(describeValue: string, why: string): Error {
  return errors.invalid({ group: '', kind: '' }, '', [invalid('patch', describeValue, why)])
}
