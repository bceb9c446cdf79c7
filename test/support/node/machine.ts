/**
 * A test machine with its own PID, mount, UTS and network namespaces. Its network has no link to the outside, so its
 * processes cannot reach anything else. When it is disposed or its creator is killed, `keeper.ts` removes its
 * processes, files and cgroups.
 */
import { execFile, spawn, type ChildProcess, type SpawnOptions } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { Launcher } from '../processes.ts'
import { childOf } from './proc.ts'

/**
 * The sysctls that a kubelet sets. All test machines share one kernel, so a file with the expected value is mounted
 * over each, and the real value is never written.
 */
const KERNEL = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
}

export interface RunOptions {
  readonly input?: string
  readonly env?: NodeJS.ProcessEnv
}

export class Machine implements Launcher, AsyncDisposable {
  /** Also the name of its control groups. */
  readonly name: string
  /** Its files, seen from both sides under this path. */
  readonly dir: string
  readonly #keeper: ChildProcess
  readonly #first: number
  #disposed: Promise<void> | undefined

  private constructor(name: string, dir: string, keeper: ChildProcess, first: number) {
    this.name = name
    this.dir = dir
    this.#keeper = keeper
    this.#first = first
  }

  static async start(hostname: string): Promise<Machine> {
    const name = `tenantry-${randomBytes(4).toString('hex')}`
    const dir = mkdtempSync(join(tmpdir(), `${name}-`))
    const keeper = spawn(process.execPath, [join(import.meta.dirname, 'keeper.ts'), name, dir], {
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true,
    })
    let errors = ''
    keeper.stderr.on('data', (piece: Buffer) => (errors += piece.toString()))
    const first = await new Promise<number>((resolve, reject) => {
      keeper.stdout.once('data', (line: Buffer) => resolve(Number(line)))
      keeper.once('exit', () => reject(new Error(`no namespaces for a node:\n${errors}`)))
    })
    const machine = new Machine(name, dir, keeper, first)
    try {
      await machine.#mount(hostname)
      return machine
    } catch (error) {
      await machine[Symbol.asyncDispose]()
      throw error
    }
  }

  /** The command prefix that runs a command on this machine. */
  get entry(): readonly string[] {
    return ['nsenter', '--target', `${this.#first}`, '--mount', '--uts', '--ipc', '--net', '--pid', '--']
  }

  /** A program on this machine, by default in its root directory. Signals reach it by `signal` only. */
  spawn(program: string, args: readonly string[], { cwd, ...options }: SpawnOptions = {}): ChildProcess {
    const [enter, ...words] = this.entry
    // Entering another mount namespace resets the working directory.
    if (cwd !== undefined) words.push('env', `--chdir=${cwd.toString()}`)
    return spawn(enter!, [...words, program, ...args], options)
  }

  /** A signal for a program that `spawn` started. */
  signal(child: ChildProcess, signal: NodeJS.Signals): void {
    if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return
    // The child is nsenter, which waits for the program and exits with its status.
    const inner = childOf(child.pid)
    if (inner === undefined) child.kill(signal)
    else process.kill(inner, signal)
  }

  /** Runs a program to completion and returns its output. @throws Error when it fails */
  async run(program: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
    const child = this.spawn(program, args, { stdio: 'pipe', env: options.env ?? process.env })
    let [output, errors] = ['', '']
    child.stdout!.setEncoding('utf8').on('data', (piece: string) => (output += piece))
    child.stderr!.setEncoding('utf8').on('data', (piece: string) => (errors += piece))
    child.stdin!.on('error', () => {})
    child.stdin!.end(options.input ?? '')
    const code = await new Promise((resolve, reject) => {
      child.once('error', reject)
      child.once('close', (status, signal) => resolve(status ?? signal))
    })
    if (code !== 0) throw new Error(`${program} ${args.join(' ')} ended with ${String(code)}:\n${output}${errors}`)
    return output
  }

  /** Moves one end of a link to another machine, which connects the two. */
  async giveLink(link: string, other: Machine): Promise<void> {
    // Both machines are visible from here. On one machine, the other's processes have no PIDs.
    const words = ['--target', `${this.#first}`, '--net', 'ip', 'link', 'set', link, 'netns', `${other.#first}`]
    await promisify(execFile)('nsenter', words)
  }

  /** Gives the machine its own `/etc` and `/opt`, where node components look for network plug-ins. */
  async ownFolders(): Promise<void> {
    const commands = [
      'mkdir -p /run/own/etc /run/own/work /run/own/opt',
      'resolv=$(readlink -m /etc/resolv.conf)',
      'mount -t overlay own -o lowerdir=/etc,upperdir=/run/own/etc,workdir=/run/own/work /etc',
      `mount --bind ${join(this.dir, 'resolv.conf')} "$resolv"`,
      'mount --bind /run/own/opt /opt',
      'mkdir -p /etc/cni/net.d /opt/cni/bin',
    ]
    await this.run('sh', ['-e'], { input: commands.join('\n') })
  }

  async #mount(hostname: string): Promise<void> {
    const file = (name: string, text: string): string => {
      writeFileSync(join(this.dir, name), text)
      return join(this.dir, name)
    }
    const folder = (name: string): string => {
      mkdirSync(join(this.dir, name))
      return join(this.dir, name)
    }
    const kernel = folder('kernel')
    const commands = [
      `hostname ${hostname}`,
      // Volumes that a kubelet mounts must be seen in the mounts of containers.
      'mount --make-rshared /',
      'mount -t tmpfs tmpfs /run',
      `mount --bind ${folder('lib')} /var/lib`,
      `mount --bind ${folder('log')} /var/log`,
      ...Object.entries(KERNEL).map(([name, value]) => {
        const over = join(kernel, name.replaceAll('/', '.'))
        writeFileSync(over, `${value}\n`)
        return `mount --bind ${over} /proc/sys/${name}`
      }),
      // Without a DNS server, lookups fail immediately instead of timing out. The file may be a symlink into /run.
      'resolv=$(readlink -m /etc/resolv.conf)',
      'mkdir -p "$(dirname "$resolv")"; [ -e "$resolv" ] || touch "$resolv"',
      `mount --bind ${file('resolv.conf', 'nameserver 127.0.0.1\n')} "$resolv"`,
    ]
    await this.run('sh', ['-e'], { input: commands.join('\n') })
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#disposed ??= new Promise((resolve) => {
      if (this.#keeper.exitCode !== null || this.#keeper.signalCode !== null) return resolve()
      this.#keeper.once('exit', () => resolve())
      this.#keeper.stdin!.end()
    })
    return this.#disposed
  }
}
