/** What the status of a VirtualCluster says about its stored data. */
import { formatBytes } from '../../apiserver/registry/store-limit.ts'
import type { ConditionUpdate } from '../api/reasons.ts'
import type { VirtualClusterStatus } from '../api/virtual-cluster.ts'

export interface StoreStatus {
  readonly store: NonNullable<VirtualClusterStatus['store']>
  /** The condition StorePressure, or nothing while there is room. */
  readonly findings: readonly ConditionUpdate[]
}

export interface StoreFacts {
  readonly storedBytes: number
  readonly limitBytes: number
  /** The used share of the room that the manager's budget leaves to the cluster; 1 if its writes are rejected. */
  readonly budgetShare: number
}

/** The used share of a limit from which the condition is set. */
const WARNING_SHARE = 0.8
const MIB = 1 << 20
/** With less room than this, or than a twentieth of the limit, a large Secret no longer fits. */
const FULL_BYTES = 1.5 * MIB

/** Usage is rounded up to about a hundredth of the limit, at most 1Mi, so that few writes change the status. */
export function describeStore({ storedBytes, limitBytes, budgetShare }: StoreFacts): StoreStatus {
  const step = Math.min(MIB, 2 ** Math.max(10, Math.floor(Math.log2(limitBytes / 64))))
  const used = Math.ceil(storedBytes / step) * step
  const store = { used: formatExactly(used), limit: formatExactly(limitBytes) }
  const usage = `the virtual cluster stores ${formatBytes(used)} of its limit of ${formatBytes(limitBytes)}`
  const raiseLimit = 'Delete objects, or raise spec.storeLimit'
  const raiseMemory = "Delete objects, pause virtual clusters, or raise the manager's memory limit"
  const report = (
    reason: Extract<ConditionUpdate, readonly ['StorePressure', ...unknown[]]>[2],
    message: string,
  ): StoreStatus => ({
    store,
    findings: [['StorePressure', 'True', reason, message]],
  })
  if (limitBytes - storedBytes < Math.min(FULL_BYTES, limitBytes / 20))
    return report('LimitReached', `${usage}; writes that add data are rejected. ${raiseLimit}`)
  if (budgetShare >= 1)
    return report(
      'BudgetExhausted',
      `${usage}, but the manager's memory budget is used up; writes that add data are rejected. ${raiseMemory}`,
    )
  if (storedBytes >= limitBytes * WARNING_SHARE)
    return report('NearLimit', `${usage}; at the limit, writes that add data are rejected. ${raiseLimit}`)
  if (budgetShare >= WARNING_SHARE)
    return report('NearBudget', `${usage}, and the manager's memory budget is nearly used up. ${raiseMemory}`)
  return { store, findings: [] }
}

/** Formats bytes as a quantity without rounding. */
function formatExactly(bytes: number): string {
  for (const [unit, size] of [
    ['Gi', 2 ** 30],
    ['Mi', MIB],
    ['G', 1e9],
    ['M', 1e6],
    ['Ki', 1024],
  ] as const)
    if (bytes > 0 && bytes % size === 0) return `${bytes / size}${unit}`
  return String(bytes)
}
