/** The flag that chooses the number of a manager's worker processes. */
import { availableParallelism } from 'node:os'
import { formatBytes } from '../../apiserver/registry/store-limit.ts'
import { computeMinLimitMiB, MAX_WORKERS } from '../../manager/memory/shares.ts'
import { CliError, exitCodes } from '../../operations/errors.ts'
import { readInteger, type Command, type Input } from '../command.ts'

const MAX_DEFAULT_PROCESSES = 4
const DEFAULT_BYTES_PER_WORKER = 2 ** 30

export const processesOption: Command['options'] = {
  processes: {
    type: 'string',
    value: 'N',
    description: 'number of shared worker processes under a supervisor; with 1, everything runs in one process',
    default: `one for each GiB of the memory limit, at most ${MAX_DEFAULT_PROCESSES}; without a limit, 2 in an installation, else 1`,
  },
}

export interface ProcessFacts {
  readonly memoryLimitBytes?: number | undefined
  /** Whether the store is in memory. */
  readonly isInMemory: boolean
  /** Whether the manager runs in the pod of an installation. */
  readonly isInstalled: boolean
}

/** Two workers contain a fault even on one core. */
export function chooseProcesses({ memoryLimitBytes, isInMemory, isInstalled }: ProcessFacts, cores: number): number {
  if (isInMemory) return 1
  if (memoryLimitBytes === undefined) return isInstalled ? 2 : 1
  const affordable = Math.max(1, Math.floor(memoryLimitBytes / DEFAULT_BYTES_PER_WORKER))
  return Math.min(affordable, MAX_DEFAULT_PROCESSES, Math.max(2, cores))
}

/** @throws CliError */
export function readProcesses(input: Input, facts: ProcessFacts): number {
  const workers = readInteger(input, 'processes', 1, MAX_WORKERS) ?? chooseProcesses(facts, availableParallelism())
  const { memoryLimitBytes: limitBytes = Infinity, isInMemory } = facts
  if (workers > 1 && isInMemory)
    throw new CliError(
      `--processes ${workers} needs a store that outlasts a worker`,
      exitCodes.usage,
      'Use --store sqlite or --store postgres, or --processes 1.',
    )
  if (workers > 1 && limitBytes < computeMinLimitMiB(workers) * 2 ** 20)
    throw new CliError(
      `--processes ${workers} leaves too little of the memory limit of ${formatBytes(limitBytes)} for virtual clusters`,
      exitCodes.usage,
      'Raise the memory limit, or lower --processes.',
    )
  return workers
}
