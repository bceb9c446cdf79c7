/**
 * Rewrites CEL expressions so that their policy needs no `spec.variables`.
 *
 * kube-apiserver 1.30 to 1.33 writes each variable that it compiles to a map that all policies share without a lock, and
 * crashes if a request evaluates another policy at that moment (kubernetes#135757). It compiles a policy after every write.
 */
import type { NamedExpression, Validation } from './cel.ts'

/** Expressions by the name of their variable. */
export type Variables = ReadonlyMap<string, string>
/** The identifier of the map that holds each variable. */
type Scope = ReadonlyMap<string, string>

const STRING = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`
/** Also matches whole strings, without a capture, so that the text of a class is never taken for a reference. */
const REFERENCE = new RegExp(String.raw`${STRING}|dyn\(variables\)\.(\w+)`, 'g')
const PARENTHESIS = new RegExp(`${STRING}|[()]`, 'g')

export const indexVariables = (variables: readonly NamedExpression[]): Variables =>
  new Map(variables.map(({ name, expression }) => [name, expression]))

/** Lists the variables that an expression reads directly. */
export const listReferences = (expression: string): string[] =>
  [...expression.matchAll(REFERENCE)].flatMap(([, name]) => name ?? [])

const resolveReferences = (expression: string, scope: Scope): string =>
  expression.replaceAll(REFERENCE, (text, name?: string) => (name === undefined ? text : `${scope.get(name)!}.${name}`))

/** Groups the unbound variables that an expression needs, so that each reads only those of earlier layers. */
function listLayers(expression: string, variables: Variables, scope: Scope): string[][] {
  const layers: string[][] = []
  const depths = new Map<string, number>()
  const place = (name: string): number => {
    if (scope.has(name)) return -1
    if (!depths.has(name)) {
      const depth = 1 + Math.max(-1, ...listReferences(variables.get(name)!).map(place))
      depths.set(name, depth)
      layers[depth] = [...(layers[depth] ?? []), name]
    }
    return depths.get(name)!
  }
  for (const name of listReferences(expression)) place(name)
  return layers
}

const formatBindingStart = (name: string): string => `'${name}': dyn(`

/** Kubernetes has no cel.bind(), so map() over a list of one item binds each layer. `formatRest` continues the expression. */
function bind(expression: string, variables: Variables, outer: Scope, formatRest?: (scope: Scope) => string): string {
  const scope = new Map(outer)
  const openings = listLayers(expression, variables, outer).map((names) => {
    const members = names.map((name) => `${formatBindingStart(name)}${resolveReferences(variables.get(name)!, scope)})`)
    const identifier = `v${new Set(scope.values()).size}`
    for (const name of names) scope.set(name, identifier)
    return `[{${members.join(', ')}}].map(${identifier}, `
  })
  const body = resolveReferences(expression, scope) + (formatRest?.(scope) ?? '')
  return openings.join('') + body + ')[0]'.repeat(openings.length)
}

/**
 * Returns a validation whose expressions compute their own variables. They do so eagerly, so no variable may fail for a
 * valid object.
 * @param guard a condition without which the validation passes, and computes nothing else
 */
export function inlineValidation(validation: Validation, variables: Variables, guard?: string): Validation {
  const inline = (text: string, otherwise: string): string =>
    guard === undefined
      ? bind(text, variables, new Map())
      : bind(`!(${guard})`, variables, new Map(), (scope) => ` ? ${otherwise} : ${bind(text, variables, scope)}`)
  const { expression, messageExpression } = validation
  return {
    ...validation,
    expression: inline(expression, 'true'),
    ...(messageExpression !== undefined && { messageExpression: inline(messageExpression, "''") }),
  }
}

/** Returns the expression that {@link inlineValidation} has bound to a variable. */
export function findInlinedVariable(validations: readonly Validation[], name: string): string | undefined {
  const start = formatBindingStart(name)
  const text = validations.find(({ expression }) => expression.includes(start))?.expression ?? ''
  const rest = text.slice(text.indexOf(start) + start.length)
  let depth = 1
  for (const { 0: token, index } of rest.matchAll(PARENTHESIS)) {
    if (token === '(') depth++
    if (token === ')' && --depth === 0) return rest.slice(0, index)
  }
  return undefined
}
