/** Gives each dedicated control plane a child process, which exits with its link. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { systemClock, type Clock } from '../../../../client/clock.ts'
import type { ControlPlaneSpec, MissingPrograms, PodChoice } from '../../engine.ts'
import type { Launcher, RemoteProcess } from '../../remote/launcher.ts'
import { Link } from '../../remote/link.ts'
import type { PodCalls } from '../../remote/protocol.ts'
import { getLinkSocket, ProcessPool, startProcess } from './processes.ts'
import { Programs, type ProgramsOptions } from './programs.ts'

const EXIT_TIMEOUT_MS = 5000

export class ChildLauncher implements Launcher {
  readonly isLocal = true
  /** Each starting process keeps a core busy until it is ready. */
  readonly maxConcurrentStarts = 16
  readonly #pool: ProcessPool
  readonly #programs: Programs

  constructor(clock: Clock, compileCacheDir: string, programs: ProgramsOptions) {
    this.#programs = new Programs(clock, programs)
    this.#pool = new ProcessPool({ clock, start: (ahead) => startProcess(compileCacheDir, ahead) })
  }

  async open(): Promise<void> {}

  prepare(version: string): Promise<MissingPrograms | undefined> {
    return this.#programs.prepare(version)
  }

  place({ engine, resources }: ControlPlaneSpec): Promise<PodChoice> | undefined {
    if (engine !== 'dedicated' || resources === undefined) return undefined
    const message =
      'spec.controlPlaneResources has no effect: this manager runs dedicated control planes as child processes. Use an installation with dedicated.pods=true'
    return Promise.resolve({ pod: undefined, condition: ['ControlPlanePod', 'False', 'NotInstalled', message] })
  }

  async connect({ kubernetes }: ControlPlaneSpec): Promise<RemoteProcess> {
    const child = this.#pool.take().on('error', () => undefined)
    // This rejects with the cause.
    if (child.pid === undefined) await once(child, 'spawn')
    const exit = new Promise<string>((resolve) => child.once('exit', (code, signal) => resolve(String(signal ?? code))))
    const waitForExit = (): Promise<string> => {
      const timer = setTimeout(() => child.kill('SIGKILL'), EXIT_TIMEOUT_MS)
      return exit.finally(() => clearTimeout(timer))
    }
    const link = new Link<PodCalls>(getLinkSocket(child)!, systemClock, 'pipe')
    // Node sends one socket at a time, and drops the rest of its queue without a callback if the process exits.
    const unsent = new Set<Socket>()
    void exit.then(() => unsent.forEach((socket) => socket.destroy()))
    return {
      link,
      host: '127.0.0.1',
      programs: kubernetes && { directory: this.#programs.getDirectory(kubernetes.version) },
      ended: link.closed.then(async (reason) => {
        const status = await waitForExit()
        return `its process ${child.killed ? 'was killed by the manager' : `exited with ${status}`} (${reason})`
      }),
      adopt(socket) {
        unsent.add(socket)
        child.send('connection', socket, { keepOpen: true }, () => {
          unsent.delete(socket)
          socket.destroy()
        })
      },
      // Node holds a message back until the process has acknowledged the sockets before it.
      waitForAdoptions: () => new Promise((resolve) => child.send('flush', () => resolve())),
      onStarted: () => this.#pool.prepare(),
      [Symbol.asyncDispose]: async () => void (await waitForExit()),
    }
  }

  async vacate(): Promise<void> {}

  async close(): Promise<void> {
    this.#pool.close()
    await this.#programs.close()
  }
}
