/** Starts a test's child processes, waits for them and stops them together. */
import { randomInt } from 'node:crypto'
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { closeSync, openSync, readFileSync } from 'node:fs'

/** Below the ports that clusters take (src/cluster/startup/ports.ts), and those that systems give to connections. */
const [FIRST_PORT, PORTS] = [11_000, 9_000]
const given = new Set<number>()

/** Returns a free port for a program to listen on. The port is not handed out again, even in other processes. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = FIRST_PORT + randomInt(PORTS)
    if (given.has(port)) continue
    given.add(port)
    // The program may take a while to listen. This abstract socket reserves the port for as long as this process lives.
    if (process.platform === 'linux' && (await listening(`\0tenantry-test-port-${port}`)) === undefined) continue
    const server = await listening(port)
    if (server === undefined) continue
    await new Promise((resolve) => server.close(resolve))
    return port
  }
}

/** Returns a local port that refuses connections. A connection occupies the port until the result is disposed. */
export async function closedPort(): Promise<Disposable & { readonly port: number }> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [far] = (await once(server, 'connection')) as [Socket]
  server.close()
  return {
    port: far.remotePort!,
    [Symbol.dispose]() {
      near.destroy()
      far.destroy()
    },
  }
}

/** Resolves to undefined if the address is in use. */
function listening(where: number | string): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer().unref()
    server.once('error', () => resolve(undefined))
    server.listen(where, () => resolve(server))
  })
}

/** Starts and signals programs, either locally or on a test machine. */
export interface Launcher {
  spawn(program: string, args: readonly string[], options: SpawnOptions): ChildProcess
  signal(child: ChildProcess, signal: NodeJS.Signals): void
}

export const here: Launcher = { spawn, signal: (child, signal) => child.kill(signal) }

/** Children that end when the owner is disposed, in reverse order of their start. */
export class Processes implements AsyncDisposable {
  readonly #children: { readonly name: string; readonly child: ChildProcess; readonly log: string }[] = []
  readonly #launcher: Launcher

  constructor(launcher: Launcher = here) {
    this.#launcher = launcher
  }

  start(name: string, program: string, args: readonly string[], log: string): ChildProcess {
    const out = openSync(log, 'a')
    const child = this.#launcher.spawn(program, args, { stdio: ['ignore', out, out] })
    closeSync(out)
    this.#children.push({ name, child, log })
    return child
  }

  /** Kills a child immediately. Its exit is not reported as a failure. */
  async kill(child: ChildProcess): Promise<void> {
    this.#children.splice(
      this.#children.findIndex((one) => one.child === child),
      1,
    )
    if (child.exitCode !== null || child.signalCode !== null) return
    const ended = new Promise((resolve) => child.once('exit', resolve))
    this.#launcher.signal(child, 'SIGKILL')
    await ended
  }

  /** Throws with the end of the log when a child has ended. */
  check(): void {
    for (const { name, child, log } of this.#children) {
      if (child.exitCode === null && child.signalCode === null) continue
      throw new Error(
        `${name} ended with ${child.exitCode ?? child.signalCode}:\n${readFileSync(log, 'utf8').slice(-3000)}`,
      )
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { child } of this.#children.reverse()) {
      if (child.exitCode !== null || child.signalCode !== null) continue
      const ended = new Promise((resolve) => child.once('exit', resolve))
      this.#launcher.signal(child, 'SIGTERM')
      const timer = setTimeout(() => this.#launcher.signal(child, 'SIGKILL'), 3000)
      await ended
      clearTimeout(timer)
    }
  }
}
