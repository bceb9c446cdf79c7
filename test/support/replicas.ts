/** Manager replicas as processes on loopback addresses, with one database and one host. Each can be cut off from either. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { HttpsClient } from '../../src/client/https.ts'
import { parseKubeconfig } from '../../src/client/kubeconfig.ts'
import { resources } from '../../src/client/resources.ts'
import type { VirtualCluster } from '../../src/manager/api/virtual-cluster.ts'
import { getShard, SHARD_COUNT } from '../../src/manager/replicas/shards.ts'
import { eventually } from './eventually.ts'
import { at, ManagedHost } from './managers.ts'
import { query, withPort, type PostgresServer } from './postgres.ts'
import { end, Tenantry } from './tenantry.ts'

/** For the tests that run replicas as an installation does. TENANTRY_PROCESSES=1 runs them without workers. */
export const PROCESSES = Number(process.env['TENANTRY_PROCESSES'] ?? 2)

/** A network path to a local port. While it is cut, it holds all bytes back, and it delivers them late when it heals. */
export class NetworkPath implements Disposable {
  readonly #server
  readonly #sockets = new Set<Socket>()
  /** Changes what clients send. */
  rewrite = (bytes: Buffer): Buffer => bytes
  #held: (() => void)[] | undefined

  /** @param source the address from which the target sees the connections come */
  private constructor(target: number, source: string) {
    this.#server = createServer((client) => {
      const server = connect({ host: '127.0.0.1', port: target, localAddress: source })
      for (const [from, to] of [
        [client, server],
        [server, client],
      ] as const) {
        this.#sockets.add(from.setNoDelay().on('error', () => undefined))
        from.on('data', (bytes: Buffer) => this.#pass(() => to.write(from === client ? this.rewrite(bytes) : bytes)))
        from.once('close', () => (this.#sockets.delete(from), this.#pass(() => to.destroySoon())))
      }
    })
  }

  static async open(target: number, source: string): Promise<NetworkPath> {
    const path = new NetworkPath(target, source)
    await once(path.#server.listen(0, '127.0.0.1'), 'listening')
    return path
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  cut(): void {
    this.#held ??= []
  }

  /** @param delivers whether the bytes that were held back arrive, or their connections are reset */
  heal(delivers = true): void {
    const held = this.#held
    this.#held = undefined
    if (held !== undefined && !delivers) for (const socket of this.#sockets) socket.destroy()
    else for (const send of held ?? []) send()
  }

  #pass(send: () => void): void {
    if (this.#held === undefined) send()
    else this.#held.push(send)
  }

  [Symbol.dispose](): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }
}

/** The name of each shard's holder, or null for a free shard. */
type Holders = readonly (string | null)[]

export async function readHolders(url: string): Promise<Holders> {
  const text =
    "SELECT details::json->>'name' AS name FROM tenantry.shards LEFT JOIN tenantry.replicas ON id = holder ORDER BY number"
  return (await query<{ name: string | null }>(url, text)).map(({ name }) => name)
}

export function haveEqualShares(holders: Holders, replicas: number): boolean {
  const shares = Map.groupBy(holders, (name) => name)
  const isEqual = shares.values().every(({ length }) => Math.abs(length - SHARD_COUNT / replicas) < 1)
  return isEqual && shares.size === replicas && !shares.has(null)
}

/** Returns a name for a virtual cluster that the replica of this name would hold. */
export function findName(holders: Holders, replica: string, prefix: string): string {
  for (let i = 0; i < 10_000; i++)
    if (holders[getShard(`${at.namespace}/${prefix}-${i}`)] === replica) return `${prefix}-${i}`
  throw new Error(`${replica} holds no shard`)
}

export interface ReplicaProcess {
  readonly address: string
  readonly child: ChildProcess
  readonly toHost: NetworkPath
  readonly toDatabase: NetworkPath
  /** Its standard error so far. */
  log: string
  /** The log before the replica was ready. */
  readonly startLog: string
}

export class ReplicaSet implements AsyncDisposable {
  readonly host: ManagedHost
  readonly url: string
  readonly cli = new Tenantry()
  /** The latest process of each address. */
  readonly replicas = new Map<string, ReplicaProcess>()
  /** A condition that is removed from the SQL of replicas that start later, to show that a test needs it. */
  removedCondition: string | undefined
  /** For every replica that starts later. */
  flags: string
  readonly #server: PostgresServer
  readonly #cleanup = new AsyncDisposableStack()
  #starts = 0

  private constructor(server: PostgresServer, host: ManagedHost, url: string, flags: string) {
    this.#server = server
    this.host = this.#cleanup.use(host)
    this.#cleanup.use(this.cli)
    this.url = url
    this.flags = flags
    writeFileSync(host.path('kubeconfig'), host.kubeconfig)
  }

  static async create(server: PostgresServer, flags = ''): Promise<ReplicaSet> {
    return new ReplicaSet(server, await ManagedHost.start(), await server.createDatabase(), flags)
  }

  /** Starts a replica at 127.0.0.N. @param directory @default a new one, as on another machine */
  async start(
    n: number,
    directory = `data-${++this.#starts}`,
    env: Record<string, string> = {},
  ): Promise<ReplicaProcess> {
    const address = `127.0.0.${n}`
    const hostPort = Number(new URL(parseKubeconfig(this.host.kubeconfig).server).port)
    const toHost = this.#cleanup.use(await NetworkPath.open(hostPort, address))
    const toDatabase = this.#cleanup.use(await NetworkPath.open(this.#server.port, address))
    const { removedCondition: removed } = this
    if (removed !== undefined)
      toDatabase.rewrite = (bytes) =>
        Buffer.from(
          bytes.toString('latin1').replace(removed, () => '$1 = $1'.padEnd(removed.length)),
          'latin1',
        )
    const kubeconfig = this.host.path(`kubeconfig-${n}`)
    writeFileSync(kubeconfig, this.host.kubeconfig.replace(`:${hostPort}`, `:${toHost.port}`))
    const words = `manager --kubeconfig ${kubeconfig} --data-dir ${this.host.path(directory)} --address ${address} --store postgres ${this.flags}`
    const { child, errors } = await this.cli.start(words.trim(), {
      ...env,
      TENANTRY_DATABASE_URL: withPort(this.url, toDatabase.port),
    })
    const replica = { address, child, toHost, toDatabase, startLog: errors, log: '' }
    child.stderr!.on('data', (piece) => {
      replica.log += piece
      if (process.env['TENANTRY_TEST_LOG']) process.stderr.write(`${address} ${piece}`)
    })
    this.#cleanup.defer(async () => void (await end(child, 'SIGKILL')))
    this.replicas.set(address, replica)
    return replica
  }

  readHolders(): Promise<Holders> {
    return readHolders(this.url)
  }

  /** Waits until this many replicas have equal shares and every status names its holder. Resolves with the clusters. */
  balanced(count: number): Promise<VirtualCluster[]> {
    return eventually(`${count} replicas have equal shares`, async () => {
      const holders = await this.readHolders()
      if (!haveEqualShares(holders, count)) return false
      const { items } = await this.host.client.list<VirtualCluster>(resources.virtualclusters, at)
      const isServed = ({ metadata, status }: VirtualCluster) =>
        status?.replica === holders[getShard(`${at.namespace}/${metadata.name!}`)] &&
        /^(Running|Paused)$/.test(status!.phase)
      return items.every(isServed) && items
    })
  }

  async findName(replica: string, prefix: string): Promise<string> {
    return findName(await this.readHolders(), replica, prefix)
  }

  /** Returns a cluster's kubeconfig for connecting through the replica at an address. */
  async readKubeconfig(name: string, address: string): Promise<string> {
    const { data } = await this.host.client.get(resources.secrets, `${name}-kubeconfig`, at)
    return Buffer.from(data.kubeconfig, 'base64')
      .toString()
      .replace(/https:\/\/127\.0\.0\.\d+/, `https://${address}`)
  }

  async connect(name: string, address: string): Promise<HttpsClient> {
    const client = new HttpsClient(parseKubeconfig(await this.readKubeconfig(name, address)))
    return this.#cleanup.adopt(client, () => client.close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync()
  }
}
