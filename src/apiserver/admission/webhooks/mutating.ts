/** MutatingAdmissionWebhook: calls the matching mutating webhooks in sequence. */
import { decodeManagers } from '../../../machinery/apply/index.ts'
import { errors } from '../../../machinery/status.ts'
import { equalJson } from '../../../machinery/equality.ts'
import type { ServedResource } from '../../contract.ts'
import { yieldIfLarge } from '../../registry/core.ts'
import { copyJson } from '../../registry/json.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../contract.ts'
import { RequestView } from '../match/request-view.ts'
import { Reinvocation, ReinvocationTracker } from '../reinvocation.ts'
import type { WebhookCaller } from './call.ts'
import { evaluateMatchConditions } from './conditions.ts'
import { isExempt } from './exempt.ts'
import { WebhookCallError, failedClosed } from './failure.ts'
import type { Hook } from './hook.ts'
import { matchByRules, matchBySelectors, getWebhooks } from './hook.ts'
import { recordWebhookCall } from './metrics.ts'
import { applyOperations, operationsOf } from './patching.ts'
import { isPastDeadline, TIMED_OUT } from './deadline.ts'

const NAME = 'MutatingAdmissionWebhook'
/** Patch size in bytes from which the request yields between steps. */
const LARGE = 64 * 1024
const INVALID_MANAGERS =
  '.metadata.managedFields was in an invalid state after admission; this could be caused by an outdated mutating admission controller; please fix your requests'
const MUTATION = 'mutation.webhook.admission.k8s.io/'
const PATCH = 'patch.webhook.admission.k8s.io/'

/** Sorts members by name, as Go serializes a map. */
function inOrder(operation: unknown): object {
  return Object.fromEntries(Object.entries(operation as object).toSorted(([a], [b]) => (a < b ? -1 : 1)))
}

/** Go's encoder escapes characters that are special in HTML. */
function goJson(value: object): string {
  const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
  return JSON.stringify(value).replaceAll(/[<>&\u2028\u2029]/g, escaped)
}

/** The state kept between the first invocation and the reinvocation. */
interface Memory {
  readonly repeats: ReinvocationTracker
  /** The object as the first run left it. */
  output?: unknown
}

export function mutatingWebhooks(caller: WebhookCaller): AdmissionPlugin {
  const configured = getWebhooks('mutatingwebhookconfigurations')
  return {
    name: NAME,
    handles: (_operation, info) => !isExempt(info),
    mutate(request) {
      const hooks = configured.readFor(request)
      if (hooks.length === 0) return
      const view = new RequestView(request)
      if (!hooks.some((hook) => matchByRules(hook, view) !== undefined)) return
      return new Run(caller, request, view).all(hooks)
    },
  }
}

class Run {
  readonly #caller: WebhookCaller
  readonly #request: AdmissionRequest
  readonly #view: RequestView
  readonly #reinvocation: Reinvocation
  readonly #memory: Memory

  constructor(caller: WebhookCaller, request: AdmissionRequest, view: RequestView) {
    this.#caller = caller
    this.#request = request
    this.#view = view
    this.#reinvocation = request.reinvocation ??= new Reinvocation()
    this.#memory = this.#reinvocation.memory(NAME, (): Memory => ({ repeats: new ReinvocationTracker() }))
  }

  async all(hooks: readonly Hook[]): Promise<void> {
    const { again } = this.#reinvocation
    const managers = this.#request.object.metadata.managedFields
    const { repeats, output } = this.#memory
    // Built-in plug-ins have changed the object since the first run.
    if (again && output !== undefined && !equalJson(output, this.#request.object)) repeats.changed()
    for (const [index, hook] of hooks.entries()) {
      const matched = matchBySelectors(hook, this.#view)
      if (matched === undefined) continue
      await this.#view.ready(matched)
      if (!(await evaluateMatchConditions(hook, this.#view, matched, 'admit'))) continue
      // A webhook that was not called in the first run is not called in the second.
      if (again && !repeats.isDue(hook.id)) continue
      await this.#one(hook, matched, `round_${again ? 1 : 0}_index_${index}`)
    }
    this.#checkManagers(managers)
    if (!again) this.#memory.output = copyJson(this.#request.object)
  }

  /** Invalid managedFields are reset to their previous value, with a warning. */
  #checkManagers(before: unknown[] | undefined): void {
    const { call, object } = this.#request
    const { managedFields } = object.metadata
    if (managedFields === before) return
    try {
      decodeManagers(managedFields)
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
      if (before === undefined) delete object.metadata.managedFields
      else object.metadata.managedFields = before
      this.#view.changed()
      const text = `${INVALID_MANAGERS}: ${error.message}`
      if (call.warnings?.includes(text) === false) call.warnings.push(text)
    }
  }

  async #one(hook: Hook, matched: ServedResource, place: string): Promise<void> {
    const { audit } = this.#request.call
    const { repeats } = this.#memory
    const { configuration, name: webhook } = hook
    let mutated = false
    try {
      mutated = await recordWebhookCall(this.#request, hook, 'admit', () => this.#change(hook, matched, place))
    } catch (error) {
      if (!(error instanceof WebhookCallError)) throw error
      if (!hook.ignore) throw failedClosed(error)
      audit?.annotate(`failed-open.${MUTATION}${place}`, webhook)
      if (isPastDeadline(this.#request.call)) throw errors.timeout(TIMED_OUT)
    } finally {
      audit?.annotate(MUTATION + place, JSON.stringify({ configuration, webhook, mutated }))
    }
    if (mutated) {
      repeats.changed()
      this.#reinvocation.wanted = true
    }
    if (hook.reinvoked) repeats.invoked(hook.id)
  }

  /** Returns whether the object changed. @throws WebhookCallError, StatusError */
  async #change(hook: Hook, matched: ServedResource, place: string): Promise<boolean> {
    await this.#view.ready(matched)
    const callWebhook = () => this.#caller.call(hook, this.#view, matched, true)
    const { seat } = this.#request.call
    const verdict = await (seat === undefined ? callWebhook() : seat.without(callWebhook))
    if (verdict.patch.length === 0) return false
    if (verdict.patch.length >= LARGE) this.#request.call.large = true
    const pause = () => yieldIfLarge(this.#request.call)
    await pause()
    const operations = operationsOf(hook, verdict.patch)
    if (operations.length === 0) return false
    if (this.#view.in(matched).object === null) {
      const quotedName = JSON.stringify(hook.name)
      const what = 'attempted to modify the object, which is not supported for this operation'
      throw errors.internal(`admission webhook ${quotedName} ${what}`)
    }
    if (verdict.patchType !== 'JSONPatch') {
      throw new WebhookCallError(hook.name, `unsupported patch type ${JSON.stringify(verdict.patchType)}`)
    }
    const changed = await applyOperations(this.#view, matched, operations, pause)
    const { configuration, name: webhook } = hook
    const { audit } = this.#request.call
    // A patch is recorded even if it changed nothing.
    audit?.annotateBody(PATCH + place, () =>
      goJson({ configuration, webhook, patch: operations.map(inOrder), patchType: 'JSONPatch' }),
    )
    return changed
  }
}
