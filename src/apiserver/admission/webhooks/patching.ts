/** Applies a mutating webhook's JSON patch to the object that it received, and copies the result into the request. */
import { DecodeError } from '../../../machinery/codec/error.ts'
import { decodeJsonBytes } from '../../../machinery/codec/json.ts'
import { normalize } from '../../../machinery/codec/normalize.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { PatchError } from '../../../machinery/patch/error.ts'
import { applyJsonPatch } from '../../../machinery/patch/json.ts'
import { put } from '../../../machinery/json-value.ts'
import { errors } from '../../../machinery/status.ts'
import { typeTable } from '../../../machinery/types/index.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { ServedResource } from '../../contract.ts'
import { noObject } from '../../dial/post.ts'
import { convert, versionOf } from '../../registry/versions/convert.ts'
import { waitWithoutSeat } from '../../registry/core.ts'
import { convertObject } from '../../registry/versions/custom-views.ts'
import { copyJson } from '../../registry/json.ts'
import { applyDefaults, pruneAndDefault } from '../../registry/write/strategy.ts'
import { scale } from '../../subresources/scale.ts'
import type { RequestView } from '../match/request-view.ts'
import { kindOf } from '../match/request-view.ts'
import { WebhookCallError } from './failure.ts'
import type { Hook } from './hook.ts'
import { checkDecodedSize } from '../../../machinery/codec/decoded-size.ts'

/** Maximum patch size in bytes, the same as for a request body. */
const MAX_PATCH = 3 * 1024 * 1024

/** Decodes the operations of a patch. @throws WebhookCallError */
export function operationsOf(hook: Hook, patch: Buffer): readonly unknown[] {
  const undecodable = (why: string) =>
    new WebhookCallError(hook.name, `received undecodable patch in webhook response: ${why}`)
  if (patch.length > MAX_PATCH) throw undecodable(`the patch is larger than ${MAX_PATCH} bytes`)
  let value: unknown
  try {
    ;({ value } = decodeJsonBytes(patch))
  } catch (error) {
    throw undecodable((error as Error).message)
  }
  if (value === null) return []
  if (!Array.isArray(value)) throw undecodable('json: cannot unmarshal object into Go value of type jsonpatch.Patch')
  return value as unknown[]
}

/**
 * Applies the operations to the object in the version that the webhook saw, sets defaults, and changes the request's
 * object in place. Returns whether anything changed.
 * @throws StatusError 500 when the patch does not apply or its result is not an object of the kind
 */
export async function applyOperations(
  view: RequestView,
  matched: ServedResource,
  operations: readonly unknown[],
  /** Yields between two steps that may each be slow. */
  pause: () => Promise<void> | undefined,
): Promise<boolean> {
  const before = view.in(matched).object!
  await pause()
  const result = patched(before, operations)
  await pause()
  checkDecodedSize(result, 'the object after a mutating webhook')
  await pause()
  const after = decoded(result, before, matched, view.subresource)
  await pause()
  if (equalJson(before, after)) return false
  await pause()
  await takeOver(view, matched, after)
  view.changed()
  return true
}

function patched(before: KubeObject, operations: readonly unknown[]): unknown {
  try {
    return applyJsonPatch(before, operations)
  } catch (error) {
    if (error instanceof PatchError) throw errors.internal(error.message)
    throw error
  }
}

function decoded(after: unknown, before: KubeObject, matched: ServedResource, subresource: string): KubeObject {
  if (after === null || typeof after !== 'object' || Array.isArray(after)) {
    throw errors.internal(noObject(after))
  }
  const { kind, apiVersion, metadata } = after as KubeObject
  if (kind !== before.kind || apiVersion !== before.apiVersion) {
    throw errors.internal(`unable to convert ${apiVersion}, Kind=${kind} to ${before.apiVersion}, Kind=${before.kind}`)
  }
  const type = typeOf(matched, subresource)
  if (type !== undefined) return typed(after, type) as KubeObject
  const object = copyJson(after as KubeObject)
  object.metadata = typed(metadata ?? {}, METADATA) as KubeObject['metadata']
  return object
}

const METADATA = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'

function typed(value: unknown, type: string): unknown {
  try {
    return normalize(value, typeTable.type(type)).object
  } catch (error) {
    if (error instanceof DecodeError) throw errors.internal(error.message)
    throw error
  }
}

/** The type of the request's object; undefined for custom resources. */
function typeOf(served: ServedResource, subresource: string): string | undefined {
  const own = subresource === '' ? undefined : served.subresources.get(subresource)
  if (own === undefined || own.kind === served.info.kind) return served.info.type
  const { group, version, kind } = kindOf(served, subresource)
  return typeTable.kind(group, version, kind)?.name
}

async function takeOver(view: RequestView, matched: ServedResource, after: KubeObject): Promise<void> {
  const { request, subresource, name, namespace } = view
  const { resource, object } = request
  if (subresource === 'scale') {
    const target = { resource: matched, namespace, name, subresource }
    const parent = convert(copyJson(object), versionOf(matched))
    replace(object, convert(scale.merge!(parent, after, target), versionOf(resource)))
    return
  }
  const own = kindOf(matched, subresource).kind === matched.info.kind
  if (!own) replace(object, after)
  else if (resource.custom === undefined)
    replace(
      object,
      applyDefaults(resource, after, () => request.state.now()),
    )
  else {
    const result = await back(view, after, versionOf(resource))
    pruneAndDefault(resource, result)
    replace(object, result)
  }
}

/** Converts an object from the webhook's version back to the request's version. */
function back({ request }: RequestView, after: KubeObject, version: string): KubeObject | Promise<KubeObject> {
  const { custom } = request.resource
  if (custom?.conversion === undefined || after.apiVersion === version) return convert(after, version)
  return waitWithoutSeat(request.call, convertObject(after, custom, version))
}

/** Other plug-ins hold a reference to the object, so replace its content in place. */
function replace(object: KubeObject, content: KubeObject): void {
  if (object === content) return
  for (const key of Object.keys(object)) delete object[key]
  for (const key of Object.keys(content)) put(object, key, content[key])
}
