/** Writes the object that a policy mutated back into the request. */
import { DecodeError } from '../../../machinery/codec/error.ts'
import { normalize } from '../../../machinery/codec/normalize.ts'
import { setEntry } from '../../../machinery/kinds/json.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { errors } from '../../../machinery/status.ts'
import { typeTable } from '../../../machinery/types/index.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { ServedResource } from '../../contract.ts'
import { convert, versionOf } from '../../registry/versions/convert.ts'
import { waitWithoutSeat } from '../../registry/core.ts'
import { convertObject } from '../../registry/versions/custom-views.ts'
import { copyJson } from '../../registry/json.ts'
import { setManagers } from '../../registry/write/managers.ts'
import { orderFields } from '../../registry/stored.ts'
import { applyDefaults, pruneAndDefault } from '../../registry/write/strategy.ts'
import { scale } from '../../subresources/scale.ts'
import type { RequestView } from '../match/request-view.ts'
import { kindOf } from '../match/request-view.ts'
import { waitFor, type Pause } from './time-slicing.ts'
import { checkDecodedSize } from '../../../machinery/codec/decoded-size.ts'

/**
 * Decodes `mutated` in the version of `served` as strictly as a request body, defaults it, and sets it as the request's
 * object. The write restores server-owned fields afterwards. Returns whether anything changed.
 * @throws StatusError 500, as upstream, if it is not an object of the kind; 400 for another namespace
 */
export function* replaceObject(view: RequestView, served: ServedResource, mutated: unknown): Generator<Pause, boolean> {
  const { request, subresource } = view
  checkDecodedSize(mutated, 'the object after a mutating policy')
  const own = decoded(mutated, served, subresource)
  const parent = subresource === 'scale' ? withScale(view, served, own) : own
  const { object } = request
  const stored = request.resource
  const version = versionOf(stored)
  const { custom } = stored
  let next: KubeObject
  if (custom === undefined) next = applyDefaults(stored, parent, () => request.state.now())
  else {
    const back =
      custom.conversion === undefined || parent.apiVersion === version
        ? convert(parent, version)
        : yield* waitFor(waitWithoutSeat(request.call, convertObject(parent, custom, version)))
    next = orderFields(back, stored.info.kind, version)
    pruneAndDefault(stored, next)
  }
  const { managedFields, namespace } = object.metadata
  if ((next.metadata.namespace ?? '') !== (namespace ?? '')) {
    throw errors.badRequest('the namespace of the provided object does not match the namespace sent on the request')
  }
  if (request.operation !== 'UPDATE') {
    delete next.metadata.deletionTimestamp
    delete next.metadata.deletionGracePeriodSeconds
  }
  setManagers(next.metadata, managedFields)
  if (equalJson(next, object)) return false
  for (const key of Object.keys(object)) delete object[key]
  for (const [key, value] of Object.entries(next)) setEntry(object, key, value)
  view.changed()
  return true
}

function decoded(mutated: unknown, served: ServedResource, subresource: string): KubeObject {
  const { group, version, kind } = kindOf(served, subresource)
  const type = typeTable.kind(group, version, kind)
  if (type === undefined) return copyJson(mutated) as KubeObject
  try {
    const { object, unknown } = normalize(copyJson(mutated), type)
    if (unknown.length > 0) {
      const texts = unknown.map((path) => `unknown field ${JSON.stringify(path)}`)
      throw errors.internal(`strict decoding error: ${texts.join(', ')}`)
    }
    object['metadata'] ??= {}
    return object as unknown as KubeObject
  } catch (error) {
    if (error instanceof DecodeError) throw errors.internal(error.message)
    throw error
  }
}

function withScale(
  { request, name, namespace, subresource }: RequestView,
  served: ServedResource,
  mutated: KubeObject,
): KubeObject {
  const parent = copyJson(convert(request.object, versionOf(served)))
  return scale.merge!(parent, mutated, { resource: served, name, namespace, subresource })
}
