/** Supervisors with two shared workers each, on either store, and the processes that they have started. */
import type { ChildProcess } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { resources } from '../../src/client/resources.ts'
import { getEvidenceFile } from '../../src/manager/quarantine/evidence.ts'
import { eventually } from '../support/eventually.ts'
import { at, ManagedHost } from '../support/managers.ts'
import { PostgresServer } from '../support/postgres.ts'
import { ReplicaSet } from '../support/replicas.ts'
import { end, Tenantry } from '../support/tenantry.ts'
import { listWorkers } from '../support/workers.ts'

export interface Supervisor {
  readonly address: string
  readonly dataDir: string
  readonly child: ChildProcess
}

export interface Installation {
  readonly host: ManagedHost
  /** The latest process of each address. */
  readonly supervisors: Map<string, Supervisor>
  /** Starts a supervisor on the data directory of its predecessor. */
  start(address: string): Promise<void>
  /** Resolves when the other replica, if there is one, has all shards. */
  waitForTakeover(address: string): Promise<unknown>
  waitForBalance(): Promise<unknown>
}

export async function installOnSqlite(cleanup: AsyncDisposableStack, flags: string): Promise<Installation> {
  const host = cleanup.use(await ManagedHost.start())
  const cli = cleanup.use(new Tenantry())
  const [supervisors, dataDir] = [new Map<string, Supervisor>(), host.path('data')]
  writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  async function start(address: string): Promise<void> {
    const { child } = await cli.start(`manager --kubeconfig ${host.path('kubeconfig')} --data-dir ${dataDir} ${flags}`)
    if (process.env['TENANTRY_TEST_LOG']) child.stderr!.pipe(process.stderr, { end: false })
    cleanup.defer(async () => void (await end(child, 'SIGKILL')))
    supervisors.set(address, { address, dataDir, child })
  }
  await start('127.0.0.1')
  return { host, supervisors, start, waitForTakeover: async () => undefined, waitForBalance: async () => undefined }
}

export async function installOnPostgres(cleanup: AsyncDisposableStack, flags: string): Promise<Installation> {
  const set = cleanup.use(await ReplicaSet.create(cleanup.use(await PostgresServer.start()), flags))
  const supervisors = new Map<string, Supervisor>()
  async function start(address: string): Promise<void> {
    const { child } = await set.start(Number(address.split('.')[3]), address)
    supervisors.set(address, { address, dataDir: set.host.path(address), child })
  }
  await Promise.all(['127.0.0.2', '127.0.0.3'].map(start))
  await set.balanced(2)
  const waitForTakeover = (address: string) =>
    eventually(`the shards of ${address} have moved`, async () => !(await set.readHolders()).includes(address))
  return { host: set.host, supervisors, start, waitForTakeover, waitForBalance: () => set.balanced(2) }
}

export async function readKubeconfig(host: ManagedHost, name: string): Promise<string> {
  const { data } = await host.client.get(resources.secrets, `${name}-kubeconfig`, at)
  return Buffer.from(data.kubeconfig, 'base64').toString()
}

export interface Holder {
  readonly supervisor: Supervisor
  readonly worker: string
  readonly pid: number
}

/** Finds the worker of a cluster that has requests, by the evidence that each worker keeps about its active clusters. */
export function findHolder({ host, supervisors }: Installation, name: string): Promise<Holder> {
  return eventually(`one worker runs ${name}`, async () => {
    const { status } = await host.get(name)
    const supervisor = supervisors.get(status!.replica ?? '127.0.0.1')!
    const holders = [...listWorkers(supervisor.child.pid!)].filter(([worker]) => {
      const file = getEvidenceFile(supervisor.dataDir, worker)
      return existsSync(file) && JSON.parse(readFileSync(file, 'utf8')).ranked.some((one) => one.name === name)
    })
    return holders.length === 1 && { supervisor, worker: holders[0]![0], pid: holders[0]![1] }
  })
}
