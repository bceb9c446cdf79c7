/** Measures and limits the memory of child processes. A container cannot create cgroups, so their parent polls. */
import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { promisify } from 'node:util'

const HAS_PROC = process.platform === 'linux'
/** A process can touch about 2 MiB of new memory per millisecond. Without /proc, each poll starts a program. */
const POLL_MS = HAS_PROC ? 4 : 200

/** Returns the resident bytes of a process, on Linux without mapped files, or 0 after its exit. */
export async function measureProcess(pid: number): Promise<number> {
  try {
    if (!HAS_PROC) return Number((await promisify(execFile)('ps', ['-o', 'rss=', '-p', String(pid)])).stdout) * 1024
    return Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? 0) * 1024
  } catch {
    return 0
  }
}

/** Reports the size of a process repeatedly, until the result is disposed. */
export function watchProcessMemory(pid: number, onSize: (bytes: number) => void): Disposable {
  preferForOomKill(pid)
  const timer = setInterval(() => void measureProcess(pid).then(onSize), POLL_MS)
  return { [Symbol.dispose]: () => clearInterval(timer) }
}

/** Makes the kernel kill this process before its parent when their cgroup is out of memory. */
export function preferForOomKill(pid: number): void {
  try {
    writeFileSync(`/proc/${pid}/oom_score_adj`, '1000')
  } catch {
    // The process has exited, or the system has no such setting.
  }
}
