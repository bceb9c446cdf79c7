/**
 * Processes for dedicated control planes. Most of what one takes until it answers is the start of Node and of the program, which
 * depends on no cluster: so the next one is started ahead, and waits to be told what it is.
 *
 * Invariants: one process waits at most; it does only while others are in use, and for `LINGER` after the last of them; it has
 * seen nothing of any tenant; it keeps this process from ending no more than a timer without a reference does.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { getCompileCacheDir } from 'node:module'
import type { Socket } from 'node:net'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ENGINE_KEY } from '../../apiserver/authn/engine.ts'
import type { Clock } from '../../client/clock.ts'
import { ownFile } from '../../machinery/own-file.ts'
import type { Grant } from '../memory/grant.ts'

/** The first message to a process: what it is from now on. */
export interface Orders {
  /** `namespace/name` of the virtual cluster, for lists of processes. */
  readonly of: string
  /** Those of `tenantry cluster`. */
  readonly args: readonly string[]
  /** The memory that it may use at first. @default any amount */
  readonly grant?: Grant
}

export interface Started {
  readonly child: ChildProcess
  /** By which it knows its manager. */
  readonly key: string
}

export interface ProcessesOptions {
  readonly clock: Pick<Clock, 'after'>
  /** Starts a process that waits for its orders. `ahead`: they are not known yet. */
  start(ahead: boolean): Started
}

/** Milliseconds after a start before the next process is prepared: whoever asked for that one is using it now. */
export const AHEAD = 1000
/** Milliseconds for which one waits when no other is left. */
export const LINGER = 5 * 60_000

export class Processes {
  readonly #options: ProcessesOptions
  #spare: Started | undefined
  #used = 0
  #cancel: (() => void) | undefined
  #closed = false

  constructor(options: ProcessesOptions) {
    this.#options = options
  }

  /** A process that has got these orders. It is the caller's to end. */
  take(orders: Orders): Started {
    const started = this.#spare?.child.connected === true ? this.#spare : this.#options.start(false)
    const { child } = started
    this.#spare = undefined
    this.#cancel?.()
    hold(child, true)
    this.#used++
    child.once('close', () => {
      if (--this.#used === 0 && this.#spare !== undefined) this.#after(LINGER, () => this.#dismiss())
    })
    // Who cannot be told has ended, which its caller hears of.
    if (child.connected) child.send(orders, () => undefined)
    return started
  }

  /** One has become ready: the next one is prepared, unless more are started meanwhile. */
  prepare(): void {
    if (this.#spare !== undefined) return
    this.#after(AHEAD, () => {
      let spare: Started
      try {
        spare = this.#options.start(true)
      } catch {
        // As for want of memory. Who asks for the next one hears of it, if it is still so.
        return
      }
      this.#spare = spare
      hold(spare.child, false)
      // It is not replaced before another is asked for: what has ended this one may end the next.
      const lost = (): void => void (this.#spare === spare && (this.#spare = undefined))
      spare.child.on('error', lost).once('exit', lost)
      if (this.#used === 0) this.#after(LINGER, () => this.#dismiss())
    })
  }

  /** Ends the one that waits. */
  close(): void {
    this.#closed = true
    this.#cancel?.()
    this.#dismiss()
  }

  #after(delay: number, run: () => void): void {
    this.#cancel?.()
    if (!this.#closed) this.#cancel = this.#options.clock.after(delay, run)
  }

  #dismiss(): void {
    // It has nothing to put away.
    this.#spare?.child.kill('SIGKILL')
    this.#spare = undefined
  }
}

/** Whether a child keeps this process from ending. */
function hold(child: ChildProcess, yes: boolean): void {
  for (const handle of [child, child.channel, child.stdout as Socket | null]) handle?.[yes ? 'ref' : 'unref']()
}

/**
 * A process for one tenant should be small: little room for young objects. It has no optimizing compilers before there is a load,
 * but is not started without them (`cli/commands/cluster.ts`).
 */
const SMALL = ['--max-semi-space-size=2']
/** For the C library: one heap for all threads, whose free end goes back to the system. */
const SMALL_HEAP = { MALLOC_ARENA_MAX: '1', MALLOC_TRIM_THRESHOLD_: '131072' }

/** @param compiled where compiled code is kept, unless this process has a place for it */
export function startProcess(compiled: string, ahead: boolean): Started {
  // Of the published program it is a file of its own, see scripts/build/program.ts.
  const main = fileURLToPath(ownFile(import.meta.url, 'cli/dedicated')).replace(/\.js$/, '.cjs')
  // Node says where this version's part of the cache is.
  const cache = getCompileCacheDir()
  const key = randomBytes(32).toString('base64url')
  const env = {
    ...process.env,
    ...SMALL_HEAP,
    [ENGINE_KEY]: key,
    NODE_COMPILE_CACHE: cache === undefined ? compiled : dirname(cache),
  }
  const args = [...SMALL, main, ...(ahead ? ['--ahead'] : [])]
  // The channel is the child's leash too: however this process ends, the child sees it close.
  return { child: spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit', 'ipc'], env }), key }
}
