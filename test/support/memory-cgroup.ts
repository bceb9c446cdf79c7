/** A cgroup with a memory limit and no swap, and `tenantry` commands in it. */
import { spawn, type ChildProcess } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from './eventually.ts'
import { makeCgroups, parseHierarchies, removeCgroups } from './node/cgroups.ts'
import { bin } from './tenantry.ts'

/** Returns why no cgroup can be created here, for the `skip` option. @throws Error with CI=true */
export function skipWithoutCgroups(): string | false {
  if (process.platform === 'linux' && process.getuid?.() === 0) return false
  const reason = 'needs Linux and root, to create a cgroup'
  if (process.env['CI'] === 'true') throw new Error(reason)
  return reason
}

export class MemoryCgroup implements AsyncDisposable {
  readonly #name = `tenantry-memory-${randomUUID()}`
  readonly #dir: string
  readonly #version: 1 | 2
  readonly #sampler = setInterval(() => this.#sample(), 50)
  /** The most anonymous memory that was seen. The cgroup's own peak includes the page cache, which fills any limit. */
  peakBytes = 0

  constructor(limitBytes: number) {
    makeCgroups(this.#name)
    const { version, dirs } = parseHierarchies(readFileSync('/proc/self/mountinfo', 'utf8'))
    const [limit, swap] =
      version === 1 ? ['memory.limit_in_bytes', 'memory.memsw.limit_in_bytes'] : ['memory.max', 'memory.swap.max']
    this.#version = version
    this.#dir = dirs.map((dir) => join(dir, this.#name)).find((dir) => existsSync(join(dir, limit)))!
    writeFileSync(join(this.#dir, limit), String(limitBytes))
    if (existsSync(join(this.#dir, swap))) writeFileSync(join(this.#dir, swap), String(version === 1 ? limitBytes : 0))
  }

  /** Starts a command and resolves with its first output. Its standard error goes to that of the test. */
  async startTenantry(args: readonly string[], env = process.env): Promise<ChildProcess> {
    const script = 'echo $$ > "$0" && exec "$@"'
    const child = spawn('sh', ['-c', script, join(this.#dir, 'cgroup.procs'), process.execPath, bin, ...args], {
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const ready = await Promise.race([
      once(child.stdout, 'data').then(() => true),
      once(child, 'exit').then(() => false),
    ])
    if (!ready) throw new Error(`tenantry ${args.join(' ')} exited with ${child.signalCode ?? child.exitCode}`)
    return child
  }

  /** How many processes the kernel has killed for lack of memory. */
  get oomKills(): number {
    return this.#read(this.#version === 1 ? 'memory.oom_control' : 'memory.events', 'oom_kill')
  }

  /** Kills the processes of this cgroup. */
  async killAll(): Promise<void> {
    await eventually('the cgroup is empty', () => {
      const pids = readFileSync(join(this.#dir, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean)
      for (const pid of pids) process.kill(Number(pid), 'SIGKILL')
      return pids.length === 0
    })
  }

  #sample(): void {
    this.peakBytes = Math.max(this.peakBytes, this.#read('memory.stat', this.#version === 1 ? 'total_rss' : 'anon'))
  }

  #read(file: string, key: string): number {
    return Number(new RegExp(`^${key} (\\d+)$`, 'm').exec(readFileSync(join(this.#dir, file), 'utf8'))![1])
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#sampler)
    await this.killAll()
    await removeCgroups(this.#name)
  }
}
