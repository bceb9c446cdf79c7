/**
 * Encodes and decodes objects in protobuf, which costs kube-apiserver a tenth of the CPU of JSON. Managed fields and
 * fields that this release does not know are dropped, so this is only for callers that need neither.
 */
import { DecodeError } from '../machinery/codec/error.ts'
import { decodeEnvelope, decodeMessage } from '../machinery/codec/protobuf.ts'
import { encodeBody } from '../machinery/codec/protobuf-encode.ts'
import { WireReader } from '../machinery/codec/wire.ts'
import { parseApiVersion, type KubeObject } from '../machinery/object.ts'
import { typeTable } from '../machinery/types/index.ts'
import type { TypeInfo } from '../machinery/types/table.ts'
import type { WatchEvent } from './contract.ts'

const META = typeTable.type('io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta')
/** Wire tags in objects, their metadata and watch events: field number × 8 + 2. */
const [FIRST, SECOND, MANAGED_FIELDS] = [0x0a, 0x12, 0x8a]

/** Decodes an object with its envelope. @throws DecodeError */
export function decodeObject(bytes: Buffer): KubeObject {
  const { apiVersion, kind, raw } = decodeEnvelope(bytes)
  const { group, version } = parseApiVersion(apiVersion) ?? { group: '', version: '' }
  const type = typeTable.kind(group, version, kind)
  if (type === undefined) throw new DecodeError(`no protobuf schema for ${kind} in ${apiVersion}`)
  return { kind, apiVersion, ...decodeParts(raw, type) } as KubeObject
}

/**
 * Skips managed fields. Metadata is the first field of a message, and `managedFields` the last field of the metadata.
 */
function decodeParts(raw: Buffer, type: TypeInfo): object {
  const reader = new WireReader(raw)
  if (type.fields.find(({ number }) => number === 1)?.type !== META.name || reader.done || reader.tag() !== FIRST)
    return decodeMessage(raw, type)
  const outer = reader.enter()
  const start = reader.at
  let end = start
  while (!reader.done) {
    const tag = reader.tag()
    if (tag === MANAGED_FIELDS) break
    reader.skip(tag)
    end = reader.at
  }
  reader.leave(outer)
  const object = decodeMessage(raw.subarray(reader.at), type)
  object['metadata'] = decodeMessage(raw.subarray(start, end), META)
  return object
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
