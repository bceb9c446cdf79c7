import { isObject } from '../json-value.ts'

/**
 * Converts OpenAPI v2 documents to v3, to the extent of Kubernetes' own conversion (k8s.io/kube-openapi, openapiconv):
 * definitions become schemas, and bodies and responses become content by media type. Unlike upstream, it keeps what v3
 * can express: references under `allOf` and similar keywords and references to shared parameters still resolve, and
 * operations without media types inherit those of the document.
 */
type Json = Readonly<Record<string, unknown>>

/** A section of a v3 document whose members are generated one by one. All but `paths` are in `components`. */
export type Section = 'paths' | 'schemas' | 'responses' | 'parameters' | 'securitySchemes'

export interface MemberV3 {
  readonly section: Section
  readonly name: string
  readonly value: Json
}

const METHODS = ['get', 'put', 'post', 'delete', 'options', 'head', 'patch']

/** The fields of a v3 document that precede its paths. */
export function headV3(document: Json): Json {
  const docs = externalDocs(document['externalDocs'])
  const { info } = document
  return { openapi: '3.0.0', ...(isObject(info) && { info }), ...(docs !== undefined && { externalDocs: docs }) }
}

/**
 * Yields all members of the v3 document, section by section. Malformed members are omitted.
 * @param most maximum total characters of the schemas that are repeated for each media type
 * @throws RangeError when that limit is exceeded, or when the nesting is too deep
 */
export function* membersV3(document: Json, most: number): Generator<MemberV3> {
  const conversion = new Conversion(document, most)
  for (const [name, item] of records(document['paths'])) {
    if (!name.startsWith('x-')) yield { section: 'paths', name, value: conversion.path(item) }
  }
  for (const [name, value] of records(document['definitions'])) {
    yield { section: 'schemas', name, value: schemaV3(value) }
  }
  for (const [name, response] of records(document['responses'])) {
    yield { section: 'responses', name, value: conversion.response(response, conversion.produces) }
  }
  for (const [name, parameter] of records(document['parameters'])) {
    if (parameter['in'] !== 'body') yield { section: 'parameters', name, value: parameterV3(parameter) }
  }
  for (const [name, scheme] of records(document['securityDefinitions'])) {
    yield { section: 'securitySchemes', name, value: securityScheme(scheme) }
  }
}

class Conversion {
  readonly produces: readonly string[] | undefined
  readonly #consumes: readonly string[] | undefined
  readonly #parameters: Json
  #left: number

  constructor(document: Json, most: number) {
    this.produces = strings(document['produces'])
    this.#consumes = strings(document['consumes'])
    this.#parameters = isObject(document['parameters']) ? document['parameters'] : {}
    this.#left = most
  }

  path(item: Json): Json {
    const out = new Map<string, unknown>(some(item, ['$ref']))
    for (const method of METHODS) if (isObject(item[method])) out.set(method, this.#operation(item[method]))
    const { parameters } = item
    if (Array.isArray(parameters)) out.set('parameters', parameters.filter(isObject).map(parameterV3))
    return buildObject(out, item)
  }

  #operation(operation: Json): Json {
    const out = new Map(some(operation, ['tags', 'summary', 'description', 'operationId', 'deprecated']))
    const docs = externalDocs(operation['externalDocs'])
    if (docs !== undefined) out.set('externalDocs', docs)
    const { parameters } = operation
    const rest: Json[] = []
    for (const parameter of Array.isArray(parameters) ? parameters.filter(isObject) : []) {
      const body = this.#body(parameter)
      if (body === undefined) rest.push(parameterV3(parameter))
      else out.set('requestBody', this.#content(strings(operation['consumes']) ?? this.#consumes, body))
    }
    if (rest.length > 0) out.set('parameters', rest)
    const produces = strings(operation['produces']) ?? this.produces
    const responses = records(operation['responses']).filter(([code]) => code === 'default' || /^\d+$/.test(code))
    const converted = new Map(responses.map(([code, one]): [string, unknown] => [code, this.response(one, produces)]))
    out.set('responses', buildObject(converted, operation['responses']))
    return buildObject(out, operation)
  }

  /** The schema of a body parameter, including a shared one. In v3, a body is not a parameter. */
  #body(parameter: Json): Json | undefined {
    const { $ref } = parameter
    let found: unknown = parameter
    if (typeof $ref === 'string') {
      const name = $ref.replace('#/parameters/', '')
      found = Object.hasOwn(this.#parameters, name) ? this.#parameters[name] : undefined
    }
    if (!isObject(found) || found['in'] !== 'body') return undefined
    const { schema } = found
    return isObject(schema) ? schema : undefined
  }

  response(response: Json, produces: readonly string[] | undefined): Json {
    const { $ref, schema } = response
    if (typeof $ref === 'string') return { $ref: $ref.replace('#/responses/', '#/components/responses/') }
    const out = new Map(some(response, ['description']))
    if (!isObject(schema)) return buildObject(out, response)
    return { ...buildObject(out, response), ...this.#content(produces, schema) }
  }

  #content(types: readonly string[] | undefined, schema: Json): Json {
    if (types === undefined) return {}
    const converted = schemaV3(schema)
    this.#left -= types.length * JSON.stringify(converted).length
    if (this.#left < 0) throw new RangeError('schemas are repeated for too many media types')
    return { content: Object.fromEntries(types.map((type) => [type, { schema: converted }])) }
  }
}

function parameterV3(parameter: Json): Json {
  const { $ref, schema } = parameter
  if (typeof $ref === 'string') return { $ref: $ref.replace('#/parameters/', '#/components/parameters/') }
  const out = new Map(some(parameter, ['name', 'in', 'description', 'required', 'allowEmptyValue']))
  const simple = () => Object.fromEntries(some(parameter, ['type', 'format', 'uniqueItems']))
  out.set('schema', isObject(schema) ? schemaV3(schema) : simple())
  return buildObject(out, parameter)
}

function securityScheme(scheme: Json): Json {
  const out = new Map(some(scheme, ['type', 'description', 'name', 'in']))
  const { flow, authorizationUrl, tokenUrl, scopes } = scheme
  if (typeof flow === 'string' && flow !== '') {
    const urls = some({ authorizationUrl, tokenUrl, scopes }, ['authorizationUrl', 'tokenUrl', 'scopes'])
    out.set('flows', Object.fromEntries([[flow, Object.fromEntries(urls)]]))
  }
  return buildObject(out, scheme)
}

type Shape = 'schema' | 'list' | 'map' | 'data'
/** The shapes of the schema members that hold more than a plain value. */
const SHAPES: ReadonlyMap<string, Shape> = new Map([
  ...['items', 'additionalProperties', 'additionalItems', 'not'].map((name) => [name, 'schema'] as const),
  ...['allOf', 'anyOf', 'oneOf'].map((name) => [name, 'list'] as const),
  ...['properties', 'patternProperties', 'definitions'].map((name) => [name, 'map'] as const),
  ...['default', 'enum', 'example'].map((name) => [name, 'data'] as const),
])

function schemaV3(schema: Json): Json {
  const out = new Map<string, unknown>()
  for (const [name, value] of Object.entries(schema)) {
    const shape = name.startsWith('x-') ? 'data' : SHAPES.get(name)
    if (value === null && shape !== 'data') continue
    if (shape === 'map') {
      out.set(name, Object.fromEntries(records(value).map(([key, one]) => [key, schemaV3(one)])))
    } else if (Array.isArray(value) && (shape === 'list' || shape === 'schema')) {
      out.set(name, value.filter(isObject).map(schemaV3))
    } else if (shape === 'schema') {
      if (isObject(value)) out.set(name, schemaV3(value))
      else if (typeof value === 'boolean') out.set(name, value)
    } else if (shape !== 'list') out.set(name, value)
  }
  const ref = out.get('$ref')
  if (typeof ref === 'string') {
    const at = ref.indexOf('#/definitions/')
    const target = at < 0 ? ref : `#/components/schemas/${ref.slice(at + '#/definitions/'.length)}`
    out.delete('$ref')
    // In version 3 a reference has no sibling fields.
    if (out.size === 0) return { $ref: target }
    out.set('allOf', [{ $ref: target }])
  }
  return Object.fromEntries(out)
}

function externalDocs(docs: unknown): Json | undefined {
  return isObject(docs) ? Object.fromEntries(some(docs, ['description', 'url'])) : undefined
}

/** The non-empty ones among these members. */
function some(from: Json, names: readonly string[]): [string, unknown][] {
  return names.flatMap((name): [string, unknown][] => {
    const value = Object.hasOwn(from, name) ? from[name] : undefined
    return value === undefined || value === null || value === '' || value === false ? [] : [[name, value]]
  })
}

/** These members, plus the extensions of their source. */
function buildObject(members: ReadonlyMap<string, unknown>, from: unknown): Json {
  const extensions = isObject(from) ? Object.entries(from).filter(([name]) => name.startsWith('x-')) : []
  return Object.fromEntries([...members, ...extensions])
}

const records = (value: unknown): [string, Json][] =>
  Object.entries(isObject(value) ? value : {}).filter((entry): entry is [string, Json] => isObject(entry[1]))

const strings = (value: unknown): string[] | undefined =>
  Array.isArray(value) ? value.filter((one) => typeof one === 'string') : undefined
