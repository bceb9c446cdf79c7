/** Measures and limits the memory of child processes. A container cannot create cgroups, so their parent polls. */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { findCgroupGauge } from './cgroup-memory.ts'

const HAS_PROC = process.platform === 'linux'
/** A process can touch about 2 MiB of new memory per millisecond. Without /proc, each poll starts a program. */
const POLL_MS = HAS_PROC ? 4 : 200
/** Kubernetes kills all processes of a container together, so a growing child must end before the kernel acts. */
const FULL_CGROUP_SHARE = 0.95
const CGROUP_CHECK_BYTES = 2 << 20

/** Returns the resident bytes of a process, on Linux without mapped files, or 0 after its exit. */
export async function measureProcess(pid: number): Promise<number> {
  try {
    if (!HAS_PROC) return Number((await promisify(execFile)('ps', ['-o', 'rss=', '-p', String(pid)])).stdout) * 1024
    return Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? 0) * 1024
  } catch {
    return 0
  }
}

/** Polls a process until the result is disposed. `onExcess` gets the exceeded limit, and must kill the process. */
export function limitProcessMemory(
  pid: number,
  limitBytes: number,
  onExcess: (limit: 'memory' | 'cgroup') => void,
  readCgroupShare: (() => number) | undefined = findCgroupGauge(),
): Disposable {
  preferForOomKill(pid)
  let checkedBytes = 0
  const check = (bytes: number): void => {
    if (bytes > limitBytes) return onExcess('memory')
    if (bytes < checkedBytes + CGROUP_CHECK_BYTES) return
    checkedBytes = bytes
    if ((readCgroupShare?.() ?? 0) > FULL_CGROUP_SHARE) onExcess('cgroup')
  }
  return setInterval(() => void measureProcess(pid).then(check), POLL_MS)
}

/** Makes the kernel kill this process before its parent when their cgroup is out of memory. */
export function preferForOomKill(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/oom_score_adj`, '1000')
  } catch {
    // The process has exited, or the system has no such setting.
  }
}
