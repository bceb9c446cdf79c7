/** MutatingAdmissionPolicy: applies the matching policies in order. Each sees the result of the previous one. */
import { meetsConditions } from '../../../machinery/policy/conditions.ts'
import { withVariables } from '../../../machinery/policy/composition.ts'
import type { KubeObject } from '../../../machinery/object.ts'
import { StatusError } from '../../../machinery/status.ts'
import { WorkBudget } from '../../../machinery/work-budget.ts'
import { equalJson } from '../../../machinery/equality.ts'
import { copyJson } from '../../registry/json.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../contract.ts'
import { ADMISSION_GROUP } from '../match/configured.ts'
import { RequestView } from '../match/request-view.ts'
import { admissionDenied } from '../errors.ts'
import { Reinvocation, ReinvocationTracker } from '../reinvocation.ts'
import { buildActivation } from './activation.ts'
import { compiledMutating } from './compiled.ts'
import type { Invocation } from './dispatch.ts'
import { findInvocations } from './dispatch.ts'
import type { PolicyError } from '../../metrics/admission.ts'
import { classifyPolicyError } from './error.ts'
import { EXEMPT_RESOURCES } from './exempt.ts'
import { mutateOne } from './mutating.ts'
import { runInTimeSlices, type Pause } from './time-slicing.ts'
import type { BoundPolicy } from './source.ts'
import { getPolicies } from './source.ts'
import type { MutatingSpec } from './spec.ts'
import { specOf } from './spec.ts'

const NAME = 'MutatingAdmissionPolicy'

const configured = getPolicies('mutatingadmissionpolicy')

export const mutatingAdmissionPolicy: AdmissionPlugin = {
  name: NAME,
  handles: (operation, { group, resource }) =>
    (operation === 'CREATE' || operation === 'UPDATE') &&
    (group !== ADMISSION_GROUP || !EXEMPT_RESOURCES.has(resource)),
  mutate(request) {
    const hooks = configured.readFor(request)
    if (hooks.length === 0) return
    return runInTimeSlices(new Dispatch(request).run(hooks), request.call)
  },
}

/** The state kept between the first invocation and the reinvocation. */
interface Memory {
  readonly repeats: ReinvocationTracker
  /** The object as this plug-in left it. */
  output: KubeObject | undefined
}

interface Failure {
  readonly message: string
  /** An evaluation error is reported as Invalid, and a configuration error as Forbidden. */
  readonly reason: 'Invalid' | undefined
}

class Dispatch {
  readonly #request: AdmissionRequest
  readonly #view: RequestView
  /** For the whole request, because bindings and parameters multiply the work of a policy. */
  readonly #work = new WorkBudget('applying each mutating policy to the object')
  readonly #failures: Failure[] = []

  constructor(request: AdmissionRequest) {
    this.#request = request
    this.#view = new RequestView(request)
  }

  /** @throws StatusError 403 listing every failure under the failure policy Fail */
  *run(hooks: readonly BoundPolicy[]): Generator<Pause, void> {
    const invocations: Invocation[] = []
    yield* findInvocations(
      hooks,
      this.#view,
      // oxlint-disable-next-line require-yield -- the policies are evaluated together, after all have been found
      function* (invocation) {
        invocations.push(invocation)
      },
      ({ policy, binding, message }) => this.#fail(policy, binding, message, undefined),
    )
    if (invocations.some(({ params }) => params.length > 0)) yield* this.#invoke(invocations)
    if (this.#failures.length > 0) throw this.#denialError()
  }

  *#invoke(invocations: readonly Invocation[]): Generator<Pause, void> {
    const { object } = this.#request
    const reinvocation = (this.#request.reinvocation ??= new Reinvocation())
    const memory = reinvocation.memory(NAME, (): Memory => ({ repeats: new ReinvocationTracker(), output: undefined }))
    // Built-in plug-ins ran since and may have changed the object.
    if (reinvocation.again && !equalJson(memory.output, object)) memory.repeats.changed()
    for (const invocation of invocations) {
      for (const params of invocation.params) yield* this.#mutate(invocation, params, reinvocation, memory.repeats)
    }
    memory.output = copyJson(object)
  }

  *#mutate(
    { policy, binding, matched }: Invocation,
    params: KubeObject | null,
    reinvocation: Reinvocation,
    repeats: ReinvocationTracker,
  ): Generator<Pause, void> {
    const compiled = yield* compiledMutating(policy)
    const metrics = this.#request.state.metrics.admission
    yield this.#view.ready(matched)
    if (compiled.conditions.length > 0) {
      const values = withVariables(compiled.composed, buildActivation(this.#view, matched, params, true))
      const since = performance.now()
      const met = yield* meetsConditions(compiled.conditions, values, compiled.ignore)
      if (!met.matches) {
        const outcome = 'failed' in met ? 'failed' : 'excluded'
        const seconds = (performance.now() - since) / 1000
        metrics.conditions('policy', policy.metadata.name!, 'admit', this.#request.operation, outcome, seconds)
      }
      if ('error' in met) this.#fail(policy, binding, met.error, 'Invalid')
      if (!met.matches) return
    }
    const key = keyOf(policy, binding, params)
    if (reinvocation.again && !repeats.isDue(key)) return
    const since = performance.now()
    const { changed, failed } = yield* mutateOne(compiled, this.#view, matched, params, this.#work)
    const seconds = (performance.now() - since) / 1000
    const count = (error: PolicyError): void =>
      metrics.mutatingPolicy(policy.metadata.name!, binding.metadata.name!, error, seconds)
    if (failed.length === 0) count('no_error')
    for (const message of failed) {
      count(classifyPolicyError(message))
      this.#fail(policy, binding, message, 'Invalid')
    }
    if (changed) {
      repeats.changed()
      reinvocation.wanted = true
    }
    if (specOf<MutatingSpec>(policy).reinvocationPolicy === 'IfNeeded') repeats.invoked(key)
  }

  #fail(policy: KubeObject, binding: KubeObject | undefined, why: string, reason: 'Invalid' | undefined): void {
    if (specOf<MutatingSpec>(policy).failurePolicy === 'Ignore') return
    const { name = '' } = policy.metadata
    const by = binding === undefined ? JSON.stringify(name) : `'${name}' with binding '${binding.metadata.name}'`
    this.#failures.push({ message: `policy ${by} denied request: ${why}`, reason })
  }

  #denialError(): StatusError {
    const causes = this.#failures.map(({ message }) => ({ message }))
    const { status } = admissionDenied(this.#request, 'admission request denied by policy', causes)
    const { message, reason = status.reason ?? 'Forbidden' } = this.#failures[0]!
    return new StatusError({ ...status, message, reason })
  }
}

function keyOf(policy: KubeObject, binding: KubeObject, params: KubeObject | null): string {
  const { namespace = '', name = '' } = params?.metadata ?? {}
  return `${policy.metadata.name} ${binding.metadata.name} ${namespace}/${name}`
}
