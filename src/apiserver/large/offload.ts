/**
 * Handles objects with very many members. Work that visits every member would block the event loop, so it runs on a
 * worker thread. The remaining work on the event loop, parsing and serializing JSON, runs in steps.
 */
import { formatOf } from '../../machinery/codec/media.ts'
import { parseInSteps, stringifyInSteps } from '../../machinery/codec/json-steps.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type { Entry } from '../../store/contract.ts'
import { keepDecoded } from '../../store/decoded.ts'
import type { Seat, Target } from '../contract.ts'
import { runStepsForTenant } from '../registry/steps.ts'
import type { JobTarget } from './contract.ts'

/** A document below this size in bytes cannot have many members: an empty member takes two bytes and a comma. */
const FROM_BYTES = 16 * 1024
/** The member count from which a document counts as large. Each step of a write takes 1 to 2 µs per member. */
const FROM_MEMBERS = 4000
const TEXT_SIGNS: readonly string[] = [',', '{', '[']
const SIGNS: readonly number[] = [0x2c, 0x7b, 0x5b]

/** Whether the JSON may have that many members. It counts separators, which strings can contain too. */
export function hasManyMembers(json: Buffer | string): boolean {
  if (json.length < FROM_BYTES) return false
  let count = 0
  // Long strings between separators are skipped at memory speed.
  for (const sign of typeof json === 'string' ? TEXT_SIGNS : SIGNS)
    for (let at = find(json, sign, 0); at >= 0; at = find(json, sign, at + 1)) if (++count >= FROM_MEMBERS) return true
  return false
}

const find = (json: Buffer | string, sign: string | number, from: number): number =>
  typeof json === 'string' ? json.indexOf(sign as string, from) : json.indexOf(sign, from)

/**
 * Whether to decode a body on the worker thread. YAML anchors can multiply members, and protobuf gives no hint.
 * @param mediaType the Content-Type header's value
 */
export function mayHaveManyMembers(bytes: Buffer, mediaType: string): boolean {
  const format = formatOf(mediaType)
  if (format === 'json' || format === undefined) return hasManyMembers(bytes)
  if (bytes.length >= FROM_BYTES) return true
  return format === 'yaml' && bytes.includes('&') && bytes.includes('*')
}

const known = new WeakMap<Entry, boolean>()

/** {@link hasManyMembers} of a stored object. */
export function entryHasManyMembers(entry: Entry): boolean {
  if (entry.bytes.length < FROM_BYTES) return false
  let many = known.get(entry)
  if (many === undefined) known.set(entry, (many = hasManyMembers(entry.bytes)))
  return many
}

/** Parses a string that `JSON.stringify` produced. */
export async function parseLarge<T>(text: string, seat: Seat | undefined): Promise<T> {
  return (await runStepsForTenant(seat, parseInSteps(text))) as T
}

/** Immutable objects, mapped to the entry that holds their JSON. */
const stored = new WeakMap<object, Entry>()

/** Serializes a value like `JSON.stringify`. */
export async function stringifyLarge(value: unknown, seat: Seat | undefined): Promise<string> {
  const entry = typeof value === 'object' && value !== null ? stored.get(value) : undefined
  return entry === undefined ? runStepsForTenant(seat, stringifyInSteps(value)) : entry.bytes.toString('utf8')
}

/** Returns a deep copy that shares no mutable value. */
export async function copyLarge<T>(value: T, seat: Seat | undefined): Promise<T> {
  return parseLarge<T>(await stringifyLarge(value, seat), seat)
}

/** Makes sure that an entry's object is decoded. */
export async function loadLarge(entry: Entry, seat: Seat | undefined): Promise<void> {
  let object = entry.object as KubeObject | undefined
  if (object === undefined) {
    const parsed = await parseLarge<KubeObject>(entry.bytes.toString('utf8'), seat)
    object = entry.object as KubeObject | undefined
    if (object === undefined) {
      entry.object = object = parsed
      keepDecoded(entry)
    }
  }
  stored.set(object, entry)
}

const shaped = new WeakSet<object>()

/**
 * Records that the thread has pruned and defaulted an object. It does not do so for a subresource with its own kind.
 */
export function markNormalized({ resource, subresource }: Target, object: object): void {
  if (resource.custom !== undefined || subresource === undefined) shaped.add(object)
}

/** Whether an object is already pruned and defaulted. Returns true only once, because the caller may then change it. */
export function isNormalized(object: object): boolean {
  return shaped.delete(object)
}

/** Converts a target to the form that the worker thread can resolve. */
export function toJobTarget({ resource, namespace, name, subresource }: Target): JobTarget {
  const { group, version, resource: plural } = resource.info
  return {
    group,
    version,
    resource: plural,
    namespace,
    name,
    ...(subresource !== undefined && { subresource }),
    ...(resource.custom !== undefined && { edition: resource.custom.edition }),
  }
}
