/**
 * Measures the memory use of this process's cgroup. A manager and its dedicated control planes share one cgroup limit.
 */
import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { dirname, join } from 'node:path'

/** Returns the text of a file, or '' if there is none. */
type ReadFile = (path: string) => string

const ROOT = '/sys/fs/cgroup'

/**
 * Returns a function that reads the share of the cgroup's limit that the kernel cannot reclaim, or undefined if the cgroup
 * has no limit below the machine's memory. The page cache is left out, because it fills any limit and does no harm.
 */
export function findCgroupGauge(
  read: ReadFile = readOrEmpty,
  machineBytes: number = totalmem(),
): (() => number) | undefined {
  const groups = read('/proc/self/cgroup')
    .split('\n')
    .map((line) => line.split(':'))
  const v1 = groups.find(([, controllers]) => controllers?.split(',').includes('memory'))?.[2]
  const path = v1 ?? groups.find(([id]) => id === '0')?.[2]
  if (path === undefined) return undefined
  const [base, limitFile, used] =
    v1 === undefined
      ? [ROOT, 'memory.max', /^(?:anon|shmem|sock) (\d+)$/gm]
      : [join(ROOT, 'memory'), 'memory.limit_in_bytes', /^total_(?:rss|shmem) (\d+)$/gm]
  // A container sees its own cgroup as the root, whatever path /proc reports.
  for (let dir = join('/', path); ; dir = dirname(dir)) {
    const limitBytes = Number.parseInt(read(join(base, dir, limitFile)), 10)
    const stat = join(base, dir, 'memory.stat')
    if (limitBytes < machineBytes)
      return () => [...read(stat).matchAll(used)].reduce((sum, [, bytes]) => sum + Number(bytes), 0) / limitBytes
    if (dir === '/') return undefined
  }
}

export function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
