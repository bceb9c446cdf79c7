/** Request bodies: from bytes to an object of the expected kind, with upstream's errors. */
import { invalid } from '../field.ts'
import type { KubeObject } from '../object.ts'
import { parseApiVersion } from '../object.ts'
import { type StatusError, errors } from '../status.ts'
import { typeTable } from '../types/index.ts'
import type { TypeInfo } from '../types/table.ts'
import { DecodeError, unknownField } from './error.ts'
import { type Decoded, decodeJson, decodeJsonBytes, jsonTypeOf, strictProblems } from './json.ts'
import { BODY_MEDIA_TYPES, type BodyFormat, CUSTOM_BODY_MEDIA_TYPES, formatOf } from './media.ts'
import { type Emptied, type JsonObject, normalize } from './normalize.ts'
import { decodeEnvelope, decodeMessage, specOf, withoutSpec } from './protobuf.ts'
import { specIn, withKnownSpec } from './spec-cache.ts'
import { decodeYaml } from './yaml/read.ts'

/** The kind that a request body must contain. */
export interface ExpectedKind {
  readonly apiVersion: string
  readonly kind: string
  /** Whether another version's group holds the same type too: option types exist in every group. @default no */
  also?(group: string, version: string): boolean
  /** Options, for which a verb knows no other kind; errors do not name what was decoded. @default no */
  readonly options?: true
}

/** A decoded body. */
export interface DecodedBody {
  /** With `apiVersion` and `kind`. Not shared. */
  readonly object: KubeObject
  /**
   * Strict decoding errors in upstream's order: duplicate keys, and unknown fields of a built-in kind. Unknown fields
   * are not in `object`.
   */
  readonly problems: readonly string[]
  /** For a custom resource: paths of unknown fields in `metadata`, which upstream reports last. */
  readonly unknownMetadata: readonly string[]
  /** See {@link Normalized}. */
  readonly emptied?: readonly Emptied[]
}

const NONE: readonly string[] = []
const SCHEME = 'pkg/runtime/scheme.go:111'
/** Maximum size in bytes of a body whose spec is looked up in the cache. */
const MOST_KNOWN = 16 * 1024

/**
 * Decodes the body of a create or update.
 *
 * @param mediaType the Content-Type header's value; empty means JSON.
 * @param type the kind's type; without one (a custom resource) only `metadata` is normalised.
 * @throws StatusError 415 for a media type that is not supported, 400 for everything else.
 */
export function decodeBody(
  bytes: Buffer,
  mediaType: string,
  type: TypeInfo | undefined,
  expected: ExpectedKind,
): DecodedBody {
  const format = formatOf(mediaType)
  if (format === undefined || (format === 'protobuf' && type === undefined)) {
    throw errors.unsupportedMediaType(format === 'protobuf' ? CUSTOM_BODY_MEDIA_TYPES : BODY_MEDIA_TYPES)
  }
  return new BodyDecoder(bytes, format, type, expected).decode()
}

class BodyDecoder {
  private readonly bytes: Buffer
  private readonly format: BodyFormat
  private readonly type: TypeInfo | undefined
  private readonly expected: ExpectedKind
  /** The kind that the body declares, once known; errors name it. */
  private actual: ExpectedKind | undefined

  constructor(bytes: Buffer, format: BodyFormat, type: TypeInfo | undefined, expected: ExpectedKind) {
    this.bytes = bytes
    this.format = format
    this.type = type
    this.expected = expected
  }

  decode(): DecodedBody {
    try {
      if (this.format === 'protobuf') return this.fromProtobuf(this.type!)
      return this.format === 'json' && this.type !== undefined ? this.fromJson(this.type) : this.fromText()
    } catch (error) {
      if (error instanceof DecodeError) throw this.decodeError(error.message)
      throw error
    }
  }

  private fromText(): DecodedBody {
    const { value, problems } = this.read()
    const declared = this.typeMeta(value)
    if (this.type === undefined) return this.custom(value, declared, problems)
    return this.builtin(value, declared, problems, this.type)
  }

  private builtin(value: unknown, declared: ExpectedKind, problems: readonly string[], type: TypeInfo): DecodedBody {
    this.accept(declared)
    const input = (value ?? {}) as JsonObject
    // Set first, so that they are in the order of the type.
    input['apiVersion'] = this.expected.apiVersion
    input['kind'] = this.expected.kind
    const { object, unknown, emptied } = normalize(input, type)
    const decoded = { object: withMetadata(object), problems: this.problems(problems, unknown), unknownMetadata: NONE }
    return emptied === undefined ? decoded : { ...decoded, emptied }
  }

  /** Like {@link fromText}, but takes the spec from the cache if possible. */
  private fromJson(type: TypeInfo): DecodedBody {
    const text = this.bytes.length > MOST_KNOWN ? '' : this.bytes.toString('utf8')
    const spec = specIn(text)
    return withKnownSpec(
      type,
      spec && text.slice(spec.from, spec.to),
      () => this.rest(`${text.slice(0, spec!.from)}{}${text.slice(spec!.to)}`, type),
      () => this.fromText(),
      ({ problems, emptied = [] }) => problems.length === 0 && emptied.every(({ path }) => path[0] !== 'spec'),
    )
  }

  /** Decodes an object without its spec. Returns undefined on any error, which a full decode reports better. */
  private rest(text: string, type: TypeInfo): DecodedBody | undefined {
    try {
      const { value, problems } = decodeJson(text)
      if (problems.length > 0) return undefined
      const decoded = this.builtin(value, this.typeMeta(value), problems, type)
      return decoded.problems.length === 0 ? decoded : undefined
    } catch {
      return undefined
    }
  }

  private problems(duplicates: readonly string[], unknown: readonly string[]): readonly string[] {
    if (unknown.length === 0) return duplicates
    const several = duplicates.length + unknown.length > 1
    if (several && this.format === 'json') return strictProblems(this.bytes.toString('utf8'), unknown)
    return [...duplicates, ...unknown.map(unknownField)]
  }

  private fromProtobuf(type: TypeInfo): DecodedBody {
    const envelope = decodeEnvelope(this.bytes)
    this.accept(envelope)
    const { apiVersion, kind } = this.expected
    const decoded = (raw: Buffer): DecodedBody => {
      const object = { kind, apiVersion, ...decodeMessage(raw, type) }
      return { object: withMetadata(object), problems: NONE, unknownMetadata: NONE }
    }
    const { raw } = envelope
    const spec = raw.length > MOST_KNOWN ? undefined : specOf(raw, type)
    return withKnownSpec(
      type,
      // No JSON document starts like this.
      spec && `.${raw.toString('latin1', spec.from, spec.to)}`,
      () => decoded(withoutSpec(raw, spec!)),
      () => decoded(raw),
      () => true,
    )
  }

  private read(): Decoded {
    if (this.format === 'yaml') return decodeYaml(this.bytes)
    try {
      return decodeJsonBytes(this.bytes)
    } catch (error) {
      // Upstream looks for the kind first and fails there.
      if (error instanceof DecodeError) throw new DecodeError(`${NO_KIND}${error.message}`)
      throw error
    }
  }

  /** apiVersion and kind as the body declares them; empty where it does not. */
  private typeMeta(value: unknown): { apiVersion: string; kind: string } {
    if (value === null) return { apiVersion: '', kind: '' }
    if (typeof value !== 'object' || Array.isArray(value) || JSON.isRawJSON(value)) {
      throw new DecodeError(`${NO_KIND}json: cannot unmarshal ${jsonTypeOf(value)} into Go value of type ${TYPE_META}`)
    }
    const { apiVersion, kind } = value as JsonObject
    return { apiVersion: metaText(apiVersion, 'apiVersion'), kind: metaText(kind, 'kind') }
  }

  /** @throws StatusError when the kind is not the expected one */
  private accept(declared: { apiVersion: string; kind: string }): void {
    const kind = declared.kind === '' ? this.expected.kind : declared.kind
    const apiVersion = declared.apiVersion === '' ? this.expected.apiVersion : declared.apiVersion
    const gv = parseApiVersion(apiVersion)
    if (gv === undefined) throw new DecodeError(`unexpected GroupVersion string: ${apiVersion}`)
    this.actual = { apiVersion, kind }
    if (kind === this.expected.kind) {
      if (apiVersion === this.expected.apiVersion || this.expected.also?.(gv.group, gv.version) === true) return
    }
    const known = this.expected.options === undefined ? typeTable.kind(gv.group, gv.version, kind) : undefined
    if (known === undefined) {
      throw new DecodeError(`no kind "${kind}" is registered for version "${apiVersion}" in scheme "${SCHEME}"`)
    }
    // The options of every group version are one and the same type.
    if (known === this.type) return
    const group = parseApiVersion(this.expected.apiVersion)!.group
    if (kind === this.expected.kind && gv.group === group) throw this.wrongVersion(apiVersion)
    const internal = `${packageOf(group)}.${this.expected.kind}`
    throw new DecodeError(`converting (${gv.version}.${kind}) to (${internal}): unknown conversion`)
  }

  private wrongVersion(apiVersion: string): StatusError {
    return errors.badRequest(
      `the API version in the data (${apiVersion}) does not match the expected API version (${this.expected.apiVersion})`,
    )
  }

  /** For a custom resource, upstream knows only the type of `metadata` and requires the kind to be declared. */
  private custom(value: unknown, declared: ExpectedKind, problems: readonly string[]): DecodedBody {
    if (declared.kind === '') throw new DecodeError(`Object 'Kind' is missing in '${this.bytes.toString('utf8')}'`)
    this.actual = declared
    const object = value as JsonObject
    const metadata = normalize(object['metadata'] ?? null, typeTable.type(OBJECT_META))
    object['metadata'] = metadata.object
    if (declared.apiVersion !== this.expected.apiVersion) throw this.wrongVersion(declared.apiVersion)
    if (declared.kind !== this.expected.kind) {
      const group = parseApiVersion(declared.apiVersion)!.group
      const why = invalid('kind', declared.kind, `must be ${this.expected.kind}`)
      throw errors.invalid({ group, kind: declared.kind }, textOf(metadata.object['name']), [why])
    }
    const unknownMetadata = metadata.unknown.map((path) => `metadata.${path}`)
    const decoded = { object: object as KubeObject, problems, unknownMetadata }
    if (metadata.emptied === undefined) return decoded
    return { ...decoded, emptied: metadata.emptied.map((e) => ({ ...e, path: ['metadata', ...e.path] })) }
  }

  private decodeError(why: string): StatusError {
    if (this.expected.options !== undefined) return errors.badRequest(why)
    if (this.actual !== undefined) {
      const version = this.actual.apiVersion.split('/').at(-1)!
      return errors.badRequest(
        `${this.actual.kind} in version "${version}" cannot be handled as a ${this.expected.kind}: ${why}`,
      )
    }
    const summary = summarize(this.bytes)
    return errors.badRequest(
      `the object provided is unrecognized (must be of type ${this.expected.kind}): ${why} (${summary})`,
    )
  }
}

const NO_KIND = "couldn't get version/kind; json parse error: "
const OBJECT_META = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta'
const TYPE_META =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }'

function metaText(value: unknown, name: string): string {
  if (value === undefined || value === null) return ''
  if (typeof value === 'string') return value
  throw new DecodeError(
    `${NO_KIND}json: cannot unmarshal ${jsonTypeOf(value)} into Go struct field .${name} of type string`,
  )
}

/** Options have no metadata of their own; every object here has it. */
function withMetadata(object: JsonObject): KubeObject {
  object['metadata'] ??= {}
  return object as KubeObject
}

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

/** The name of upstream's internal package of a group. */
function packageOf(group: string): string {
  return group === '' ? 'core' : group.split('.')[0]!
}

const SUMMARY_LENGTH = 30

function summarize(bytes: Buffer): string {
  if (bytes.length === 0) return '<empty>'
  const tail = bytes.length > SUMMARY_LENGTH ? ' ...' : ''
  return bytes.toString(bytes[0] === 0x7b ? 'utf8' : 'hex', 0, SUMMARY_LENGTH) + tail
}
