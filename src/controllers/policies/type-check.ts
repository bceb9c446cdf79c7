/**
 * Type-checks the expressions of a ValidatingAdmissionPolicy against the kinds that it matches. The results are only
 * warnings; nothing depends on them.
 */
import { compileInSteps } from '../../machinery/cel/compile.ts'
import type { CelType } from '../../machinery/cel/contract.ts'
import type { Variable } from '../../machinery/policy/composition.ts'
import type { Steps } from '../../machinery/schema/steps.ts'
import { type Scope, declarations } from '../../machinery/policy/environment.ts'
import { composedType } from '../../machinery/policy/expression.ts'

/** A kind with the type of its objects. */
export interface KnownKind {
  readonly group: string
  readonly version: string
  readonly kind: string
  readonly type: CelType
}

interface Rule {
  readonly apiGroups?: readonly string[]
  readonly apiVersions?: readonly string[]
  readonly resources?: readonly string[]
}

export interface CheckedSpec {
  readonly paramKind?: { readonly apiVersion?: string; readonly kind?: string }
  readonly matchConstraints?: { readonly resourceRules?: readonly Rule[] }
  readonly variables?: readonly Variable[]
  readonly validations?: readonly { readonly expression: string; readonly messageExpression?: string }[]
}

/** `fieldRef` as in `spec.validations[0].expression`. */
export interface ExpressionWarning {
  readonly fieldRef: string
  readonly warning: string
}

export interface ResourceVersion {
  readonly group: string
  readonly version: string
  readonly resource: string
}

/** Maximum number of kinds per rule. */
const MOST_KINDS = 10
/** Maximum number of resources that are looked up for one policy. A rule names the product of its lists. */
const MAX_RESOURCES = 10_000

/** The resources that a policy's rules name, sorted. Wildcards and subresources are omitted. */
export function namedResources({ matchConstraints }: CheckedSpec): readonly (readonly ResourceVersion[])[] {
  const plain = (list: readonly string[] = []): string[] =>
    list.some((one) => one.includes('*')) ? [] : list.toSorted()
  let count = 0
  return (matchConstraints?.resourceRules ?? []).map(({ apiGroups, apiVersions, resources = [] }) => {
    const named = resources.filter((one) => !/[*/]/.test(one)).toSorted()
    const versions = named.length === 0 ? [] : plain(apiVersions)
    const found: ResourceVersion[] = []
    for (const group of plain(apiGroups))
      for (const version of versions)
        for (const resource of named) {
          if (++count > MAX_RESOURCES) return found
          found.push({ group, version, resource })
        }
    return found
  })
}

/** The kinds to check against, each once, in the order of group, version and kind. */
export function kindsToCheck(
  rules: readonly (readonly ResourceVersion[])[],
  kindsOf: (resource: ResourceVersion) => readonly KnownKind[],
): readonly KnownKind[] {
  const found = new Map<string, KnownKind>()
  for (const resources of rules) {
    let count = 0
    for (const kind of resources.values().flatMap((resource) => kindsOf(resource))) {
      found.set(`${kind.group}\0${kind.version}\0${kind.kind}`, kind)
      // As upstream, a rule with too many kinds ends the search.
      if (++count === MOST_KINDS) return sorted(found)
    }
  }
  return sorted(found)
}

const sorted = (found: ReadonlyMap<string, KnownKind>): readonly KnownKind[] =>
  [...found].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, kind]) => kind)

/** Computes the warnings of a policy, in steps. `params` is the type of its parameters, if known. */
export function* checkTypes(
  spec: CheckedSpec,
  kinds: readonly KnownKind[],
  params: CelType | undefined,
): Steps<readonly ExpressionWarning[]> {
  const environments: (readonly [KnownKind, Scope])[] = []
  for (const kind of kinds) environments.push([kind, yield* environmentOf(spec, kind.type, params)])
  const out: ExpressionWarning[] = []
  const check = function* (text: string, fieldRef: string): Steps<void> {
    const warnings: string[] = []
    for (const [kind, scope] of environments) {
      yield undefined
      const compiled = yield* compileInSteps(text, { profile: 'admission', variables: declare(scope, text) })
      if (!compiled.ok) warnings.push(`${titleOf(kind)}: ${compiled.issues}\n`)
    }
    if (warnings.length > 0) out.push({ fieldRef, warning: warnings.join('\n') })
  }
  for (const [i, { expression, messageExpression = '' }] of (spec.validations ?? []).entries()) {
    yield* check(expression, `spec.validations[${i}].expression`)
    if (messageExpression !== '') yield* check(messageExpression, `spec.validations[${i}].messageExpression`)
  }
  return out
}

/** `apps/v1, Kind=Deployment` */
const titleOf = ({ group, version, kind }: KnownKind): string => `${group}/${version}, Kind=${kind}`

function* environmentOf(
  { paramKind, variables = [] }: CheckedSpec,
  object: CelType,
  params: CelType | undefined,
): Steps<Scope> {
  const composed = new Map<string, CelType>()
  const scope = {
    params: (paramKind?.kind ?? '') !== '',
    authorizer: true,
    object,
    composed,
    ...(params === undefined ? {} : { paramsType: params }),
  }
  for (const { name, expression } of variables) {
    yield undefined
    const compiled = yield* compileInSteps(expression, { profile: 'admission', variables: declare(scope, expression) })
    const type: CelType = compiled.ok ? composedType(compiled.program.type) : { kind: 'dyn' }
    composed.set(name, type)
  }
  return scope
}

function declare(scope: Scope, expression: string): ReadonlyMap<string, CelType> {
  const out = new Map(declarations(scope, expression))
  // Upstream's checker does not know this one.
  out.delete('authorizer.requestResource')
  return out
}
