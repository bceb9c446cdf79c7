/** kubectl as a tenant's user would run it: its own HOME, its own caches, one kubeconfig. */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** A client that runs for a moment needs a third less CPU time without garbage collections and idle threads. */
export const GO_CLIENT_ENV = { GOGC: '1000', GOMAXPROCS: '1' }

export interface CommandResult {
  readonly stdout: string
  readonly stderr: string
  readonly code: number
}

export interface RunOptions {
  readonly stdin?: string
  readonly env?: Record<string, string>
  /** Milliseconds, longer than kubectl's own timeout. @default 600000 */
  readonly timeout?: number
}

export class Kubectl implements Disposable {
  readonly #program: string
  readonly kubeconfig: string
  readonly #home = mkdtempSync(join(tmpdir(), 'tenantry-kubectl-'))
  /** Number of commands run. */
  ran = 0

  constructor(program: string, kubeconfig: string) {
    this.#program = program
    this.kubeconfig = join(this.#home, 'kubeconfig')
    writeFileSync(this.kubeconfig, kubeconfig, { mode: 0o600 })
  }

  /** Runs a command line (split at blanks) or a list of words, whatever the exit code. */
  async try(words: string | readonly string[], options: RunOptions = {}): Promise<CommandResult> {
    this.ran++
    const args = typeof words === 'string' ? words.split(' ') : words
    const child = spawn(this.#program, ['--kubeconfig', this.kubeconfig, ...args], {
      cwd: this.#home,
      env: { ...GO_CLIENT_ENV, PATH: process.env['PATH'], HOME: this.#home, ...options.env },
      timeout: options.timeout ?? 600_000,
    })
    let stdout = ''
    let stderr = ''
    child.stdout.setEncoding('utf8').on('data', (piece: string) => (stdout += piece))
    child.stderr.setEncoding('utf8').on('data', (piece: string) => (stderr += piece))
    child.stdin.on('error', () => {})
    child.stdin.end(options.stdin ?? '')
    const code = await new Promise<number>((resolve, reject) => {
      child.on('error', reject)
      child.on('close', (status) => resolve(status ?? -1))
    })
    return { stdout, stderr, code }
  }

  /** The same; anything but exit code 0 is an error that shows kubectl's output. */
  async run(words: string | readonly string[], options: RunOptions = {}): Promise<string> {
    const ran = await this.try(words, options)
    if (ran.code !== 0)
      throw new Error(
        `kubectl ${typeof words === 'string' ? words : words.join(' ')}: exit ${ran.code}\n${ran.stdout}${ran.stderr}`,
      )
    return ran.stdout
  }

  /**
   * Starts a long-running command. `act` is called after its first output, and `until` receives the output so far. The
   * command is stopped once `until` is satisfied and `act` has finished.
   */
  async watch(
    words: string,
    until: (output: string) => boolean,
    act: () => Promise<unknown>,
    milliseconds = 300_000,
  ): Promise<string> {
    this.ran++
    const child = spawn(this.#program, ['--kubeconfig', this.kubeconfig, ...words.split(' ')], {
      cwd: this.#home,
      env: { ...GO_CLIENT_ENV, PATH: process.env['PATH'], HOME: this.#home },
    })
    let output = ''
    let acted: Promise<unknown> | undefined
    const seen = Promise.withResolvers<void>()
    const check = (piece: string) => {
      output += piece
      if (acted === undefined) (acted = act()).catch(seen.reject)
      if (until(output)) seen.resolve()
    }
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', check)
    child.on('error', seen.reject)
    const late = () =>
      seen.reject(new Error(`kubectl ${words} did not print the expected output within ${milliseconds} ms:\n${output}`))
    const timer = setTimeout(late, milliseconds)
    try {
      await seen.promise
      await acted
      return output
    } finally {
      clearTimeout(timer)
      child.kill('SIGKILL')
    }
  }

  /** Writes a file into the working directory and returns its path. */
  file(name: string, text: string): string {
    const path = join(this.#home, name)
    writeFileSync(path, text)
    return path
  }

  [Symbol.dispose](): void {
    rmSync(this.#home, { recursive: true, force: true })
  }
}
