/** Sizes the JavaScript heap for a container. V8's defaults would exceed a small limit and leave a large one unused. */
import { readFileSync } from 'node:fs'
import { getCompileCacheDir } from 'node:module'
import { totalmem } from 'node:os'
import { dirname, join } from 'node:path'

/** Returns the content of a file, or undefined if it does not exist. */
export type Read = (file: string) => string | undefined

const CONTROL_GROUPS = '/sys/fs/cgroup'

/**
 * Returns the memory limit in bytes of this process's cgroup and its ancestors, or undefined without cgroups. A
 * container sees its own cgroup as the root, so the path in /proc/self/cgroup may not exist in its mount.
 */
export function readMemoryLimit(read: Read): number | undefined {
  const groups = (read('/proc/self/cgroup') ?? '').split('\n').map((line) => line.split(':'))
  const first = groups.find(([, controllers]) => controllers?.split(',').includes('memory'))
  if (first !== undefined) {
    const base = join(CONTROL_GROUPS, 'memory')
    const stat = read(join(base, first[2]!, 'memory.stat')) ?? read(join(base, 'memory.stat'))
    return parseLimit(/^hierarchical_memory_limit (\d+)$/m.exec(stat ?? '')?.[1])
  }
  const second = groups.find(([number]) => number === '0')
  if (second === undefined) return undefined
  const limits: number[] = []
  for (let path = join('/', second[2]!); ; path = dirname(path)) {
    const limit = parseLimit(read(join(CONTROL_GROUPS, path, 'memory.max')))
    if (limit !== undefined) limits.push(limit)
    if (path === '/') return limits.length === 0 ? undefined : Math.min(...limits)
  }
}

/** Returns undefined for `max`, which means no limit. */
const parseLimit = (text: string | undefined): number | undefined =>
  text !== undefined && /^\d+\s*$/.test(text) ? Number(text) : undefined

const MIB = 1 << 20
/** The memory that an idle process uses outside its heap: code, threads and TLS. */
const NON_HEAP_BYTES = 96 * MIB
/** The heap's share of the remaining memory. Stored entries and response buffers are outside the heap. */
const HEAP_SHARE = 2 / 3
/** The smallest heap with which a manager starts. */
const MIN_HEAP_BYTES = 64 * MIB
/** V8's default semi-space size. V8 counts three semi-spaces towards the heap limit. */
const MAX_SEMI_SPACE_MIB = 32
const MIN_SEMI_SPACE_MIB = 4
/** By default V8 lets garbage grow the old generation to four times its live size. */
export const GROWTH_FLAG = '--heap-growing-percent=30'

/** With a fixed threshold, glibc returns each large buffer to the system instead of keeping its memory for the next one. */
export const MALLOC_ENV = { MALLOC_MMAP_THRESHOLD_: String(128 << 10) }

/** Returns V8's heap flags for a memory limit in bytes. */
export function buildHeapFlags(limit: number): string[] {
  const heap = Math.max(MIN_HEAP_BYTES, (limit - NON_HEAP_BYTES) * HEAP_SHARE) / MIB
  // One request can grow the young generation to its full size, which must be a small part of the limit.
  const half = Math.min(MAX_SEMI_SPACE_MIB, Math.max(MIN_SEMI_SPACE_MIB, 2 ** Math.floor(Math.log2(heap / 64))))
  return [`--max-old-space-size=${Math.floor(heap - 3 * half)}`, `--max-semi-space-size=${half}`]
}

/**
 * In a container with a memory limit, replaces this process with one whose heap fits the limit. Does nothing without a
 * limit or if a heap size was given. Call it before opening any file or socket.
 */
export function fitHeap(): void {
  // An IPC channel to the parent process would not survive execve.
  if (process.execve === undefined || process.send !== undefined || hasHeapSize(process.execArgv)) return
  const limit = readCgroupLimit()
  if (limit === undefined) return
  process.execve(
    process.execPath,
    [process.execPath, ...process.execArgv, ...buildHeapFlags(limit), GROWTH_FLAG, ...process.argv.slice(1)],
    buildServerEnv(),
  )
}

/** Whether these arguments of Node, or the environment, set the size of the heap. */
export function hasHeapSize(args: readonly string[]): boolean {
  return /--max[-_](old[-_]space|heap)[-_]size/.test([...args, process.env['NODE_OPTIONS'] ?? ''].join(' '))
}

/** Returns the environment of a Node process that serves in place of this one. */
export function buildServerEnv(): NodeJS.ProcessEnv {
  // Node returns the subdirectory of the cache for its own version.
  const cache = getCompileCacheDir()
  return { ...MALLOC_ENV, ...process.env, ...(cache !== undefined && { NODE_COMPILE_CACHE: dirname(cache) }) }
}

/** Returns the memory limit of this process's cgroup, if that is lower than the machine's memory. */
export function readCgroupLimit(): number | undefined {
  const limit = readMemoryLimit(readOptionalFile)
  return limit === undefined || limit >= totalmem() ? undefined : limit
}

function readOptionalFile(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8')
  } catch {
    return undefined
  }
}
