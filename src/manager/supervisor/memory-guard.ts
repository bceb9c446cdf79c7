/**
 * Kills the process that is about to fill the manager's memory. Kubernetes would kill all processes of the container together,
 * and no heap limit bounds Buffers.
 */
import { readFileSync } from 'node:fs'
import { formatBytes } from '../../apiserver/registry/store-limit.ts'
import type { Clock } from '../../client/clock.ts'
import { findCgroupGauge } from '../../cluster/jobs/cgroup-memory.ts'
import { measureProcess } from '../../cluster/jobs/process-memory.ts'
import type { Log } from '../../controllers/contract.ts'
import type { WorkerProcess } from './worker-process.ts'

/** Below the share at which the other workers count as short of memory, and reject writes. */
const EXCESS_SHARE = 0.8
/** Resident memory exceeds the measured heap and buffers by fragmentation and garbage. */
const EXCESS_FACTOR = 1.25
/** From this share on, any excess counts. */
const FULL_SHARE = 0.92
/** Twice the speed at which a process can touch new memory. */
const GROWTH_BYTES_PER_MS = 4 << 20
const POLL_MS = { least: 10, most: 1000 } as const

export interface MeasuredWorker {
  readonly bytes: number
  readonly grantBytes: number
}

/** Returns the worker that is furthest above its grant, if memory is short enough for that. Pure. */
export function chooseVictim<T extends MeasuredWorker>(usedShare: number, workers: readonly T[]): T | undefined {
  if (usedShare < EXCESS_SHARE) return undefined
  const factor = usedShare < FULL_SHARE ? EXCESS_FACTOR : 1
  return workers
    .filter(({ bytes, grantBytes }) => bytes > grantBytes * factor)
    .toSorted((a, b) => b.bytes - b.grantBytes - (a.bytes - a.grantBytes))[0]
}

export interface MemoryGuardOptions {
  readonly limitBytes: number
  readonly clock: Clock
  readonly log: Log
  listWorkers(): readonly { readonly process: WorkerProcess; readonly grantBytes: number }[]
}

/** Polls faster as the headroom shrinks. Returns a function that stops it. */
export function startMemoryGuard(options: MemoryGuardOptions): () => void {
  const { limitBytes, clock } = options
  const readCgroupShare = findCgroupGauge()
  let isStopped = false
  const poll = async (): Promise<void> => {
    if (isStopped) return
    const measuring = options
      .listWorkers()
      .map(async (one) => ({ ...one, bytes: await measureProcess(one.process.pid) }))
    const workers = await Promise.all(measuring)
    const totalBytes = workers.reduce((sum, { bytes }) => sum + bytes, await measureProcess(process.pid))
    const usedShare = Math.max(totalBytes / limitBytes, readCgroupShare?.() ?? 0)
    const victim = chooseVictim(usedShare, workers)
    if (victim !== undefined) {
      const sizes = `${formatBytes(victim.bytes)} of memory instead of ${formatBytes(victim.grantBytes)}`
      victim.process.kill(`was killed, because it used ${sizes}`, 'OutOfMemory')
      await victim.process.exited
    } else if (usedShare >= FULL_SHARE) await killLargestChild(options)
    const headroomMs = ((FULL_SHARE - usedShare) * limitBytes) / GROWTH_BYTES_PER_MS
    clock.after(Math.min(POLL_MS.most, Math.max(POLL_MS.least, headroomMs)), () => void poll())
  }
  void poll()
  return () => void (isStopped = true)
}

/** A dedicated control plane or a job that is larger than every worker. Its worker reports the exit. */
async function killLargestChild({ listWorkers, log }: MemoryGuardOptions): Promise<void> {
  const workers = listWorkers().map((one) => one.process.pid)
  const measuring = workers.flatMap(listProcessTree).map(async (pid) => ({ pid, bytes: await measureProcess(pid) }))
  const [largest] = (await Promise.all(measuring)).toSorted((a, b) => b.bytes - a.bytes)
  if (largest === undefined || workers.includes(largest.pid)) return
  log.warn(
    `a child process of a worker uses ${formatBytes(largest.bytes)} and is killed, because the manager's memory is full`,
    {
      pid: largest.pid,
    },
  )
  try {
    process.kill(largest.pid, 'SIGKILL')
  } catch {
    // The process has exited.
  }
}

function listProcessTree(pid: number): number[] {
  try {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'latin1').match(/\d+/g) ?? []
    return [pid, ...children.map(Number).flatMap(listProcessTree)]
  } catch {
    return [pid]
  }
}
