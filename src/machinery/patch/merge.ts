/** JSON merge patch, RFC 7386, as upstream's library applies it. */
import { PatchError } from './error.ts'
import { isObject, own, put } from '../json-value.ts'
import type { JsonObject } from '../json-value.ts'

/** Whether some object in a value has a member that is null. */
function hasNull(value: unknown): boolean {
  if (Array.isArray(value)) return value.some(hasNull)
  if (!isObject(value)) return false
  for (const key of Object.keys(value)) if (value[key] === null || hasNull(value[key])) return true
  return false
}

/** A value taken from a patch: members that are null are left out, at every depth. Most have none, and are taken as they are. */
function pruned(value: unknown): unknown {
  return hasNull(value) ? withoutNull(value) : value
}

function withoutNull(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNull)
  if (!isObject(value)) return value
  const out: JsonObject = {}
  for (const key of Object.keys(value)) if (value[key] !== null) put(out, key, withoutNull(value[key]))
  return out
}

function merge(current: JsonObject, patch: JsonObject): JsonObject {
  let out = current
  const change = (): JsonObject => {
    if (out === current) out = { ...current }
    return out
  }
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) {
      if (Object.hasOwn(out, key)) delete change()[key]
      continue
    }
    const before = own(current, key)
    const after = isObject(before) ? (isObject(value) ? merge(before, value) : value) : pruned(value)
    if (after !== before || before === undefined) put(change(), key, after)
  }
  return out
}

/**
 * Applies a merge patch: object members are merged, null removes a member, and anything else replaces it. Returns the
 * document itself if nothing changes, and never mutates its arguments.
 * @throws PatchError BadRequest when the patch is not an object
 */
export function applyMergePatch(document: unknown, patch: unknown): unknown {
  if (patch === null || patch === undefined) throw new PatchError('BadRequest', 'Invalid JSON Patch')
  if (!isObject(patch)) {
    const type = Array.isArray(patch) ? 'array' : typeof patch === 'boolean' ? 'bool' : typeof patch
    const text = `json: cannot unmarshal ${type} into Go value of type map[string]interface {}`
    throw new PatchError('BadRequest', `error decoding patch: ${text}`)
  }
  return isObject(document) ? merge(document, patch) : pruned(patch)
}
