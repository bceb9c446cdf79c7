/** How much JavaScript's heap may take in a container: V8 itself would let it outgrow a small one, and not fill a large one. */
import { readFileSync } from 'node:fs'
import { getCompileCacheDir } from 'node:module'
import { totalmem } from 'node:os'
import { dirname, join } from 'node:path'

/** The text of a file; undefined when there is none. */
export type Read = (file: string) => string | undefined

const CONTROL_GROUPS = '/sys/fs/cgroup'

/**
 * Bytes that the control group of this process may take, with those around it; undefined where control groups are not
 * known. A container sees its own group as the root, or not at all the path that it is said to be at.
 */
export function memoryLimit(read: Read): number | undefined {
  const groups = (read('/proc/self/cgroup') ?? '').split('\n').map((line) => line.split(':'))
  const first = groups.find(([, controllers]) => controllers?.split(',').includes('memory'))
  if (first !== undefined) {
    const base = join(CONTROL_GROUPS, 'memory')
    const stat = read(join(base, first[2]!, 'memory.stat')) ?? read(join(base, 'memory.stat'))
    return numberIn(/^hierarchical_memory_limit (\d+)$/m.exec(stat ?? '')?.[1])
  }
  const second = groups.find(([number]) => number === '0')
  if (second === undefined) return undefined
  const limits: number[] = []
  for (let path = join('/', second[2]!); ; path = dirname(path)) {
    const limit = numberIn(read(join(CONTROL_GROUPS, path, 'memory.max')))
    if (limit !== undefined) limits.push(limit)
    if (path === '/') return limits.length === 0 ? undefined : Math.min(...limits)
  }
}

/** `max` is no number. */
const numberIn = (text: string | undefined): number | undefined =>
  text !== undefined && /^\d+\s*$/.test(text) ? Number(text) : undefined

const MIB = 1 << 20
/** What a process has beside its heap before it holds anything: the program, threads, TLS. Bytes. */
const FIXED = 96 * MIB
/** Of the rest: stored entries and what is on its way to clients are outside of the heap. */
const SHARE = 2 / 3
/** Bytes that a manager does not start without. */
const LEAST = 64 * MIB
/** MiB; V8's own choice for each half of the room for young objects, of which it counts three. */
const LARGEST_HALF = 32

/** With a fixed threshold, glibc returns each large buffer to the system instead of keeping its memory for the next one. */
const MALLOC_ENV = { MALLOC_MMAP_THRESHOLD_: String(128 << 10) }

/** V8's flags for a process that may take so many bytes. */
export function heapFlags(limit: number): string[] {
  const heap = Math.max(LEAST, (limit - FIXED) * SHARE) / MIB
  const half = Math.min(LARGEST_HALF, 2 ** Math.floor(Math.log2(heap / 16)))
  return [`--max-old-space-size=${Math.floor(heap - 3 * half)}`, `--max-semi-space-size=${half}`]
}

/**
 * In a container with a memory limit this process starts again, as itself, with a heap that fits; elsewhere, or when it was
 * started with a size, nothing happens. To be called before anything is open.
 */
export function fitHeap(): void {
  const given = [...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' ')
  // A channel to the process that started this one would be lost.
  if (process.execve === undefined || process.send !== undefined || /--max[-_](old[-_]space|heap)[-_]size/.test(given))
    return
  const limit = readCgroupLimit()
  if (limit === undefined) return
  const cache = getCompileCacheDir()
  process.execve(
    process.execPath,
    [process.execPath, ...process.execArgv, ...heapFlags(limit), ...process.argv.slice(1)],
    { ...MALLOC_ENV, ...process.env, ...(cache !== undefined && { NODE_COMPILE_CACHE: dirname(cache) }) },
  )
}

/** Returns the memory limit of this process's cgroup, if that is lower than the machine's memory. */
export function readCgroupLimit(): number | undefined {
  const limit = memoryLimit(textOf)
  return limit === undefined || limit >= totalmem() ? undefined : limit
}

function textOf(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return undefined
  }
}
