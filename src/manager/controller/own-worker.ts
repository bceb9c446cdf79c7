/** What a reconciliation knows about `spec.worker`. supervisor/placement.ts moves the cluster. */
import type { ConditionUpdate } from '../api/reasons.ts'
import type { VirtualClusterSpec } from '../api/virtual-cluster.ts'
import { NO_MEMORY_MESSAGE } from '../api/worker.ts'
import type { Observed } from '../lifecycle/plan.ts'
import type { Coordinator } from '../replicas/coordinator.ts'

/** @param cluster `namespace/name` @param spec includes what the class supplies */
export function findMissingWorker(
  { worker, unplaced }: Pick<Coordinator, 'worker' | 'unplaced'>,
  cluster: string,
  spec: VirtualClusterSpec,
): Observed['missingWorker'] {
  if (spec.worker !== 'dedicated' || worker?.kind === 'dedicated') return undefined
  if (worker === undefined) return 'NoWorkers'
  return unplaced?.has(cluster) === true ? 'NoMemory' : 'Pending'
}

/** For a cluster that already ran in another worker when it asked for its own. */
export const SHARED_WORKER_CONDITION: ConditionUpdate = [
  'WorkerApplied',
  'False',
  'InsufficientMemory',
  `${NO_MEMORY_MESSAGE}. The virtual cluster keeps running beside others, but its next start waits for that memory`,
]
