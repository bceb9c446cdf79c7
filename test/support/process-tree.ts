/** Follows the descendants of a test's own processes through /proc, also after their parents have exited. */
import { readFileSync } from 'node:fs'

export interface KnownProcess {
  readonly pid: number
  /** Tells the process from a later one with the same PID. */
  readonly startTime: string
}

function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'latin1')
  } catch {
    return ''
  }
}

/** Returns undefined for a process that has exited. */
function readStartTime(pid: number): string | undefined {
  const stat = read(pid, 'stat')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return fields[0] === 'Z' ? undefined : fields[19]
}

export const readTitle = ({ pid }: KnownProcess): string => read(pid, 'cmdline').replaceAll('\0', ' ').trim()
export const isAlive = ({ pid, startTime }: KnownProcess): boolean => readStartTime(pid) === startTime

/** Lists a process, and then its descendants. */
export function listTree(pid: number): KnownProcess[] {
  const startTime = readStartTime(pid)
  const children = read(pid, `task/${pid}/children`).match(/\d+/g) ?? []
  return startTime === undefined ? [] : [{ pid, startTime }, ...children.map(Number).flatMap(listTree)]
}

/** Skips the processes that have exited. */
export function signalAll(processes: readonly KnownProcess[], signal: NodeJS.Signals): void {
  for (const one of processes) {
    try {
      if (isAlive(one)) process.kill(one.pid, signal)
    } catch (error) {
      if (error.code !== 'ESRCH') throw error
    }
  }
}

/** Stops the processes, and returns the function that continues them. */
export function freeze(processes: readonly KnownProcess[]): () => void {
  signalAll(processes, 'SIGSTOP')
  return () => signalAll(processes, 'SIGCONT')
}
