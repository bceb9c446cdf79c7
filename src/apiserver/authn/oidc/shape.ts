/** The fields of an AuthenticationConfiguration and their JSON types. */
import { isObject } from '../../../machinery/json-value.ts'
import { child, index } from '../../../machinery/field.ts'

/** Bounds each list of a tenant's configuration. Upstream has no such limit. */
const MAX_ITEMS = 256

const TEXT = 'text'
const FLAG = 'flag'
type Shape = typeof TEXT | typeof FLAG | readonly [Shape] | { readonly [field: string]: Shape }

const PREFIXED = { claim: TEXT, expression: TEXT, prefix: TEXT } as const
const SHAPE: Shape = {
  jwt: [
    {
      issuer: {
        url: TEXT,
        discoveryURL: TEXT,
        certificateAuthority: TEXT,
        audiences: [TEXT],
        audienceMatchPolicy: TEXT,
        egressSelectorType: TEXT,
      },
      claimValidationRules: [{ claim: TEXT, requiredValue: TEXT, expression: TEXT, message: TEXT }],
      claimMappings: {
        username: PREFIXED,
        groups: PREFIXED,
        uid: { claim: TEXT, expression: TEXT },
        extra: [{ key: TEXT, valueExpression: TEXT }],
      },
      userValidationRules: [{ expression: TEXT, message: TEXT }],
    },
  ],
  anonymous: { enabled: FLAG, conditions: [{ path: TEXT }] },
}

/** Reports a wrong type or an unknown field like Go's strict decoder. Returns undefined if the shape is valid. */
export function findShapeProblem(value: unknown, shape: Shape = SHAPE, path = ''): string | undefined {
  if (value === undefined || value === null) return undefined
  if (shape === TEXT) return typeof value === 'string' ? undefined : `${path}: must be a string`
  if (shape === FLAG) return typeof value === 'boolean' ? undefined : `${path}: must be a boolean`
  if (Array.isArray(shape)) {
    if (!Array.isArray(value)) return `${path}: must be a list`
    if (value.length > MAX_ITEMS) return `${path}: must have at most ${MAX_ITEMS} items`
    return value
      .map((item, i) => findShapeProblem(item, shape[0] as Shape, index(path, i)))
      .find((found) => found !== undefined)
  }
  if (!isObject(value)) return `${path === '' ? 'the configuration' : path}: must be an object`
  for (const [name, part] of Object.entries(value)) {
    if (!Object.hasOwn(shape as object, name))
      return `strict decoding error: unknown field ${JSON.stringify(child(path, name))}`
    const problem = findShapeProblem(part, (shape as Record<string, Shape>)[name]!, child(path, name))
    if (problem !== undefined) return problem
  }
  return undefined
}

/** As Go decodes null: a field without a value is absent, and a list item without one is its type's zero value. */
export function dropNulls(value: unknown, shape: Shape = SHAPE): unknown {
  if (value === null) return shape === TEXT ? '' : {}
  if (Array.isArray(value)) return value.map((item) => dropNulls(item, (shape as readonly [Shape])[0]))
  if (!isObject(value)) return value
  const fields = Object.entries(value).filter(([, part]) => part !== null)
  return Object.fromEntries(
    fields.map(([name, part]) => [name, dropNulls(part, (shape as Record<string, Shape>)[name])]),
  )
}
