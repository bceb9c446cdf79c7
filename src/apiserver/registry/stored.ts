/**
 * The form of stored bytes: canonical JSON that starts with `{"kind":K,"apiVersion":V,"metadata":{`, so that a list can
 * strip the type without parsing, and whose metadata.resourceVersion is the revision that wrote it.
 */
import type { Seat, StoredObject } from '../contract.ts'
import { ownBytes } from '../../store/bytes.ts'
import type { Encoded, Entry, Write } from '../../store/contract.ts'
import type { KubeObject, ObjectMeta } from '../../machinery/object.ts'
import type { SideWrite } from '../admission/contract.ts'
import { managersText } from '../../machinery/apply/index.ts'
import { takeText } from '../../machinery/json-text-cache.ts'
import { stringifyLarge as stepwise } from '../large/offload.ts'
import { prefixOf } from './key.ts'

/** The same object with the members in stored order. Shallow. */
export function orderFields(object: KubeObject, kind: string, apiVersion: string): KubeObject {
  const out: KubeObject = { kind, apiVersion, metadata: object.metadata }
  for (const key of Object.keys(object)) {
    if (key === 'kind' || key === 'apiVersion' || key === 'metadata') continue
    if (key === '__proto__') {
      Object.defineProperty(out, key, { value: object[key], enumerable: true, configurable: true, writable: true })
    } else {
      out[key] = object[key]
    }
  }
  return out
}

type Texts = Map<string, { readonly of: unknown; readonly text: string }>

/** The JSON of members of objects that are about to be written, each with the value that it encodes. */
const textCache = new WeakMap<KubeObject, Texts>()

/**
 * Serializes an object with many members. The parts are cached for the write, so their values must no longer change.
 */
export async function prepareJson(object: KubeObject, seat: Seat | undefined): Promise<string> {
  let texts = textCache.get(object)
  if (texts === undefined) textCache.set(object, (texts = new Map() as Texts))
  const render = async (name: string, of: unknown): Promise<void> => {
    if (typeof of !== 'object' || texts.get(name)?.of === of) return
    const known = name === 'metadata.managedFields' ? managersText(of as unknown[]) : undefined
    texts.set(name, { of, text: known ?? (await stepwise(of, seat)) })
  }
  for (const key of Object.keys(object)) if (key !== 'metadata') await render(key, object[key])
  const metadata = object.metadata as Record<string, unknown>
  for (const key of Object.keys(metadata)) await render(`metadata.${key}`, metadata[key])
  return textOf(object)
}

/** Like `JSON.stringify` for an object in stored order whose managed fields are already serialized. */
function textOf(object: KubeObject): string {
  const texts = textCache.get(object)
  if (texts !== undefined) return joined(object, texts)
  const { managedFields } = object.metadata
  const managers = managedFields === undefined ? undefined : managersText(managedFields)
  if (managers === undefined) return JSON.stringify(object)
  const { managedFields: _apart, ...metadata } = object.metadata
  const meta = JSON.stringify(metadata)
  let text = `{"kind":${JSON.stringify(object.kind)},"apiVersion":${JSON.stringify(object.apiVersion)},"metadata":${meta.slice(0, -1)}${meta.length > 2 ? ',' : ''}"managedFields":${managers}}`
  for (const key of Object.keys(object)) {
    if (key === 'kind' || key === 'apiVersion' || key === 'metadata') continue
    const value = takeText(object[key]) ?? JSON.stringify(object[key])
    if (value !== undefined) text += `,${JSON.stringify(key)}:${value}`
  }
  return `${text}}`
}

/** Like {@link stringifyLarge}, reusing the cached JSON of parts. */
function joined(object: KubeObject, texts: Texts): string {
  const members = (of: Readonly<Record<string, unknown>>, before: string): string => {
    let out = ''
    for (const key of Object.keys(of)) {
      const known = texts.get(before + key)
      const value =
        key === 'metadata' && before === ''
          ? members(object.metadata as Record<string, unknown>, 'metadata.')
          : known !== undefined && known.of === of[key]
            ? known.text
            : JSON.stringify(of[key])
      if (value !== undefined) out += `${out === '' ? '' : ','}${JSON.stringify(key)}:${value}`
    }
    return `{${out}}`
  }
  return members(object, '')
}

/**
 * An encoder for a write. `object` must be in stored order and not shared: the encoder sets its revision, and from then
 * on it is shared.
 */
export function createEncoder(object: KubeObject): (revision: number) => Encoded {
  return (revision) => {
    object.metadata.resourceVersion = String(revision)
    const bytes = ownBytes(textOf(object))
    textCache.delete(object)
    return { bytes, object }
  }
}

/** An encoder for the same object at a later revision; `object` is left alone. For deletions. */
export function createReencoder(object: KubeObject): (revision: number) => Encoded {
  return (revision) => {
    const again = { ...object, metadata: { ...object.metadata, resourceVersion: String(revision) } }
    const texts = textCache.get(object)
    textCache.delete(object)
    return { bytes: ownBytes(texts === undefined ? textOf(again) : joined(again, texts)), object: again }
  }
}

/** Builds the side writes that accompany a write. */
export function sideWrites(writes: readonly SideWrite[]): Write[] {
  return writes.map(({ group, resource, object }) => {
    const { namespace = '', name, resourceVersion } = object.metadata
    const key = `${prefixOf(group, resource)}${namespace}/${name}`
    const own = { ...object, metadata: { ...object.metadata } }
    return { type: 'put', key, expect: Number(resourceVersion), encode: createEncoder(own) }
  })
}

/** A result that is not in the store: a dry run, a Scale, a view in another version. */
export function buildUnstoredResult(object: KubeObject, key: string, revision: number, created: number): StoredObject {
  const bytes = ownBytes(textCache.has(object) ? textOf(object) : JSON.stringify(object))
  textCache.delete(object)
  const entry: Entry = { key, bytes, revision, created, object }
  return { entry, object }
}

/** Orders the metadata fields as Kubernetes' own JSON does. Metadata has no unknown fields at this point. */
export function orderedMeta(meta: ObjectMeta): ObjectMeta {
  const out: ObjectMeta = {}
  if (meta.name !== undefined) out.name = meta.name
  if (meta.generateName !== undefined && meta.generateName !== '') out.generateName = meta.generateName
  if (meta.namespace !== undefined && meta.namespace !== '') out.namespace = meta.namespace
  if (meta.uid !== undefined) out.uid = meta.uid
  if (meta.resourceVersion !== undefined) out.resourceVersion = meta.resourceVersion
  if (meta.generation !== undefined) out.generation = meta.generation
  if (meta.creationTimestamp !== undefined) out.creationTimestamp = meta.creationTimestamp
  if (meta.deletionTimestamp !== undefined) out.deletionTimestamp = meta.deletionTimestamp
  if (meta.deletionGracePeriodSeconds !== undefined) out.deletionGracePeriodSeconds = meta.deletionGracePeriodSeconds
  if (meta.labels !== undefined && !isEmpty(meta.labels)) out.labels = meta.labels
  if (meta.annotations !== undefined && !isEmpty(meta.annotations)) out.annotations = meta.annotations
  if (meta.ownerReferences !== undefined && meta.ownerReferences.length > 0) out.ownerReferences = meta.ownerReferences
  if (meta.finalizers !== undefined && meta.finalizers.length > 0) out.finalizers = meta.finalizers
  if (meta.managedFields !== undefined && meta.managedFields.length > 0) out.managedFields = meta.managedFields
  return out
}

function isEmpty(map: object | null): boolean {
  if (map !== null) for (const _ of Object.keys(map)) return false
  return true
}
