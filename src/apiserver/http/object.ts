/** Decodes the object in a request body for the registry. */
import { type ExpectedKind, decodeBody } from '../../machinery/codec/body.ts'
import { unknownField } from '../../machinery/codec/error.ts'
import type { Emptied } from '../../machinery/codec/normalize.ts'
import { apiVersionOf } from '../../machinery/object.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { errors } from '../../machinery/status.ts'
import { typeTable } from '../../machinery/types/index.ts'
import type { CustomResource, Target } from '../contract.ts'

/** The kind that a body must contain. */
export interface Expected {
  readonly group: string
  readonly version: string
  readonly kind: string
}

/** The kind that a create or update of this target sends. */
export function kindOf(target: Target): Expected {
  const { info, subresources } = target.resource
  const subresource = target.subresource === undefined ? undefined : subresources.get(target.subresource)
  return subresource ?? info
}

/** Returns the custom resource of a target's body. Undefined for built-in kinds, including those of subresources. */
export function customOf({ resource }: Target, { group, kind }: Expected): CustomResource | undefined {
  return group === resource.info.group && kind === resource.info.kind ? resource.custom : undefined
}

/** An object decoded from a request body. */
export interface Sent {
  readonly object: KubeObject
  /** Strict decoding errors and unknown fields. */
  readonly problems: readonly string[]
  readonly emptied: readonly Emptied[] | undefined
}

/**
 * Decodes an object.
 * @param unknown whether to report unknown fields
 * @throws StatusError 400, 415
 */
export function decodeObject(bytes: Buffer, mediaType: string, target: Target, unknown: boolean): Sent {
  const expected = kindOf(target)
  const custom = customOf(target, expected)
  const type = custom === undefined ? typeTable.kind(expected.group, expected.version, expected.kind) : undefined
  const wanted: ExpectedKind = { apiVersion: apiVersionOf(expected), kind: expected.kind }
  const { object, problems, unknownMetadata, emptied } = decodeBody(bytes, mediaType, type, wanted)
  checkMetadata(object)
  if (!unknown || custom === undefined) return { object, problems, emptied }
  const fields = [...custom.unknownFields(object), ...unknownMetadata]
  return { object, problems: fields.length === 0 ? problems : [...problems, ...fields.map(unknownField)], emptied }
}

/** The decoder does not check a custom resource's metadata, so its type must be checked before it is read. */
function checkMetadata(object: KubeObject): void {
  const { metadata } = object as { metadata: unknown }
  if (typeof metadata !== 'object' || metadata === null || Array.isArray(metadata))
    throw errors.badRequest('metadata: Invalid value: must be an object')
}
