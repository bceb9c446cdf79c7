/** Creates the memory budget of a manager and connects it to the process: its limit and its monitor. */
import { totalmem } from 'node:os'
import type { Runtime } from '../../cluster/runtime/runtime.ts'
import { memoryPressure } from '../../store/pressure.ts'
import { MemoryBudget, type BudgetOptions } from './budget.ts'
import { DEFAULT_STORE_LIMIT, parseBytes } from '../api/store-limit.ts'

/** Without a cgroup limit, Node answers 0 or the largest number. */
export const readAvailableBytes = (): number => Math.min(process.constrainedMemory() || Infinity, totalmem())

export function createBudget(
  runtime: Runtime,
  limits: Pick<BudgetOptions, 'getCeilingBytes'> & {
    readonly storeLimitBytes: number | undefined
    readonly memoryLimitBytes: number | undefined
  },
  onChange: BudgetOptions['onChange'],
): MemoryBudget {
  const budget = new MemoryBudget({
    memoryLimitBytes: limits.memoryLimitBytes ?? readAvailableBytes(),
    storeLimitBytes: limits.storeLimitBytes ?? parseBytes(DEFAULT_STORE_LIMIT)!,
    clock: runtime.clock,
    isShort: () => memoryPressure.isHigh,
    getCeilingBytes: limits.getCeilingBytes,
    onChange,
  })
  runtime.monitorMemory(() => budget.thresholdBytes)
  return budget
}
