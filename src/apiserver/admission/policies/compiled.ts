/** Compiles policies in steps, because a policy may have many expressions. Clusters with identical policies share the result. */
import type { KubeObject } from '../../../machinery/object.ts'
import type { Composed } from '../../../machinery/policy/composition.ts'
import { compose } from '../../../machinery/policy/composition.ts'
import { compileConditions } from '../../../machinery/policy/conditions.ts'
import type { Scope } from '../../../machinery/policy/environment.ts'
import type { Checked } from '../../../machinery/policy/evaluate.ts'
import { compileExpression, type ResultRule } from '../../../machinery/policy/expression.ts'
import type { Steps } from '../../../machinery/schema/steps.ts'
import { CompiledCache } from '../compiled-cache.ts'
import type { MutatingSpec, PolicySpec, Validation, ValidatingSpec } from './spec.ts'
import { specOf } from './spec.ts'

export interface CompiledPolicy {
  readonly ignore: boolean
  readonly composed: Composed
  readonly conditions: readonly Checked[]
}

export interface CompiledValidating extends CompiledPolicy {
  readonly validations: readonly (Checked & { readonly spec: Validation; readonly messageExpression?: Checked })[]
  readonly annotations: readonly (Checked & { readonly key: string })[]
}

export interface CompiledMutating extends CompiledPolicy {
  readonly mutations: readonly (Checked & { readonly type: 'ApplyConfiguration' | 'JSONPatch' })[]
}

function createCache<S extends PolicySpec, C>(compile: (spec: S) => Steps<C>): CompiledCache<KubeObject, C> {
  const formatText = (policy: KubeObject): string => {
    const { matchConstraints: _match, ...rest } = specOf<S>(policy)
    return JSON.stringify(rest)
  }
  return new CompiledCache(formatText, (policy) => compile(specOf<S>(policy)))
}

function* common(spec: PolicySpec): Steps<CompiledPolicy & { readonly scope: Scope }> {
  const base: Scope = { params: spec.paramKind !== undefined, authorizer: true }
  const composed = yield* compose(spec.variables ?? [], base)
  const scope: Scope = { ...base, composed: composed.types }
  const conditions = yield* compileConditions(spec.matchConditions ?? [], scope)
  return { ignore: spec.failurePolicy === 'Ignore', composed, conditions, scope }
}

function* checked(text: string, scope: Scope, rule: ResultRule): Steps<Checked> {
  yield undefined
  return { text, expression: yield* compileExpression(text, scope, rule) }
}

const validating = createCache(function* (spec: ValidatingSpec): Steps<CompiledValidating> {
  const { scope, ...policy } = yield* common(spec)
  const validations: CompiledValidating['validations'][number][] = []
  for (const validation of spec.validations ?? []) {
    const { expression, messageExpression = '' } = validation
    const own = { ...(yield* checked(expression, scope, 'bool')), spec: validation }
    if (messageExpression === '') validations.push(own)
    else {
      const message = yield* checked(messageExpression, { ...scope, authorizer: false }, 'string')
      validations.push({ ...own, messageExpression: message })
    }
  }
  const annotations: CompiledValidating['annotations'][number][] = []
  for (const { key, valueExpression } of spec.auditAnnotations ?? []) {
    annotations.push({ ...(yield* checked(valueExpression, scope, 'string or null')), key })
  }
  return { ...policy, validations, annotations }
})

const mutating = createCache(function* (spec: MutatingSpec): Steps<CompiledMutating> {
  const { scope, ...policy } = yield* common(spec)
  const mutations: CompiledMutating['mutations'][number][] = []
  for (const { patchType: type, applyConfiguration, jsonPatch } of spec.mutations ?? []) {
    const json = type === 'JSONPatch'
    const text = (json ? jsonPatch : applyConfiguration)?.expression ?? ''
    mutations.push({ ...(yield* checked(text, scope, json ? 'json patch' : 'apply configuration')), type })
  }
  return { ...policy, mutations }
})

/** `policy` is a stored object: shared, never changed. */
export const compiledValidating = (policy: KubeObject): Steps<CompiledValidating> => validating.get(policy)
export const compiledMutating = (policy: KubeObject): Steps<CompiledMutating> => mutating.get(policy)
