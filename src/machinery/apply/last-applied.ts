/** Upgrade from client-side to server-side apply: kubectl owns the fields in its last-applied annotation. */
import { isObject } from '../json-value.ts'
import type { KubeObject } from '../object.ts'
import { checkTyped } from './check.ts'
import { compare } from './compare.ts'
import { fieldsOf } from './fieldset/fields-of.ts'
import type { FieldSet } from './fieldset/fieldset.ts'
import { goJson } from './go-format.ts'
import { TypedError } from './walk.ts'
import type { Typed } from './versions.ts'
import { parseUntrustedJson } from '../codec/json.ts'

export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration'
/** The maximum total size of an object's annotations in bytes. */
const MAX_ANNOTATIONS = 256 * 1024

/** The manager that may overwrite the fields of its own earlier client-side applies without a conflict. */
export const KUBECTL = 'kubectl'

function annotationOf(object: KubeObject): string {
  const annotations: unknown = object.metadata?.annotations
  const text = isObject(annotations) && Object.hasOwn(annotations, LAST_APPLIED) ? annotations[LAST_APPLIED] : ''
  return typeof text === 'string' ? text : ''
}

/** Fields that client-side apply set and that are still as it set them; undefined without a usable annotation. */
export function lastAppliedFields(live: Typed): FieldSet | undefined {
  const text = annotationOf(live.object)
  if (text === '') return undefined
  try {
    const last: unknown = parseUntrustedJson(text)
    if (!isObject(last) || last['apiVersion'] !== live.apiVersion) return undefined
    checkTyped(live.object, live.schema)
    checkTyped(last, live.schema)
    const { modified, added, removed } = compare(last, live.object, live.schema)
    return fieldsOf(last, live.schema).difference(modified).difference(added).difference(removed)
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof TypedError) return undefined
    throw error
  }
}

/** Updates the object's last-applied annotation, if it has one, to the applied configuration. */
export function withLastApplied(object: KubeObject, config: KubeObject): KubeObject {
  if (annotationOf(object) === '') return object
  const annotations = { ...object.metadata.annotations, [LAST_APPLIED]: lastAppliedText(config) }
  let size = 0
  for (const [key, value] of Object.entries(annotations)) size += Buffer.byteLength(key) + Buffer.byteLength(value)
  if (size > MAX_ANNOTATIONS) delete (annotations as Record<string, string>)[LAST_APPLIED]
  return { ...object, metadata: { ...object.metadata, annotations } }
}

function lastAppliedText(config: KubeObject): string {
  const { [LAST_APPLIED]: _dropped, ...annotations } = config.metadata?.annotations ?? {}
  const { annotations: had, ...metadata } = config.metadata ?? {}
  const left = had === undefined || had === null ? metadata : { ...metadata, annotations }
  return `${goJson({ ...config, metadata: left })}\n`
}
