/** A program of this folder that responds to each line with a line, and exits when its standard input closes. */
import { spawn, type ChildProcessByStdio } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'

export class Program implements AsyncDisposable {
  readonly #file: string
  readonly #process: ChildProcessByStdio<Writable, Readable, null>
  readonly #exited: Promise<unknown>
  readonly #lines: AsyncIterator<string>

  /** With the environment variable PROF, the server writes a CPU profile into that directory. */
  constructor(file: string, ...words: string[]) {
    const prof = process.env['PROF']
    const flags = file === 'server.ts' && prof !== undefined ? ['--cpu-prof', `--cpu-prof-dir=${prof}`] : []
    this.#file = file
    this.#process = spawn(process.execPath, [...flags, join(import.meta.dirname, file), ...words], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#exited = new Promise((resolve) => this.#process.once('exit', resolve))
    this.#lines = createInterface({ input: this.#process.stdout })[Symbol.asyncIterator]()
  }

  async readLine(): Promise<string> {
    const { value, done } = await this.#lines.next()
    if (done === true) throw new Error(`${this.#file} has exited`)
    return value as string
  }

  send(text: string): Promise<string> {
    this.#process.stdin.write(`${text}\n`)
    return this.readLine()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.stdin.end()
    await this.#exited
  }
}
