/**
 * Encoding to protobuf by the type table, byte for byte as upstream's generated code does: fields by number, map keys
 * sorted, every field that is not a pointer written even when it is zero. The last field is written first.
 */
import { FIELDS_TEXT, isShared, takeText } from '../json-text-cache.ts'
import type { TypeInfo } from '../types/table.ts'
import { typeTable } from '../types/index.ts'
import { ReverseWriter } from './reverse-writer.ts'
import { jsonTypeOf } from './json.ts'
import type { JsonObject } from './normalize.ts'
import { type Plan, type Slot, elementPlan } from './plan.ts'
import { MAGIC } from './protobuf.ts'
import { parseMoment } from './times.ts'
import { WireType } from './wire.ts'
import { type WirePlan, wirePlanOf } from './wire-plan.ts'

/** Reused for each message, because encoding is never reentrant. */
const writer = new ReverseWriter()

/** A request body: envelope and message of a normalised object. */
export function encodeBody(object: JsonObject, type: TypeInfo): Buffer {
  startEnvelope()
  const message = writer.size
  writeStruct(writer, object, wirePlanOf(type))
  writer.message(2, message)
  return finishEnvelope(object)
}

/** Like {@link encodeBody} for an object that {@link encodeField} has already encoded as field 2. */
export function wrapInEnvelope(object: JsonObject, field: Buffer): Buffer {
  startEnvelope()
  writer.bytes(field)
  return finishEnvelope(object)
}

function startEnvelope(): void {
  writer.clear()
  writeText(writer, 4, '')
  writeText(writer, 3, '')
}

function finishEnvelope(object: JsonObject): Buffer {
  const meta = writer.size
  writeText(writer, 2, textOf(object['kind']))
  writeText(writer, 1, textOf(object['apiVersion']))
  writer.message(1, meta)
  writer.bytes(MAGIC)
  // A body is short-lived, so it may share a slab with other buffers.
  return Buffer.from(writer.view(0))
}

/** The message of a normalised object, without envelope. */
export function encodeMessage(object: JsonObject, type: TypeInfo): Buffer {
  writer.clear()
  writeStruct(writer, object, wirePlanOf(type))
  return writer.finish()
}

/** The same as a field of another message, with its tag and length. */
export function encodeField(number: number, object: JsonObject, type: TypeInfo): Buffer {
  writer.clear()
  writeStruct(writer, object, wirePlanOf(type))
  writer.message(number, 0)
  return writer.finish()
}

function writeStruct(out: ReverseWriter, object: JsonObject, wire: WirePlan): void {
  for (let number = wire.fields.length - 1; number > 0; number--) {
    const field = wire.fields[number]
    if (field === undefined) continue
    const before = out.size
    if (field.inline !== undefined) {
      writeStruct(out, object, field.inline)
      out.message(number, before)
    } else if (field.slot.name === 'fieldsV1' && FIELDS_TEXT in object) {
      writeText(out, 1, object[FIELDS_TEXT] as string)
      out.message(number, before)
    } else writeField(out, number, object[field.slot.name], field.slot)
  }
}

/** The messages of structs that several objects share, such as the spec of the pods of one template. */
const sharedMessages = new WeakMap<object, Buffer>()

function writeSharedStruct(out: ReverseWriter, object: JsonObject, wire: WirePlan): void {
  const known = sharedMessages.get(object)
  if (known !== undefined) return out.bytes(known)
  const before = out.size
  writeStruct(out, object, wire)
  sharedMessages.set(object, out.finish(before))
}

function writeField(out: ReverseWriter, number: number, value: unknown, slot: Slot): void {
  const { container, wrapped, kind, pointer } = slot.info
  if (container === 'none') {
    if ((value !== undefined && value !== null) || (!pointer && kind !== 'bytes')) writeValue(out, number, value, slot)
  } else if (container === 'map') {
    if (value === undefined || value === null) return
    const keys = Object.keys(value).sort()
    for (let i = keys.length - 1; i >= 0; i--) writeEntry(out, number, keys[i]!, (value as JsonObject)[keys[i]!], slot)
  } else if (Array.isArray(value)) {
    if (wrapped) writeItems(out, number, value, slot)
    else for (let i = value.length - 1; i >= 0; i--) writeValue(out, number, value[i], slot)
  }
}

function writeEntry(out: ReverseWriter, number: number, key: string, value: unknown, slot: Slot): void {
  const before = out.size
  if (slot.info.wrapped) writeItems(out, 2, Array.isArray(value) ? value : [], slot)
  else writeValue(out, 2, value, slot)
  writeText(out, 1, key)
  out.message(number, before)
}

function writeItems(out: ReverseWriter, number: number, items: readonly unknown[], slot: Slot): void {
  const before = out.size
  for (let i = items.length - 1; i >= 0; i--) writeValue(out, 1, items[i], slot)
  out.message(number, before)
}

/** Writes a value. An absent value is written as zero. */
function writeValue(out: ReverseWriter, number: number, value: unknown, slot: Slot): void {
  switch (slot.info.kind) {
    case 'string':
      writeText(out, number, textOf(value))
      return
    case 'bytes': {
      const before = out.size
      out.bytes(Buffer.from(textOf(value), 'base64'))
      out.message(number, before)
      return
    }
    case 'bool':
      writeInteger(out, number, value === true ? 1 : 0)
      return
    case 'int32':
    case 'int64':
      writeInteger(out, number, integerOf(value))
      return
    case 'double':
      out.double(typeof value === 'number' ? value : Number(integerOf(value)))
      out.tag(number, WireType.fixed64)
      return
    default: {
      const before = out.size
      writeObject(out, value, elementPlan(slot))
      out.message(number, before)
    }
  }
}

function writeObject(out: ReverseWriter, value: unknown, plan: Plan): void {
  switch (plan.special) {
    case undefined: {
      const object = (value ?? {}) as JsonObject
      if (isShared(object)) writeSharedStruct(out, object, wirePlanOf(plan.info))
      else writeStruct(out, object, wirePlanOf(plan.info))
      break
    }
    case 'Time':
    case 'MicroTime':
      if (typeof value === 'string') writeTime(out, value, plan.special === 'MicroTime')
      break
    case 'Quantity':
      writeText(out, 1, typeof value === 'string' ? value : '0')
      break
    case 'IntOrString':
      writeText(out, 3, textOf(value))
      writeInteger(out, 2, typeof value === 'number' ? value : 0)
      writeInteger(out, 1, typeof value === 'string' ? 1 : 0)
      break
    case 'JSONSchemaPropsOrBool':
    case 'JSONSchemaPropsOrArray':
    case 'JSONSchemaPropsOrStringArray':
      writeUnion(out, value, plan)
      break
    default:
      if (value !== undefined && value !== null) writeText(out, 1, takeText(value) ?? JSON.stringify(value))
  }
}

function writeTime(out: ReverseWriter, text: string, micro: boolean): void {
  // Most values are canonical, and JavaScript parses those faster.
  const time = text.length === CANONICAL ? Date.parse(text) / 1000 : Number.NaN
  const { seconds, nanos } = Number.isNaN(time) ? parseMoment(text) : { seconds: time, nanos: 0 }
  writeInteger(out, 2, micro ? nanos : 0)
  writeInteger(out, 1, seconds)
}

const CANONICAL = '2006-01-02T15:04:05Z'.length

const SCHEMA = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps'

function writeUnion(out: ReverseWriter, value: unknown, plan: Plan): void {
  const schema = (number: number, item: unknown): void => {
    const before = out.size
    writeStruct(out, item as JsonObject, wirePlanOf(typeTable.type(SCHEMA)))
    out.message(number, before)
  }
  if (plan.special === 'JSONSchemaPropsOrBool') {
    if (jsonTypeOf(value) === 'object') schema(2, value)
    writeInteger(out, 1, value === false ? 0 : 1)
  } else if (Array.isArray(value)) {
    for (const item of value.toReversed()) {
      if (typeof item === 'string') writeText(out, 2, item)
      else schema(2, item)
    }
  } else if (jsonTypeOf(value) === 'object') schema(1, value)
}

function writeInteger(out: ReverseWriter, number: number, value: number | bigint): void {
  out.varint(value)
  out.tag(number, WireType.varint)
}

function writeText(out: ReverseWriter, number: number, text: string): void {
  out.text(text)
  out.tag(number, WireType.bytes)
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

/** Integers that a number cannot hold are raw JSON. */
function integerOf(value: unknown): number | bigint {
  if (typeof value === 'number') return value
  return value === undefined || value === null ? 0 : BigInt(JSON.stringify(value))
}
