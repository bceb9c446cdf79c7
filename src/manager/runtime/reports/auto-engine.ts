/** `status.engine` and the condition EngineChosen. */
import { formatBytes } from '../../../apiserver/registry/store-limit.ts'
import type { EngineChoice, EngineStatus } from '../../api/auto-engine.ts'
import type { ConditionUpdate } from '../../api/reasons.ts'
import { AUTO_ENGINE } from '../../lifecycle/auto-engine.ts'
import { shortenCause } from '../../lifecycle/target.ts'
import type { Running } from '../cluster-runtime.ts'
import type { Subject } from '../context.ts'

const CAUSES: Readonly<Record<EngineChoice['reason'], string>> = {
  Quiet: 'because the virtual cluster has not been persistently busy or large',
  Busy: 'because the virtual cluster has been persistently busy',
  Large: `because the virtual cluster is large; a cluster moves at ${formatBytes(AUTO_ENGINE.largeBytes)} of data and can return below ${formatBytes(AUTO_ENGINE.smallBytes)}`,
  Kept: `until the virtual cluster has been quiet for ${AUTO_ENGINE.quietMs / 60_000} minutes`,
  Required: 'because of spec.kubernetes or a quarantine',
}

/** Returns undefined without `spec.engine: auto`. */
export function describeEngine(
  { object, runtime }: Subject,
  { engine }: Running,
): { readonly choice: EngineStatus; readonly condition: ConditionUpdate } | undefined {
  if (object.spec.engine !== 'auto') return undefined
  const { autoChoice: wanted = { name: 'dedicated', reason: 'Required' }, engineFailure: failure } = runtime.target
  if (failure !== undefined) {
    const reason =
      failure.kind === 'NoMemory' || failure.kind === 'NoMemoryToMove' ? 'InsufficientMemory' : 'StartFailed'
    const message = `the control plane stays packed, because no dedicated one can start: ${shortenCause(failure.problem ?? failure.message)}. The manager tries again after ${AUTO_ENGINE.retryMs / 60_000} minutes`
    return {
      choice: { name: 'packed', reason },
      condition: ['EngineChosen', 'False', reason, message],
    }
  }
  if (engine !== wanted.name) {
    const message =
      'the control plane stays packed until the pod of a dedicated one is ready; see the condition ControlPlanePod'
    return {
      choice: { name: 'packed', reason: 'WaitingForPod' },
      condition: ['EngineChosen', 'False', 'WaitingForPod', message],
    }
  }
  const message = `the control plane is ${engine} ${CAUSES[wanted.reason]}`
  return { choice: wanted, condition: ['EngineChosen', 'True', wanted.reason, message] }
}
