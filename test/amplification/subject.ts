/** A manager process on an embedded host, and what one action costs it. Needs Linux. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { resources } from '../../src/client/resources.ts'
import { slowness, spent } from '../../src/machinery/time-fixture.ts'
import { at, ManagedHost } from '../support/managers.ts'
import type { MemoryCgroup } from '../support/memory-cgroup.ts'
import { goProgram } from '../support/programs.ts'
import { Session } from '../support/session.ts'
import { bin, end } from '../support/tenantry.ts'

export const MIB = 1 << 20
/** The unit of the CPU times in /proc. */
const TICK_MS = 10
/** Garbage of earlier actions would hide the memory of the next one, so it is collected from this size on. */
const GARBAGE_BYTES = 24 * MIB
const SEARCH_FLAGS = [
  '--expose-gc',
  '--max-semi-space-size=4',
  '--heap-growing-percent=30',
  `--import=${import.meta.resolve('./probe.ts')}`,
]
/** The test process, which runs the host, counts as idle below this CPU time between two samples. */
const HOST_IDLE_MS = 3
/** A dedicated control plane is not measured, but the manager may still get work from it. It is awaited for this many samples. */
const CHILD_SAMPLES = 200
/** A main thread that has not ticked for this CPU time is in the middle of a block. */
const BLOCKED_MS = 50
const BLOCKS_FILE = 'blocks'
/** Tenants may call the webhooks of the test, and nothing outside this machine. */
const CALL_FLAGS = ['--local-calls', '--allow-calls', '127.0.0.1/32']

export interface Cost {
  readonly bytes: number
  /** Scaled to the reference machine. */
  readonly cpuMs: number
  /** The longest time for which the event loop was blocked, in the same unit. It is not measured in a cgroup. */
  readonly blockMs: number
}

export const MEASURES = ['bytes', 'cpuMs', 'blockMs'] as const

export interface SubjectOptions {
  /** In a cgroup the manager has default settings and no probe, so no garbage is collected for it. */
  readonly cgroup?: MemoryCgroup
  /** The `tenantry` program. @default the one under test */
  readonly program?: string
  readonly nodeFlags?: readonly string[]
  readonly managerFlags?: readonly string[]
}

export class Subject implements AsyncDisposable {
  host: ManagedHost
  #child
  #collectedBytes = 0

  static async start({
    cgroup,
    program = bin,
    nodeFlags = [],
    managerFlags = [],
  }: SubjectOptions = {}): Promise<Subject> {
    const subject = new Subject()
    const host = (subject.host = await ManagedHost.start())
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    const args = ['manager', '--kubeconfig', host.path('kubeconfig'), '--data-dir', host.path('data'), ...CALL_FLAGS]
    const env = { ...process.env, PATH: `${host.path('bin')}:${process.env['PATH']}` }
    if (cgroup !== undefined) subject.#child = await cgroup.startTenantry(args, env)
    else {
      subject.#child = spawn(process.execPath, [...SEARCH_FLAGS, ...nodeFlags, program, ...args, ...managerFlags], {
        env: { ...env, MALLOC_MMAP_THRESHOLD_: String(128 << 10), TENANTRY_TEST_BLOCKS: host.path(BLOCKS_FILE) },
        stdio: ['ignore', 'pipe', 'ignore', 'ipc'],
      })
      await Promise.race([once(subject.#child.stdout, 'data'), once(subject.#child, 'exit')])
    }
    return subject
  }

  /** Puts Helm on the manager's PATH. */
  provideHelm(): void {
    if (existsSync(this.host.path('bin'))) return
    const helm = goProgram('helm4')
    assert.ok(helm, 'an input with a chart needs Go to build Helm')
    mkdirSync(this.host.path('bin'))
    symlinkSync(helm, this.host.path('bin/helm'))
  }

  get isAlive(): boolean {
    return !this.#child.killed && this.#readBytes('VmRSS') > 0
  }

  async readKubeconfig(name: string): Promise<string> {
    const { status } = await this.host.phase(name, 'Running')
    const secret = await this.host.client.get(resources.secrets, status.kubeconfigSecret, at)
    return Buffer.from(secret.data.kubeconfig, 'base64').toString()
  }

  async connect(name: string): Promise<Session> {
    const session = new Session(await this.readKubeconfig(name), { quiet: true })
    await session.must('/api/v1/namespaces/default')
    return session
  }

  /**
   * Includes the work of controllers and the syncer that follows the action. Kills a manager that exceeds the fatal cost.
   * @param followCpuMs the CPU time after which the work that follows is no longer awaited
   */
  async measure(act: () => Promise<unknown>, getFatal: () => Cost, followCpuMs = Infinity): Promise<Cost> {
    await this.#collectGarbage()
    writeFileSync(`/proc/${this.#child.pid}/clear_refs`, '5')
    writeFileSync(this.host.path(BLOCKS_FILE), '')
    const [bytes, cpuMs, mainMs, scale] = [this.#readBytes('VmRSS'), this.#readCpuMs(), this.#readMainMs(), slowness()]
    let cost = { bytes: 0, cpuMs: 0, blockMs: 0 }
    let isDone = false
    const acting = act().finally(() => (isDone = true))
    acting.catch(() => undefined)
    for (let [idle, childSamples, doneCpuMs] = [0, 0, 0]; idle < 3;) {
      const hostMs = spent()
      await sleep(isDone && idle > 0 ? 3 : 15)
      const isHostBusy = spent() - hostMs > HOST_IDLE_MS
      const block = this.#readBlocks(mainMs)
      const now = {
        bytes: this.#readBytes('VmHWM') - bytes,
        cpuMs: (this.#readCpuMs() - cpuMs) / scale,
        blockMs: Math.max(block.longestMs, block.currentMs) / scale,
      }
      if (!this.isAlive) return { ...cost, bytes: Infinity }
      cost = now
      const fatal = getFatal()
      if (MEASURES.some((measure) => cost[measure] > fatal[measure])) {
        this.#kill()
        return cost
      }
      if (!isDone) doneCpuMs = cost.cpuMs
      if (cost.cpuMs - doneCpuMs > followCpuMs && block.currentMs < BLOCKED_MS) break
      const isChildBusy = () => this.#listChildren().some(isBusy) && childSamples++ < CHILD_SAMPLES
      idle = isDone && !isHostBusy && !isBusy(this.#child.pid) && !isChildBusy() ? idle + 1 : 0
    }
    await acting
    return cost
  }

  /** @param startMs the CPU time of the main thread when the file was emptied */
  #readBlocks(startMs: number): { longestMs: number; currentMs: number } {
    if (!this.#child.connected) return { longestMs: 0, currentMs: 0 }
    // The time is read first, so that a tick in between cannot look like a block.
    const nowMs = this.#readMainMs()
    const lines = readFileSync(this.host.path(BLOCKS_FILE), 'utf8').split('\n').slice(0, -1)
    const ticks = lines.map((line) => line.split(' ').map(Number))
    return {
      longestMs: Math.max(0, ...ticks.map(([, blockMs]) => blockMs)),
      currentMs: nowMs - (ticks.at(-1)?.[0] ?? startMs),
    }
  }

  async #collectGarbage(): Promise<void> {
    if (!this.#child.connected || this.#readBytes('VmRSS') < this.#collectedBytes + GARBAGE_BYTES) return
    this.#child.send('')
    await once(this.#child, 'message')
    this.#collectedBytes = this.#readBytes('VmRSS')
  }

  #readBytes(key: string): number {
    return Number(new RegExp(`^${key}:\\s+(\\d+)`, 'm').exec(readProc(`${this.#child.pid}/status`))?.[1] ?? 0) * 1024
  }

  /** Includes child processes that have exited, such as jobs. */
  #readCpuMs(): number {
    return sumCpuMs(`${this.#child.pid}/stat`, 4)
  }

  #readMainMs(): number {
    return sumCpuMs(`${this.#child.pid}/task/${this.#child.pid}/stat`, 2)
  }

  #listChildren(): number[] {
    const { pid } = this.#child
    return readProc(`${pid}/task/${pid}/children`).split(' ').filter(Boolean).map(Number)
  }

  /** A dedicated control plane that is blocked would not notice the exit of its manager. */
  #kill(): void {
    const children = this.#listChildren()
    this.#child.kill('SIGKILL')
    for (const pid of children)
      try {
        process.kill(pid, 'SIGKILL')
      } catch {
        // The child has exited by itself.
      }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.isAlive) this.#kill()
    await end(this.#child, 'SIGKILL')
    await this.host[Symbol.asyncDispose]()
  }
}

/** Returns an empty string for a process that has exited. */
function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    return ''
  }
}

/** Adds the first of the times in user and kernel mode, and of the same two for exited children. */
function sumCpuMs(path: string, count: number): number {
  const ticks = readProc(path)
    .split(') ')
    .at(-1)
    .split(' ')
    .slice(11, 11 + count)
  return ticks.reduce((sum, one) => sum + Number(one) * TICK_MS, 0)
}

function isBusy(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((id) => /\) [RD] /.test(readProc(`${pid}/task/${id}/stat`)))
  } catch {
    return false
  }
}
