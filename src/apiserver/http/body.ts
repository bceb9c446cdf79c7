/** Decodes request bodies (objects, patches, DeleteOptions) and applies the requested field validation. */
import { decodeBody, type ExpectedKind } from '../../machinery/codec/body.ts'
import { DecodeError } from '../../machinery/codec/error.ts'
import { type Decoded, decodeJsonBytes, jsonTypeOf } from '../../machinery/codec/json.ts'
import { decodeYaml } from '../../machinery/codec/yaml/read.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { errors, StatusError } from '../../machinery/status.ts'
import { typeTable } from '../../machinery/types/index.ts'
import { UnreadablePatch } from '../contract.ts'
import type { Catalog, PatchType, Target } from '../contract.ts'
import { hasManyMembers, mayHaveManyMembers, markNormalized, parseLarge, toJobTarget } from '../large/offload.ts'
import { runOnWorker } from '../large/thread.ts'
import { type Sent, decodeObject, kindOf } from './object.ts'
import type { WriteOptions } from './parameters.ts'
import type { Reply } from './reply.ts'

/** Applies the field validation to the decoder's problems. @throws StatusError 400 when strict */
function judge(
  problems: readonly string[],
  write: WriteOptions,
  reply: Reply,
  of?: { version: string; kind: string },
): void {
  if (problems.length === 0 || write.fieldValidation === 'Ignore') return
  if (write.fieldValidation === 'Strict') {
    const what = of === undefined ? '' : `${of.kind} in version "${of.version}" cannot be handled as a ${of.kind}: `
    throw errors.badRequest(`${what}strict decoding error: ${problems.join(', ')}`)
  }
  for (const problem of problems) reply.warn(problem)
}

/** Body size in bytes from which a request yields to other tenants between its steps. */
const LARGE = 64 * 1024

async function bodyOf(reply: Reply, limit: number): Promise<Buffer> {
  const bytes = await reply.exchange.body(limit)
  reply.seat?.beginTurn?.()
  reply.received = bytes.length
  if (bytes.length >= LARGE) {
    reply.large = true
    await reply.holdBody(bytes.length)
    const pause = reply.seat?.yieldIfDue()
    if (pause !== undefined) await pause
  }
  return bytes
}

/**
 * The object in the body of a create or update.
 * @param now milliseconds since the epoch
 * @throws StatusError 400, 413, 415
 */
export async function objectBody(
  reply: Reply,
  target: Target,
  write: WriteOptions,
  limit: number,
  now: number,
): Promise<KubeObject> {
  const bytes = await bodyOf(reply, limit)
  const mediaType = reply.exchange.headers['content-type'] ?? ''
  const unknown = write.fieldValidation !== 'Ignore'
  const sent = mayHaveManyMembers(bytes, mediaType)
    ? await manyMembers(reply, bytes, mediaType, target, unknown, now)
    : decodeObject(bytes, mediaType, target, unknown)
  if (sent.emptied !== undefined) reply.emptied = sent.emptied
  judge(sent.problems, write, reply, kindOf(target))
  return sent.object
}

/** Decodes on the helper thread. */
async function manyMembers(
  reply: Reply,
  bytes: Buffer,
  mediaType: string,
  target: Target,
  unknown: boolean,
  now: number,
): Promise<Sent> {
  const input = { place: toJobTarget(target), bytes: new Uint8Array(bytes), mediaType, unknown, now }
  const { text, problems, emptied } = await runOnWorker(reply.seat, 'decode', input)
  reply.large = reply.many = hasManyMembers(text)
  const object = await parseLarge<KubeObject>(text, reply.seat)
  markNormalized(target, object)
  return { object, problems, emptied }
}

const PATCHES: ReadonlyMap<string, PatchType> = new Map([
  ['application/json-patch+json', 'json'],
  ['application/merge-patch+json', 'merge'],
  ['application/strategic-merge-patch+json', 'strategic'],
  ['application/apply-patch+yaml', 'apply'],
])

/** The type of a patch by its Content-Type. Custom resources have no strategic merge. @throws StatusError 415 */
export function patchType(contentType: string | undefined, target: Target): PatchType {
  const media = (contentType ?? '').split(';', 1)[0]!.trim().toLowerCase()
  const type = PATCHES.get(media)
  const custom = target.resource.custom !== undefined && target.subresource !== 'scale'
  if (type === undefined || (type === 'strategic' && custom)) {
    const supported = [...PATCHES.keys()].filter((name) => !custom || PATCHES.get(name) !== 'strategic')
    throw custom ? errors.unsupportedMediaType(supported) : errors.unroutable(415, 'Unsupported Media Type')
  }
  return type
}

const MAX_OPERATIONS = 10_000

/**
 * Decodes a patch body. Returns {@link UnreadablePatch} if the body is malformed.
 * @throws StatusError 400, 413
 */
export async function patchBody(reply: Reply, type: PatchType, write: WriteOptions, limit: number): Promise<unknown> {
  const bytes = await bodyOf(reply, limit)
  try {
    return await patchOf(bytes, reply, type, write)
  } catch (error) {
    // An apply can create the object. Other patch types report a decoding error only once the object is found.
    if (type !== 'apply' && error instanceof StatusError) return new UnreadablePatch(error)
    throw error
  }
}

async function patchOf(bytes: Buffer, reply: Reply, type: PatchType, write: WriteOptions): Promise<unknown> {
  const { value, problems } = mayHaveManyMembers(bytes, type === 'apply' ? 'application/yaml' : 'application/json')
    ? await patchOfMany(reply, bytes, type)
    : decodePatch(bytes, type)
  if (type === 'json') {
    if (!Array.isArray(value))
      throw errors.badRequest(
        'error decoding patch: json: cannot unmarshal object into Go value of type []handlers.jsonPatchOp',
      )
    if (value.length > MAX_OPERATIONS)
      throw errors.requestEntityTooLarge(
        `The allowed maximum operations in a JSON patch is ${MAX_OPERATIONS}, got ${value.length}`,
      )
  } else if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    const what = `json: cannot unmarshal ${jsonTypeOf(value)} into Go value of type map[string]interface {}`
    throw errors.badRequest(
      type === 'strategic'
        ? what
        : `error decoding patch: ${type === 'apply' ? 'error unmarshaling JSON: while decoding JSON: ' : ''}${what}`,
    )
  }
  const found = type === 'apply' ? problems.map((text) => `error converting YAML to JSON: ${text}`) : problems
  if (write.fieldValidation === 'Strict' && found.length > 0) {
    const what = type === 'apply' ? '' : 'strict decoding error: '
    throw errors.badRequest(`error strict decoding patch: ${what}${found.join(', ')}`)
  }
  judge(found, write, reply)
  return value
}

async function patchOfMany(reply: Reply, bytes: Buffer, type: PatchType): Promise<Decoded> {
  const input = { bytes: new Uint8Array(bytes), type }
  const { text, problems } = await runOnWorker(reply.seat, 'decodePatch', input)
  reply.large = reply.many = hasManyMembers(text)
  return { value: await parseLarge<unknown>(text, reply.seat), problems }
}

/** @throws StatusError 400 */
export function decodePatch(bytes: Buffer, type: PatchType): Decoded {
  try {
    return type === 'apply' ? decodeYaml(bytes) : decodeJsonBytes(bytes)
  } catch (error) {
    if (error instanceof DecodeError) throw errors.badRequest(`error decoding patch: ${error.message}`)
    throw error
  }
}

/** DeleteOptions have a few short fields, and are decoded on the event loop. */
export const MAX_OPTIONS_BYTES = 64 * 1024

/**
 * Decodes the DeleteOptions in a body, or returns undefined for an empty body. Clients send the options in the group
 * version of the object, even for a custom resource.
 *
 * @throws StatusError 400, 413, 415
 */
export async function optionsBody(
  reply: Reply,
  catalog: Pick<Catalog, 'hasGroupVersion'>,
  limit: number,
): Promise<Record<string, unknown> | undefined> {
  const bytes = await reply.exchange.body(Math.min(limit, MAX_OPTIONS_BYTES))
  reply.received = bytes.length
  if (bytes.length === 0) return undefined
  const type = typeTable.kind('', 'v1', 'DeleteOptions')
  const expected: ExpectedKind = {
    apiVersion: 'meta.k8s.io/v1',
    kind: 'DeleteOptions',
    options: true,
    also: (group, version) => catalog.hasGroupVersion(group, version),
  }
  return decodeBody(bytes, reply.exchange.headers['content-type'] ?? '', type, expected).object
}
