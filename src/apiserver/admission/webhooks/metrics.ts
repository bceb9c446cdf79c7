/** Records metrics of webhook calls by outcome. */
import { StatusError } from '../../../machinery/status.ts'
import type { WebhookCallResult, HookPass } from '../../metrics/admission.ts'
import type { AdmissionRequest } from '../contract.ts'
import { WebhookCallError } from './failure.ts'
import type { Hook } from './hook.ts'

/** Calls a webhook and records the call in the metrics. Errors are rethrown. */
export async function recordWebhookCall<T>(
  { state, operation, call }: AdmissionRequest,
  { name, ignore }: Pick<Hook, 'name' | 'ignore'>,
  type: HookPass,
  callWebhook: () => Promise<T>,
): Promise<T> {
  const metrics = state.metrics.admission
  const since = performance.now()
  const end = (code: number, rejected: boolean): WebhookCallResult => {
    const milliseconds = performance.now() - since
    if (call.latency !== undefined) call.latency.externalMs += milliseconds
    const called: WebhookCallResult = { name, type, operation, code, rejected, seconds: milliseconds / 1000 }
    metrics.called(called)
    return called
  }
  try {
    const result = await callWebhook()
    end(200, false)
    return result
  } catch (error) {
    if (error instanceof WebhookCallError) {
      const called = end(error.code, !ignore)
      if (ignore) metrics.failedOpen(name, type)
      else metrics.rejected(called, 'calling_webhook_error')
    } else if (error instanceof StatusError) {
      metrics.rejected(end(error.code, true), 'no_error')
    } else metrics.rejected(end(0, true), 'apiserver_internal_error')
    throw error
  }
}
