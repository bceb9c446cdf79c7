/** Explains the fields of a VirtualCluster that its schema does not have, with the field that was probably meant. */
import { StatusError } from '../machinery/status.ts'
import { virtualClusterCrd } from '../manager/api/crd.ts'
import { CliError, exitCodes } from './errors.ts'
import { findSimilar } from './similar.ts'

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: Schema
  readonly items?: Schema
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean
}

const SPEC = (virtualClusterCrd['spec'] as { versions: { schema: { openAPIV3Schema: Schema } }[] }).versions[0]!.schema
  .openAPIV3Schema.properties!['spec']!

/** Returns the paths that a strict decoding error of the API server names, or none for any other error. */
export function parseUnknownFields(error: unknown): string[] {
  if (!(error instanceof StatusError) || error.code !== 400) return []
  return [...error.message.matchAll(/unknown field "([^"]+)"/g)].map(([, path]) => path!)
}

/** Returns the paths in a spec that this version's schema does not have, written as the API server writes them. */
export function findUnknownFields(value: unknown, schema: Schema = SPEC, path = 'spec'): string[] {
  if (typeof value !== 'object' || value === null || schema['x-kubernetes-preserve-unknown-fields'] === true) return []
  if (Array.isArray(value))
    return value.flatMap((item, index) => findUnknownFields(item, schema.items ?? {}, `${path}[${index}]`))
  return Object.entries(value).flatMap(([key, inner]) => {
    const field = getField(schema, key) ?? schema.additionalProperties
    return field === undefined ? [`${path}.${key}`] : findUnknownFields(inner, field, `${path}.${key}`)
  })
}

export function createUnknownFieldsError(name: string, paths: readonly string[]): CliError {
  const problems = paths.map((path) => `unknown field "${path}"${suggestField(path)}`)
  return new CliError(
    `cannot create virtual cluster "${name}": ${problems.join(', ')}`,
    exitCodes.failed,
    'Run "kubectl explain virtualcluster.spec" on the host to list the fields. Keys of --set start below "spec".',
  )
}

/** Returns the error itself, unless it is a strict decoding error of the API server. */
export function explainUnknownFields(error: unknown, name: string): unknown {
  const paths = parseUnknownFields(error)
  return paths.length === 0 ? error : createUnknownFieldsError(name, paths)
}

function getField({ properties = {} }: Schema, key: string): Schema | undefined {
  return Object.hasOwn(properties, key) ? properties[key] : undefined
}

/** Returns a parenthesis to follow the path, or an empty string. Suggestions are written as keys of --set. */
function suggestField(path: string): string {
  const [root, ...keys] = path.split('.')
  if (root !== 'spec') return ''
  if (keys[0] === 'spec') return ' (leave out the leading "spec")'
  let schema = SPEC
  for (const [index, key] of keys.entries()) {
    const prefix = keys
      .slice(0, index)
      .map((parent) => `${parent}.`)
      .join('')
    if (schema.additionalProperties !== undefined) return ` (did you mean ${prefix}${keys.slice(index).join('\\.')}?)`
    const field = getField(schema, key.replace(/\[\d+\]$/, ''))
    if (field === undefined) {
      const sibling = findSimilar(key, Object.keys(schema.properties ?? {}))
      const meant = sibling === undefined ? findFieldNamed(key) : `${prefix}${sibling}`
      return meant === undefined ? '' : ` (did you mean ${meant}?)`
    }
    schema = field.items ?? field
  }
  return " (the host's VirtualCluster CRD is older than this command)"
}

/** Finds the shallowest field of this name, for a key that was written at the wrong level. */
function findFieldNamed(key: string): string | undefined {
  const queue: (readonly [prefix: string, schema: Schema])[] = [['', SPEC]]
  for (const [prefix, { properties = {} }] of queue)
    for (const [name, field] of Object.entries(properties)) {
      if (name.toLowerCase() === key.toLowerCase()) return `${prefix}${name}`
      queue.push([`${prefix}${name}.`, field])
    }
  return undefined
}
