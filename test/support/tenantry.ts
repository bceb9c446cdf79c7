/** The `tenantry` command as a user runs it: own HOME, own data. */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CommandResult } from './kubectl.ts'

/** Runs from source, unless the test run has built the published program. */
export const bin = process.env['TENANTRY_PROGRAM'] ?? join(import.meta.dirname, '../../bin/tenantry.js')

export class Tenantry implements Disposable {
  readonly bin: string
  /** Node's arguments for {@link start}, before the command line. */
  launch: readonly string[]
  readonly home = mkdtempSync(join(tmpdir(), 'tenantry-cli-'))
  readonly env: NodeJS.ProcessEnv = {
    PATH: process.env['PATH'],
    HOME: this.home,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? join(tmpdir(), 'tenantry-compile'),
  }

  constructor(program = bin) {
    this.bin = program
    this.launch = [program]
  }

  /** Runs a command line to its end; `program` is another `tenantry` than this tree's. */
  async run(words: string, env: Record<string, string> = {}, program = this.bin): Promise<CommandResult> {
    const child = spawn(process.execPath, [program, ...words.split(' ')], {
      env: { ...this.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let stdout = ''
    let stderr = ''
    child.stdout.setEncoding('utf8').on('data', (piece: string) => (stdout += piece))
    child.stderr.setEncoding('utf8').on('data', (piece: string) => (stderr += piece))
    const code = await new Promise<number>((resolve) => child.on('close', (status) => resolve(status ?? -1)))
    return { stdout, stderr, code }
  }

  /** Starts a long-running command, and resolves with its first line on standard output. */
  async start(
    words: string,
    env: Record<string, string> = {},
  ): Promise<{ child: ChildProcess; line: string; errors: string; milliseconds: number }> {
    const started = performance.now()
    const child = spawn(process.execPath, [...this.launch, ...words.split(' ')], {
      env: { ...this.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    let errors = ''
    child.stderr.on('data', (piece: Buffer) => (errors += piece.toString()))
    const line = await new Promise<string>((resolve, reject) => {
      child.stdout.on('data', (piece: Buffer) => {
        output += piece.toString()
        const end = output.indexOf('\n')
        if (end >= 0) resolve(output.slice(0, end))
      })
      child.on('exit', (code, signal) =>
        reject(new Error(`tenantry ${words} ended with ${signal ?? code}\n${output}${errors}`)),
      )
    })
    return { child, line, errors, milliseconds: performance.now() - started }
  }

  [Symbol.dispose](): void {
    rmSync(this.home, { recursive: true, force: true })
  }
}

/** Returns a command's output without its slow-request notices. */
export const withoutWaits = (output: string): string => output.replaceAll(/^waiting for .*\n/gm, '')

/** Signals a child process and returns its exit status once its output is complete. */
export async function end(child: ChildProcess, signal: NodeJS.Signals): Promise<number | NodeJS.Signals> {
  if (child.exitCode !== null || child.signalCode !== null) return child.signalCode ?? child.exitCode!
  const ended = new Promise<number | NodeJS.Signals>((resolve) =>
    child.once('close', (code, by) => resolve(by ?? code!)),
  )
  child.kill(signal)
  return ended
}
