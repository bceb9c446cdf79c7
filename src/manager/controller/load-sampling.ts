/** Samples the load of the virtual clusters with `spec.engine: auto`, and reconciles those whose engine should change. */
import { forEachInBatches } from '../../client/batches.ts'
import { every } from '../../client/clock.ts'
import { equalJson } from '../../machinery/equality.ts'
import { addSample, AUTO_ENGINE, chooseEngine } from '../lifecycle/auto-engine.ts'
import type { ClusterRuntime } from '../runtime/cluster-runtime.ts'
import type { ReconcileContext } from '../runtime/context.ts'
import { observeEngine } from './observe.ts'

type SamplingContext = Pick<ReconcileContext, 'runtimes' | 'clock' | 'transfers'>

/** Starts one timer for all virtual clusters. Returns a function that stops it. */
export function startLoadSampling(context: SamplingContext): () => void {
  return every(context.clock, AUTO_ENGINE.sampleIntervalMs, () => {
    const due = context.runtimes.list().filter(needsSample)
    void forEachInBatches(due, (runtime) => needsSample(runtime) && sample(context, runtime))
  })
}

/** A control plane that is not in memory disturbs no other, so it matters only while it waits for a move. */
function needsSample({ target: { autoChoice, engineFailure }, state, plane }: ClusterRuntime): boolean {
  if (autoChoice === undefined || state !== 'Serving' || plane === undefined) return false
  return plane.isDormant !== true || autoChoice.name === 'dedicated' || engineFailure !== undefined
}

async function sample(context: SamplingContext, runtime: ClusterRuntime): Promise<void> {
  const running = runtime.running!
  const load = await running.plane.sampleLoad()
  running.load = addSample(running.load, load, context.clock.steady())
  const { autoChoice: wanted, engineFailure: failure } = runtime.target
  if (runtime.running !== running || wanted === undefined) return
  const facts = observeEngine(context, runtime, wanted)
  if (!equalJson(chooseEngine(facts), wanted) || (failure !== undefined && !facts.hasFailed)) runtime.enqueue()
}
