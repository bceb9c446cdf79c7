/** A manager process on an embedded host, and the memory and CPU time that one action costs it. Needs Linux. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { resources } from '../../src/client/resources.ts'
import { slowness } from '../../src/machinery/time-fixture.ts'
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
const COLLECT = `process.on('message', () => { gc({ type: 'major', flavor: 'last-resort' }); process.send('') }).on('disconnect', () => process.exit())`
const SEARCH_FLAGS = [
  '--expose-gc',
  '--max-semi-space-size=4',
  '--heap-growing-percent=30',
  '--import',
  `data:text/javascript,${COLLECT}`,
]
/** Tenants may call the webhooks of the test, and nothing outside this machine. */
const CALL_FLAGS = ['--local-calls', '--allow-calls', '127.0.0.1/32']

export interface Cost {
  readonly bytes: number
  /** Scaled to the reference machine. */
  readonly cpuMs: number
}

export class Subject implements AsyncDisposable {
  host: ManagedHost
  #child
  #collectedBytes = 0

  /** In a cgroup the manager has default settings, and no garbage is collected for it. */
  static async start(cgroup?: MemoryCgroup): Promise<Subject> {
    const subject = new Subject()
    const host = (subject.host = await ManagedHost.start())
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    const args = ['manager', '--kubeconfig', host.path('kubeconfig'), '--data-dir', host.path('data'), ...CALL_FLAGS]
    const env = { ...process.env, PATH: `${host.path('bin')}:${process.env['PATH']}` }
    if (cgroup !== undefined) subject.#child = await cgroup.startTenantry(args, env)
    else {
      subject.#child = spawn(process.execPath, [...SEARCH_FLAGS, bin, ...args], {
        env: { ...env, MALLOC_MMAP_THRESHOLD_: String(128 << 10) },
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

  /** Includes the work of controllers and the syncer that follows the action. Kills a manager that exceeds the fatal cost. */
  async measure(act: () => Promise<unknown>, getFatal: () => Cost): Promise<Cost> {
    await this.#collectGarbage()
    writeFileSync(`/proc/${this.#child.pid}/clear_refs`, '5')
    const [bytes, cpuMs, scale] = [this.#readBytes('VmRSS'), this.#readCpuMs(), slowness()]
    let cost = { bytes: 0, cpuMs: 0 }
    let isDone = false
    const acting = act().finally(() => (isDone = true))
    acting.catch(() => undefined)
    for (let idle = 0; idle < 3; idle = isDone && !this.#isBusy() ? idle + 1 : 0) {
      await sleep(isDone && idle > 0 ? 3 : 15)
      const now = { bytes: this.#readBytes('VmHWM') - bytes, cpuMs: (this.#readCpuMs() - cpuMs) / scale }
      if (!this.isAlive) return { ...cost, bytes: Infinity }
      cost = now
      const fatal = getFatal()
      if (cost.bytes > fatal.bytes || cost.cpuMs > fatal.cpuMs) {
        this.#child.kill('SIGKILL')
        return cost
      }
    }
    await acting
    return cost
  }

  async #collectGarbage(): Promise<void> {
    if (!this.#child.connected || this.#readBytes('VmRSS') < this.#collectedBytes + GARBAGE_BYTES) return
    this.#child.send('')
    await once(this.#child, 'message')
    this.#collectedBytes = this.#readBytes('VmRSS')
  }

  #read(file: string): string {
    try {
      return readFileSync(`/proc/${this.#child.pid}/${file}`, 'utf8')
    } catch {
      return ''
    }
  }

  #readBytes(key: string): number {
    return Number(new RegExp(`^${key}:\\s+(\\d+)`, 'm').exec(this.#read('status'))?.[1] ?? 0) * 1024
  }

  /** Includes child processes that have exited, such as jobs. */
  #readCpuMs(): number {
    const ticks = this.#read('stat').split(') ').at(-1).split(' ').slice(11, 15)
    return ticks.reduce((sum, one) => sum + Number(one) * TICK_MS, 0)
  }

  #isBusy(): boolean {
    return readdirSync(`/proc/${this.#child.pid}/task`).some((id) => /\) [RD] /.test(this.#read(`task/${id}/stat`)))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await end(this.#child, 'SIGKILL')
    await this.host[Symbol.asyncDispose]()
  }
}
