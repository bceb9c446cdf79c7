/**
 * Child processes for dedicated control planes. Most of the startup time goes to loading Node and the program, which
 * does not depend on the cluster. So a spare process is started in advance and waits for its settings.
 *
 * Invariants: there is at most one spare. It exists only while other processes are in use, and for `SPARE_LINGER_MS`
 * after the last one exits. It has seen no tenant's data. It never keeps the manager's process from exiting.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { getCompileCacheDir } from 'node:module'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Clock } from '../../../../client/clock.ts'
import { preferForOomKill } from '../../../../cluster/jobs/process-memory.ts'
import { ownFile } from '../../../../machinery/own-file.ts'
import { CHILD_LINK_FD } from '../../remote/protocol.ts'

export interface ProcessPoolOptions {
  readonly clock: Pick<Clock, 'after'>
  /** Starts a process that waits for its settings. `ahead` is true for a spare. */
  start(ahead: boolean): ChildProcess
}

/** The delay between a start and the next spare, which leaves the CPU to the first requests of the new cluster. */
export const SPARE_DELAY_MS = 1000
/** How long a spare is kept after the last control plane has exited. */
export const SPARE_LINGER_MS = 5 * 60_000

export class ProcessPool {
  readonly #options: ProcessPoolOptions
  #spare: ChildProcess | undefined
  #used = 0
  #cancel: (() => void) | undefined
  #closed = false

  constructor(options: ProcessPoolOptions) {
    this.#options = options
  }

  /** Assigns the spare or a new process to a cluster. The caller must stop the process. */
  take(): ChildProcess {
    const child = this.#spare?.connected === true ? this.#spare : this.#options.start(false)
    this.#spare = undefined
    this.#cancel?.()
    setKeepsAlive(child, true)
    this.#used++
    child.once('close', () => {
      if (--this.#used === 0 && this.#spare !== undefined) this.#after(SPARE_LINGER_MS, () => this.#stopSpare())
    })
    return child
  }

  /** Called when a process is ready. Schedules the next spare; a start in the meantime cancels that. */
  prepare(): void {
    if (this.#spare !== undefined) return
    this.#after(SPARE_DELAY_MS, () => {
      let spare: ChildProcess
      try {
        spare = this.#options.start(true)
      } catch {
        // For example, out of memory. If the problem persists, the next `take` reports it.
        return
      }
      this.#spare = spare
      setKeepsAlive(spare, false)
      // A spare that dies is not replaced before the next `take`, because its replacement might die in the same way.
      const lost = (): void => void (this.#spare === spare && (this.#spare = undefined))
      spare.on('error', lost).once('exit', lost)
      if (this.#used === 0) this.#after(SPARE_LINGER_MS, () => this.#stopSpare())
    })
  }

  /** Stops the spare. */
  close(): void {
    this.#closed = true
    this.#cancel?.()
    this.#stopSpare()
  }

  #after(delay: number, run: () => void): void {
    this.#cancel?.()
    if (!this.#closed) this.#cancel = this.#options.clock.after(delay, run)
  }

  #stopSpare(): void {
    // A spare has nothing to clean up.
    this.#spare?.kill('SIGKILL')
    this.#spare = undefined
  }
}

/** Returns undefined if the process could not be created. */
export const getLinkSocket = (child: ChildProcess): Socket | undefined =>
  child.stdio?.[CHILD_LINK_FD] as Socket | undefined

/** Sets whether a child keeps this process from exiting. */
function setKeepsAlive(child: ChildProcess, yes: boolean): void {
  for (const handle of [child, child.channel, getLinkSocket(child)]) handle?.[yes ? 'ref' : 'unref']()
}

/**
 * A small young generation keeps a single-tenant process small. The optimizing compilers are disabled at run time until
 * there is load, not by a flag here (`serving/control-plane-child.ts`).
 */
const SMALL_NODE_FLAGS = ['--max-semi-space-size=2']
/** Makes glibc use one arena for all threads, and return the free top of the heap to the system. */
const SMALL_HEAP_ENV = { MALLOC_ARENA_MAX: '1', MALLOC_TRIM_THRESHOLD_: '131072' }

/** @param compiled the compile cache directory, used unless this process has one */
export function startProcess(compiled: string, ahead: boolean): ChildProcess {
  // In the published build this is a separate file; see scripts/build/program.ts.
  const main = fileURLToPath(ownFile(import.meta.url, 'cli/dedicated')).replace(/\.js$/, '.cjs')
  // Node returns the subdirectory of the cache for its own version.
  const cache = getCompileCacheDir()
  const env = {
    ...process.env,
    ...SMALL_HEAP_ENV,
    NODE_COMPILE_CACHE: cache === undefined ? compiled : dirname(cache),
  }
  const args = [...SMALL_NODE_FLAGS, main, ...(ahead ? ['--ahead'] : [])]
  // The IPC channel only passes sockets. The link closes however this process exits, and the child then exits too.
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc', 'overlapped'], env })
  if (child.pid !== undefined) preferForOomKill(child.pid)
  return child
}
