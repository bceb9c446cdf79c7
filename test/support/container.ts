/** Runs `tenantry` as PID 1 of a restricted container. Needs root. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findTool } from './node/requirements.ts'

const main = join(import.meta.dirname, '../../src/cli/main.ts')

export interface ContainedOptions {
  /** The only place where it can write: a memory file system with `data` and `tmp`. @default everywhere */
  readonly writable?: string
  /** A user ID without a passwd entry. @default the current user */
  readonly user?: number
  /** Shell commands that run first, to set up files as a container would see them. */
  readonly before?: string
  readonly env?: Readonly<Record<string, string>>
  /** Whether to run in an isolated network namespace. @default the machine's network */
  readonly alone?: boolean
  /** An unpacked image to run instead of the source tree, as an unknown user that can write only to its volumes. */
  readonly image?: UnpackedImage
}

export interface UnpackedImage {
  /** The folder with its files. */
  readonly root: string
  readonly config: {
    readonly Entrypoint: readonly string[]
    readonly Env: readonly string[]
    readonly User: string
    readonly Volumes: Readonly<Record<string, object>>
  }
}

export interface Ended {
  readonly code: number | NodeJS.Signals
  readonly stdout: string
  readonly stderr: string
}

/** The reason why containers cannot be created here, for the `skip` option. @throws Error with CI=true */
export function skipWithoutContainers(): string | false {
  if (spawnSync('unshare', ['--mount', '--pid', '--fork', 'true']).status === 0) return false
  const reason = 'needs permission to create namespaces, and unshare from util-linux'
  if (process.env['CI'] === 'true') throw new Error(reason)
  return reason
}

export class Contained {
  readonly #child: ChildProcess
  readonly ended: Promise<Ended>
  #stdout = ''
  #stderr = ''

  constructor(words: readonly string[], options: ContainedOptions = {}) {
    const { script, command, env } = options.image === undefined ? ofTree(options) : ofImage(options.image, options)
    const alone = options.alone === true
    const lines = ['set -e', alone ? 'ip link set lo up' : '', options.before ?? '', ...script].join('\n')
    this.#child = spawn(
      'unshare',
      [
        ...(alone ? ['--net'] : []),
        '--mount',
        '--pid',
        '--fork',
        '--kill-child',
        'sh',
        '-c',
        lines,
        'sh',
        ...command,
        ...words,
      ],
      { env: { PATH: process.env['PATH'], ...env }, stdio: ['ignore', 'pipe', 'pipe'] },
    )
    this.#child.stdout!.on('data', (piece: Buffer) => (this.#stdout += piece.toString()))
    this.#child.stderr!.on('data', (piece: Buffer) => (this.#stderr += piece.toString()))
    this.ended = new Promise((resolve) =>
      this.#child.once('close', (code, signal) =>
        resolve({ code: signal ?? code!, stdout: this.#stdout, stderr: this.#stderr }),
      ),
    )
  }

  /** Resolves once the output matches. @throws Error if the process exits first */
  async waitForOutput(words: RegExp): Promise<void> {
    const end = this.ended.then(({ code, stdout, stderr }) => {
      if (!words.test(stdout + stderr)) throw new Error(`the container exited with ${code}:\n${stdout}${stderr}`)
    })
    const printed = new Promise<void>((resolve) => {
      const check = (): void => {
        if (words.test(this.#stdout + this.#stderr)) resolve()
      }
      this.#child.stdout!.on('data', check)
      this.#child.stderr!.on('data', check)
      check()
    })
    await Promise.race([printed, end])
  }

  /** Sends a signal to PID 1 in the container. */
  signal(signal: NodeJS.Signals): void {
    const first = this.#first()
    if (first === undefined) throw new Error('the container is not running')
    process.kill(first, signal)
  }

  #first(): number | undefined {
    const { pid, exitCode, signalCode } = this.#child
    if (exitCode !== null || signalCode !== null) return undefined
    return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) || undefined
  }

  /** Stops the container, whatever its state. */
  [Symbol.dispose](): void {
    // A process that has changed its user does not exit with its parent.
    const first = this.#first()
    if (first !== undefined) process.kill(first, 'SIGKILL')
    this.#child.kill('SIGKILL')
  }
}

/** The script that starts PID 1. It receives the command as its arguments. */
interface Start {
  readonly script: readonly string[]
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
}

function ofTree({ writable, user, env = {} }: ContainedOptions): Start {
  const only =
    writable === undefined
      ? []
      : [
          `mount -t tmpfs tenantry ${writable}`,
          `mkdir -m 1777 ${writable}/data ${writable}/tmp`,
          'mount -o remount,bind,ro /',
        ]
  const as =
    user === undefined ? '' : `setpriv --reuid ${user} --regid 0 --clear-groups --no-new-privs --bounding-set -all`
  return {
    script: [...only, `exec ${as} "$@"`],
    command: [process.execPath, main],
    env: { ...(writable !== undefined && { TMPDIR: join(writable, 'tmp') }), ...env },
  }
}

function ofImage({ root, config }: UnpackedImage, { user = 123_456, env = {} }: ContainedOptions): Start {
  const variables = [...config.Env, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)]
  return {
    script: [
      `mount --bind ${root} ${root}`,
      `mkdir -p ${root}/proc ${root}/dev`,
      `mount -t proc proc ${root}/proc`,
      `mount --bind /dev ${root}/dev`,
      ...Object.keys(config.Volumes).map((path) => `mount -t tmpfs -o mode=1777 tenantry ${root}${path}`),
      `mount -o remount,bind,ro ${root}`,
      'exec env -i "$@"',
    ],
    command: [
      ...variables,
      findTool('setpriv')!,
      '--no-new-privs',
      findTool('chroot')!,
      '--groups=',
      `--userspec=${user}:0`,
      root,
      ...config.Entrypoint,
    ],
    env: {},
  }
}
