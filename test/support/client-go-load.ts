/** A leader-elected client-go controller that writes and watches: test/clients/client-go/load.go. */
import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { skipWithout } from './kubernetes.ts'
import { goProgram } from './programs.ts'

export interface LoadReport {
  readonly requests: number
  readonly failures: readonly string[]
  readonly slow: readonly (readonly [startedAt: number, milliseconds: number])[]
  readonly resumes: number
  readonly relists: number
  readonly leasesLost: number
}

export const skipWithoutClientGo = () => skipWithout(goProgram('client-go'), 'test/clients/client-go')

export class ClientGoLoad implements Disposable {
  readonly #dir = mkdtempSync(join(tmpdir(), 'tenantry-load-'))
  readonly #child: ChildProcess
  readonly #lines: AsyncIterator<string>

  private constructor(kubeconfig: string) {
    const file = join(this.#dir, 'kubeconfig')
    writeFileSync(file, kubeconfig, { mode: 0o600 })
    this.#child = spawn(goProgram('client-go')!, ['-kubeconfig', file, '-load'], { stdio: ['pipe', 'pipe', 'ignore'] })
    this.#lines = createInterface({ input: this.#child.stdout! })[Symbol.asyncIterator]()
  }

  /** Resolves once the controller leads. */
  static async start(kubeconfig: string): Promise<ClientGoLoad> {
    const load = new ClientGoLoad(kubeconfig)
    await load.#lines.next()
    return load
  }

  async stop(): Promise<LoadReport> {
    this.#child.stdin!.end()
    const report: LoadReport = JSON.parse((await this.#lines.next()).value)
    // A reflector answers 410 with a new list, whether it arrives as the response or as an event.
    const failures = report.failures.filter((text) => !text.startsWith('watch: too old resource version'))
    return { ...report, failures, relists: report.relists + report.failures.length - failures.length }
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL')
    rmSync(this.#dir, { recursive: true, force: true })
  }
}
