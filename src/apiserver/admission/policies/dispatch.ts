/** Finds the policies that match a write, each with its binding, version and parameters. */
import type { KubeObject } from '../../../machinery/object.ts'
import { StatusError } from '../../../machinery/status.ts'
import type { ServedResource } from '../../contract.ts'
import { matchResources } from '../match/resources.ts'
import type { RequestView } from '../match/request-view.ts'
import { ConfigError, formatParamKind, paramResource, resolveParams } from './params.ts'
import type { Pause } from './time-slicing.ts'
import type { BoundPolicy } from './source.ts'
import type { BindingSpec, PolicySpec } from './spec.ts'
import { specOf } from './spec.ts'

/** A policy with a binding and the parameters to evaluate it with, in order. */
export interface Invocation {
  readonly policy: KubeObject
  readonly binding: KubeObject
  readonly matched: ServedResource
  readonly params: readonly (KubeObject | null)[]
}

/** A policy or binding that cannot be evaluated. `message` gives the reason. */
export interface Misconfiguration {
  readonly policy: KubeObject
  readonly binding?: KubeObject
  readonly message: string
}

/** Calls `each` or `wrong` for each match, in name order, and yields where other requests may run. */
export function* findInvocations(
  hooks: readonly BoundPolicy[],
  view: RequestView,
  each: (invocation: Invocation) => Generator<Pause, void>,
  wrong: (misconfigured: Misconfiguration) => void,
): Generator<Pause, void> {
  for (const { policy, bindings } of hooks) {
    const found = attempt(() => targetOf(specOf<PolicySpec>(policy), view))
    if (found instanceof Error) {
      wrong({ policy, message: `failed to configure policy: ${found.message}` })
      continue
    }
    yield found === undefined ? undefined : view.ready(found.matched)
    if (found === undefined) continue
    const { matched, paramKind } = found
    for (const binding of bindings) {
      const spec = specOf<BindingSpec>(binding)
      const params = attempt(() => boundParams(spec, paramKind, view))
      if (params instanceof Error) wrong({ policy, binding, message: `failed to configure binding: ${params.message}` })
      else if (params !== undefined) yield* each({ policy, binding, matched, params })
      yield
    }
  }
}

/** A configuration error is a result, not an exception. */
function attempt<T>(work: () => T): T | ConfigError | StatusError {
  try {
    return work()
  } catch (error) {
    if (error instanceof ConfigError || error instanceof StatusError) return error
    throw error
  }
}

interface Found {
  readonly matched: ServedResource
  readonly paramKind: ServedResource | undefined
}

/** Returns undefined if the policy does not match the request. */
function targetOf({ matchConstraints, paramKind }: PolicySpec, view: RequestView): Found | undefined {
  if (matchConstraints === undefined) throw new ConfigError('policy contained no match constraints, a required field')
  const matched = matchResources(matchConstraints, view)
  if (matched === undefined) return undefined
  if (paramKind === undefined) return { matched, paramKind: undefined }
  const served = paramResource(view.request.state.catalog, paramKind)
  if (served !== undefined) return { matched, paramKind: served }
  throw new ConfigError(`failed to find resource referenced by paramKind: '${formatParamKind(paramKind)}'`)
}

/** Returns undefined if the binding does not match the request. */
function boundParams(
  { matchResources: match, paramRef }: BindingSpec,
  paramKind: ServedResource | undefined,
  view: RequestView,
): readonly (KubeObject | null)[] | undefined {
  if (match !== undefined && matchResources(match, view) === undefined) return undefined
  return resolveParams(view.request.state, paramKind, paramRef, view.namespace)
}
