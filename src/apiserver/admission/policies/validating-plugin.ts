/** ValidatingAdmissionPolicy: the matching policies can deny a write, add a warning or add an audit annotation. */
import { StatusError } from '../../../machinery/status.ts'
import { WorkBudget } from '../../../machinery/work-budget.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../contract.ts'
import { ADMISSION_GROUP } from '../match/configured.ts'
import { RequestView } from '../match/request-view.ts'
import { admissionDenied } from '../errors.ts'
import { AuditAnnotations } from './audit.ts'
import { compiledValidating } from './compiled.ts'
import type { Invocation, Misconfiguration } from './dispatch.ts'
import { findInvocations } from './dispatch.ts'
import { classifyPolicyError } from './error.ts'
import { EXEMPT_RESOURCES } from './exempt.ts'
import { runInTimeSlices, type Pause } from './time-slicing.ts'
import type { BoundPolicy } from './source.ts'
import { getPolicies } from './source.ts'
import type { BindingSpec, ValidatingSpec } from './spec.ts'
import { specOf } from './spec.ts'
import type { Denial } from './validating.ts'
import { validateOne } from './validating.ts'
import { addWarning } from '../../add-warning.ts'

const CODES: ReadonlyMap<string, number> = new Map([
  ['Forbidden', 403],
  ['RequestEntityTooLarge', 413],
  ['Invalid', 422],
])

/** The work of an expression besides its cost in CEL, which has a budget per binding. */
const EXPRESSION_STEPS = 400

const configured = getPolicies('validatingadmissionpolicy')

export const validatingAdmissionPolicy: AdmissionPlugin = {
  name: 'ValidatingAdmissionPolicy',
  handles: (_operation, { group, resource }) => group !== ADMISSION_GROUP || !EXEMPT_RESOURCES.has(resource),
  validate(request) {
    const hooks = configured.readFor(request)
    if (hooks.length === 0) return
    return runInTimeSlices(new Dispatch(request).run(hooks), request.call)
  },
}

type Count = (action: 'allow' | 'deny' | 'warn' | 'audit', message: string) => void

/** The policy and binding that denied a request. A denial without a binding is about the policy's configuration. */
interface Denied extends Pick<Denial, 'message' | 'reason'> {
  readonly policy: string
  readonly binding: string | undefined
}

class Dispatch {
  readonly #request: AdmissionRequest
  readonly #view: RequestView
  /** For the whole request, because bindings and parameters multiply the work of a policy. */
  readonly #work = new WorkBudget('applying each validating policy to the object')
  readonly #audit: AuditAnnotations
  /** The request is rejected with the first denial. */
  #denied: Denied | undefined

  constructor(request: AdmissionRequest) {
    this.#request = request
    this.#view = new RequestView(request)
    this.#audit = new AuditAnnotations(request.call.audit)
  }

  /** @throws StatusError when a policy denies the request */
  *run(hooks: readonly BoundPolicy[]): Generator<Pause, void> {
    yield* findInvocations(
      hooks,
      this.#view,
      (invocation) => this.#evaluate(invocation),
      (wrong) => this.#misconfigured(wrong),
    )
    this.#audit.publish()
    if (this.#denied !== undefined) throw this.#denialError(this.#denied)
  }

  *#evaluate({ policy, binding, matched, params }: Invocation): Generator<Pause, void> {
    const compiled = yield* compiledValidating(policy)
    const { validationActions = [] } = specOf<BindingSpec>(binding)
    const [name, bound] = [policy.metadata.name!, binding.metadata.name!]
    for (const param of params) {
      this.#work.charge(EXPRESSION_STEPS * (compiled.validations.length + compiled.annotations.length))
      const since = performance.now()
      const { denials, annotations, errors, ignored } = yield* validateOne(name, compiled, this.#view, matched, param)
      const seconds = (performance.now() - since) / 1000
      const count: Count = (action, message) =>
        this.#request.state.metrics.admission.validatingPolicy(
          name,
          bound,
          action,
          classifyPolicyError(message),
          seconds,
        )
      for (const message of ignored) count('allow', message)
      for (const { message } of denials) {
        for (const action of validationActions) count(action.toLowerCase() as Parameters<Count>[0], message)
      }
      for (const message of errors) count('deny', message)
      for (const denial of denials) this.#act(validationActions, name, bound, denial)
      for (const { key, value } of annotations) this.#audit.add(`${name}/${key}`, value)
      for (const message of errors) this.#deny({ policy: name, binding: bound, message, reason: '' })
    }
  }

  #act(actions: readonly string[], policy: string, binding: string, { index, message, reason }: Denial): void {
    for (const action of actions) {
      if (action === 'Deny') this.#deny({ policy, binding, message, reason })
      else if (action === 'Warn') {
        const { warnings } = this.#request.call
        const text = `Validation failed for ValidatingAdmissionPolicy '${policy}' with binding '${binding}': ${message}`
        addWarning(warnings, text)
      } else if (action === 'Audit') {
        this.#audit.failure({ message, policy, binding, expressionIndex: index, validationActions: actions })
      }
    }
  }

  #misconfigured({ policy, binding, message }: Misconfiguration): void {
    if (specOf<ValidatingSpec>(policy).failurePolicy === 'Ignore') return
    this.#deny({ policy: policy.metadata.name!, binding: binding?.metadata.name, message, reason: '' })
  }

  #deny(denied: Denied): void {
    this.#denied ??= denied
  }

  #denialError({ policy, binding, message, reason }: Denied): StatusError {
    const by = binding === undefined ? `'${policy}'` : `'${policy}' with binding '${binding}'`
    const text = `ValidatingAdmissionPolicy ${by} denied request: ${message}`
    const { status } = admissionDenied(this.#request, text, [{ message: text }])
    const known = reason === '' ? 'Invalid' : reason
    return new StatusError({ ...status, reason: known, code: CODES.get(known) ?? 422 })
  }
}
