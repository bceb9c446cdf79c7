/** Calls one admission webhook and interprets its response. */
import { DecodeError } from '../../../machinery/codec/error.ts'
import type { ServedResource } from '../../contract.ts'
import type { Dialer } from '../../dial/contract.ts'
import { postJson } from '../../dial/post.ts'
import type { RequestView } from '../match/request-view.ts'
import { InvalidResponseError, parseWebhookResponse } from './response.ts'
import type { WebhookResponse } from './response.ts'
import { StatusError } from '../../../machinery/status.ts'
import { WebhookCallError, denial, dryRunUnsupported } from './failure.ts'
import type { Hook } from './hook.ts'
import { encodeAdmissionReview } from './review.ts'
import { addWarning } from '../../add-warning.ts'

export interface WebhookCallerOptions {
  readonly dialer: Dialer
  readonly uuid: () => string
}

/** Maximum response size in bytes: a base64 patch as large as the largest object, plus the envelope. */
const MAX_RESPONSE_BYTES = 5 * 1024 * 1024

export class WebhookCaller {
  readonly #options: WebhookCallerOptions

  constructor(options: WebhookCallerOptions) {
    this.#options = options
  }

  /**
   * Calls the webhook and copies its warnings and audit annotations. Returns only if it allows the request.
   * @throws StatusError when the webhook denies the request or does not support dry runs; WebhookCallError; the
   * signal's reason
   */
  async call(hook: Hook, view: RequestView, matched: ServedResource, mutating: boolean): Promise<WebhookResponse> {
    const { call } = view.request
    if (call.dryRun === true && !hook.dryRun) throw dryRunUnsupported(hook.name)
    const { version } = hook
    if (version === undefined) {
      const why = 'webhook does not accept known AdmissionReview versions (v1, v1beta1)'
      throw new WebhookCallError(hook.name, `could not create admission objects: ${why}`, 400)
    }
    const verdict = await this.#verdict(hook, view, matched, { uid: this.#options.uuid(), version, mutating })
    for (const [key, value] of verdict.annotations) call.audit?.annotate(`${hook.name}/${key}`, value)
    for (const text of verdict.warnings) {
      addWarning(call.warnings, text)
    }
    if (!verdict.allowed) throw denial(hook.name, verdict.status)
    return verdict
  }

  async #verdict(
    hook: Hook,
    view: RequestView,
    matched: ServedResource,
    expected: Parameters<typeof parseWebhookResponse>[1],
  ): Promise<WebhookResponse> {
    const { signal } = view.request.call
    let review: Record<string, unknown>
    try {
      review = await postJson(this.#options.dialer, {
        destination: hook.destination,
        ...(hook.caBundle === undefined ? {} : { caBundle: hook.caBundle }),
        body: encodeAdmissionReview(expected.version, expected.uid, view, matched),
        timeout: this.#timeout(hook, view),
        maxResponseBytes: MAX_RESPONSE_BYTES,
        ...(signal === undefined ? {} : { signal }),
      })
    } catch (error) {
      signal?.throwIfAborted()
      const code = error instanceof StatusError ? error.code : undefined
      throw new WebhookCallError(hook.name, `failed to call webhook: ${(error as Error).message}`, code)
    }
    try {
      return parseWebhookResponse(review, expected)
    } catch (error) {
      if (error instanceof DecodeError) {
        throw new WebhookCallError(hook.name, `failed to call webhook: ${error.message}`)
      }
      if (!(error instanceof InvalidResponseError)) throw error
      throw new WebhookCallError(hook.name, `received invalid webhook response: ${error.message}`)
    }
  }

  /** A webhook call may not outlast the request that it admits. */
  #timeout(hook: Hook, { request }: RequestView): number {
    const { deadline } = request.call
    return deadline === undefined ? hook.timeout : Math.max(1, Math.min(hook.timeout, deadline - performance.now()))
  }
}
