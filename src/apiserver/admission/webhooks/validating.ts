/** ValidatingAdmissionWebhook: calls the matching validating webhooks concurrently. */
import { errors } from '../../../machinery/status.ts'
import type { ServedResource } from '../../contract.ts'
import type { AdmissionPlugin } from '../contract.ts'
import { RequestView } from '../match/request-view.ts'
import type { WebhookCaller } from './call.ts'
import { evaluateMatchConditions } from './conditions.ts'
import { isExempt } from './exempt.ts'
import { WebhookCallError, failedClosed } from './failure.ts'
import type { Hook } from './hook.ts'
import { matchByRules, matchBySelectors, getWebhooks } from './hook.ts'
import { recordWebhookCall } from './metrics.ts'
import { isPastDeadline, TIMED_OUT } from './deadline.ts'

const FAILED_OPEN = 'failed-open.validating.webhook.admission.k8s.io/'

interface Meant {
  readonly hook: Hook
  readonly matched: ServedResource
}

export function validatingWebhooks(caller: WebhookCaller): AdmissionPlugin {
  const configured = getWebhooks('validatingwebhookconfigurations')
  return {
    name: 'ValidatingAdmissionWebhook',
    handles: (_operation, info) => !isExempt(info),
    validate(request) {
      const hooks = configured.readFor(request)
      if (hooks.length === 0) return
      const view = new RequestView(request)
      if (!hooks.some((hook) => matchByRules(hook, view) !== undefined)) return
      return validate(caller, hooks, view)
    },
  }
}

/** @throws StatusError the first failure to arrive, once all webhooks have responded */
async function validate(caller: WebhookCaller, hooks: readonly Hook[], view: RequestView): Promise<void> {
  const meant: Meant[] = []
  for (const hook of hooks) {
    const matched = matchBySelectors(hook, view)
    if (matched === undefined) continue
    await view.ready(matched)
    if (await evaluateMatchConditions(hook, view, matched, 'validating')) meant.push({ hook, matched })
  }
  if (meant.length === 0) return
  const { call } = view.request
  if (isPastDeadline(call)) throw errors.timeout(TIMED_OUT)
  const wrong: unknown[] = []
  const callAll = async () => {
    await Promise.all(
      meant.map((each, index) =>
        callWebhook(caller, each, view, index).catch((error: unknown) => {
          wrong.push(error)
        }),
      ),
    )
  }
  await (call.seat === undefined ? callAll() : call.seat.without(callAll))
  if (wrong.length > 0) throw wrong[0]
}

async function callWebhook(
  caller: WebhookCaller,
  { hook, matched }: Meant,
  view: RequestView,
  index: number,
): Promise<void> {
  try {
    await recordWebhookCall(view.request, hook, 'validating', () => caller.call(hook, view, matched, false))
  } catch (error) {
    if (!(error instanceof WebhookCallError)) throw error
    if (!hook.ignore) throw failedClosed(error)
    view.request.call.audit?.annotate(`${FAILED_OPEN}round_0_index_${index}`, hook.name)
  }
}
