/** A manager on SQLite with a supervisor and two shared workers, which fail on a tenant's request: see fault-injector.ts. */
import type { ChildProcess } from 'node:child_process'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import type { Client } from '../../src/client/contract.ts'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import { getShard } from '../../src/manager/replicas/shards.ts'
import { eventually } from './eventually.ts'
import { at, ManagedHost } from './managers.ts'
import type { MemoryCgroup } from './memory-cgroup.ts'
import { freePort } from './processes.ts'
import { WITH_FAULTS } from './quarantine.ts'
import { end, Tenantry } from './tenantry.ts'

const TITLE = 'tenantry worker '

/** Returns the PID of each worker of a supervisor, by the worker's name. */
export function listWorkers(supervisorPid: number): Map<string, number> {
  const rows = execFileSync('ps', ['-eo', 'pid=,ppid=,args='], { encoding: 'utf8' }).split('\n')
  const found = rows.map((row) => /^\s*(\d+)\s+(\d+)\s+(.*?)\s*$/.exec(row) ?? [])
  return new Map(
    found
      .filter(([, , parent, title]) => Number(parent) === supervisorPid && title!.startsWith(TITLE))
      .map(([, pid, , title]) => [title!.slice(TITLE.length), Number(pid)]),
  )
}

/** Returns a name for a virtual cluster that this shared worker of a single manager would run. */
export function findNameInWorker(worker: number, prefix: string, workers = 2): string {
  for (let i = 0; ; i++) if (getShard(`${at.namespace}/${prefix}-${i}`) % workers === worker) return `${prefix}-${i}`
}

export class SupervisedManager implements AsyncDisposable {
  readonly host: ManagedHost
  readonly cli = new Tenantry()
  child!: ChildProcess
  /** The standard error of the current supervisor and its workers. */
  log = ''
  readonly #metricsPort: number
  readonly #clients: Client[] = []
  #cgroup: MemoryCgroup | undefined

  private constructor(host: ManagedHost, metricsPort: number) {
    this.host = host
    this.#metricsPort = metricsPort
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
    this.cli.env['KUBECONFIG'] = host.path('kubeconfig')
  }

  /** @param route returns a kubeconfig for another route to the host @default a direct connection */
  static async start(
    flags = '--processes 2',
    cgroup?: MemoryCgroup,
    route?: (kubeconfig: string) => Promise<string>,
  ): Promise<SupervisedManager> {
    const manager = new SupervisedManager(await ManagedHost.start(), await freePort())
    manager.#cgroup = cgroup
    if (route !== undefined) writeFileSync(manager.host.path('kubeconfig'), await route(manager.host.kubeconfig))
    await manager.restart(flags).catch(async (error) => {
      await manager[Symbol.asyncDispose]()
      throw error
    })
    return manager
  }

  async restart(flags = '--processes 2', signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (this.child !== undefined) await end(this.child, signal)
    const words = `manager --data-dir ${this.host.path('data')} --metrics-port ${this.#metricsPort} ${flags}`.trim()
    if (this.#cgroup !== undefined) {
      this.child = await this.#cgroup.startTenantry(words.split(' '), { ...this.cli.env, ...WITH_FAULTS })
      return
    }
    const { child, errors } = await this.cli.start(words, WITH_FAULTS)
    this.child = child
    this.log = errors
    child.stderr!.on('data', (piece) => {
      this.log += piece
      if (process.env['TENANTRY_TEST_LOG']) process.stderr.write(piece)
    })
  }

  listWorkers(): Map<string, number> {
    return listWorkers(this.child.pid!)
  }

  /** Waits until exactly these workers run, and resolves with their PIDs. */
  waitForWorkers(...names: string[]): Promise<Map<string, number>> {
    return eventually(`the workers are ${names.join(', ')}`, () => {
      const workers = this.listWorkers()
      return [...workers.keys()].toSorted().join() === names.toSorted().join() && workers
    })
  }

  /** Creates a virtual cluster and returns its client. */
  async create(name: string, spec: object = {}): Promise<Client> {
    await this.host.create(name, { spec })
    return this.connect(name)
  }

  async connect(name: string): Promise<Client> {
    await this.host.phase(name, 'Running')
    const { data } = await this.host.client.get(resources.secrets, `${name}-kubeconfig`, at)
    this.#clients.push(new HttpsClient(parseKubeconfig(Buffer.from(data.kubeconfig, 'base64').toString())))
    return this.#clients.at(-1)!
  }

  async scrape(): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.#metricsPort}/metrics`)).text()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.child !== undefined) await end(this.child, 'SIGKILL')
    for (const client of this.#clients) await client.close()
    await this.host[Symbol.asyncDispose]()
    this.cli[Symbol.dispose]()
  }
}
