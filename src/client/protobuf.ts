/**
 * Encodes and decodes objects in protobuf, which costs kube-apiserver a tenth of the CPU of JSON. Managed fields and
 * fields that this release does not know are dropped, so this is only for callers that need neither.
 */
import { BoundedCache } from '../machinery/bounded-cache.ts'
import { DecodeError } from '../machinery/codec/error.ts'
import { decodeEnvelope, decodeMessage } from '../machinery/codec/protobuf.ts'
import type { JsonObject } from '../machinery/codec/normalize.ts'
import { encodeBody } from '../machinery/codec/protobuf-encode.ts'
import { WireReader } from '../machinery/codec/wire.ts'
import { parseApiVersion, type KubeObject } from '../machinery/object.ts'
import { typeTable } from '../machinery/types/index.ts'
import type { TypeInfo } from '../machinery/types/table.ts'
import type { WatchEvent } from './contract.ts'

const META = typeTable.type('io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta')
/** Wire tags in watch events and in metadata: field number × 8 + 2. */
const [FIRST, SECOND, LABELS, MANAGED_FIELDS] = [0x0a, 0x12, 0x5a, 0x8a]

/** The total encoded size of the parts in `recentParts`. */
const MAX_RECENT_PART_BYTES = 512 * 1024
/**
 * Decoded parts of objects by type and encoding. A pod arrives seven times in its life, in responses and watch events,
 * and each version changes few of its parts.
 */
const recentParts = new BoundedCache<string, JsonObject>(MAX_RECENT_PART_BYTES)

/** Decodes an object with its envelope. @throws DecodeError */
export function decodeObject(bytes: Buffer): KubeObject {
  const { apiVersion, kind, raw } = decodeEnvelope(bytes)
  const { group, version } = parseApiVersion(apiVersion) ?? { group: '', version: '' }
  const type = typeTable.kind(group, version, kind)
  if (type === undefined) throw new DecodeError(`no protobuf schema for ${kind} in ${apiVersion}`)
  return { kind, apiVersion, ...decodeParts(raw, type) } as KubeObject
}

function decodeParts(raw: Buffer, type: TypeInfo): JsonObject {
  const reader = new WireReader(raw)
  const parts: JsonObject = {}
  const others: Buffer[] = []
  while (!reader.done) {
    const start = reader.at
    const tag = reader.tag()
    const field = type.fields.find(({ number }) => number === tag >>> 3)
    if (field?.type === META.name) parts['metadata'] = decodeMetadata(reader.data())
    else if (field?.type !== undefined && (field.name === 'spec' || field.name === 'status'))
      parts[field.name] = decodeOnce(reader.data(), typeTable.type(field.type))
    else {
      reader.skip(tag)
      others.push(raw.subarray(start, reader.at))
    }
  }
  return Object.assign(decodeMessage(Buffer.concat(others), type), parts)
}

/** Fields are encoded in order: the identity and the version, then labels, annotations and owners, then managed fields. */
function decodeMetadata(raw: Buffer): JsonObject {
  const reader = new WireReader(raw)
  const versionEnd = skipUntil(reader, LABELS)
  const shared = decodeOnce(raw.subarray(versionEnd, skipUntil(reader, MANAGED_FIELDS)), META)
  return Object.assign(decodeMessage(raw.subarray(0, versionEnd), META), shared)
}

/** Moves to the first field that has this tag or a higher one, and returns its offset. */
function skipUntil(reader: WireReader, wanted: number): number {
  while (!reader.done) {
    const start = reader.at
    const tag = reader.tag()
    if (tag >= wanted) return (reader.at = start)
    reader.skip(tag)
  }
  return reader.at
}

function decodeOnce(raw: Buffer, type: TypeInfo): JsonObject {
  const key = `${type.name} ${raw.toString('latin1')}`
  return recentParts.get(key) ?? recentParts.set(key, decodeMessage(raw, type), key.length)
}

/** @returns undefined for kinds that have no protobuf schema */
export function encodeObject(object: KubeObject): Buffer | undefined {
  const gv = parseApiVersion(object.apiVersion ?? '')
  const type = gv && typeTable.kind(gv.group, gv.version, object.kind ?? '')
  return type && encodeBody(object, type)
}

/** Decodes one frame of a watch. @throws DecodeError */
export function decodeEvent(frame: Buffer): WatchEvent {
  const reader = new WireReader(frame)
  let type = ''
  let object: KubeObject | undefined
  while (!reader.done) {
    const tag = reader.tag()
    if (tag === FIRST) type = reader.text()
    else if (tag === SECOND) {
      const outer = reader.enter()
      if (reader.tag() === FIRST) object = decodeObject(reader.data())
      reader.leave(outer)
    } else reader.skip(tag)
  }
  if (object === undefined) throw new DecodeError(`a ${type} watch event has no object`)
  return { type, object } as unknown as WatchEvent
}
