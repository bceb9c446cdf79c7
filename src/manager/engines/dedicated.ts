/** The dedicated engine runs each control plane as a `tenantry cluster` child process with its own data directory. */
import type { ChildProcess } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { PassThrough } from 'node:stream'
import { engineHeader } from '../../apiserver/authn/engine.ts'
import type { Address } from '../../apiserver/dial/contract.ts'
import { SENSITIVE_RANGES, type ReachOptions } from '../../apiserver/dial/egress-policy.ts'
import { createOfflineBackup, type BackupMetadata } from '../../cluster/backup/create.ts'
import { ONLY_CLUSTER, openStore } from '../../cluster/storage/store.ts'
import type { Clock } from '../../client/clock.ts'
import { HttpsClient } from '../../client/https.ts'
import { parseKubeconfig } from '../../client/kubeconfig.ts'
import { resources } from '../../client/resources.ts'
import { STALE_STATE_EXIT_CODE, StaleStateError } from '../../cluster/storage/revision-check.ts'
import type { HostPodAccess } from '../../apiserver/connect/host-pods.ts'
import type { AskedService, GivenService, ServiceHost } from '../../apiserver/registry/services/host.ts'
import type { LogSource } from '../../apiserver/connect/logs.ts'
import type { ObjectName, ResourceUsage } from '../../apiserver/usage/contract.ts'
import type { Connection } from '../../client/connection.ts'
import { StatusError, type Status } from '../../machinery/status.ts'
import { Semaphore } from '../../machinery/semaphore.ts'
import { memoryPressure } from '../../store/pressure.ts'
import { NO_USAGE, type Usage } from '../../store/usage.ts'
import type { ControlPlane, ControlPlaneSpec, Engine } from './engine.ts'
import type { MemoryBudget } from '../memory/budget.ts'
import { buildGrant, followGrant, type Grant } from '../memory/grant.ts'
import { measureWithBackup } from '../memory/restore.ts'
import { startPodProxy, type PodProxy, type PodProxyOptions } from '../pod-proxy/server.ts'
import { ProcessPool, startProcess } from './processes.ts'
import { RunningPlanes } from './running.ts'
import { toStateId, type StateId } from '../api/ids.ts'

export interface DedicatedOptions {
  readonly budget: MemoryBudget
  /** Holds one directory for each cluster, named by the id of its state. */
  readonly dataDir: string
  /** Directory of the audit logs of clusters that have an audit policy. */
  readonly auditDir: string
  /** Where control planes listen. @default '127.0.0.1' */
  readonly address?: string
  /** The address at which pods reach control planes. @default `address` */
  readonly advertiseAddress?: string
  /** With 'memory', a cluster's state is lost when its process exits. @default 'sqlite' */
  readonly store?: 'sqlite' | 'memory'
  /** Returns the source of a tenant's pod logs. */
  logs(stateId: StateId): LogSource
  /** Returns the access to a tenant's pods and Services on the host. */
  connections(stateId: StateId): HostPodAccess
  /** Returns the allocator of a tenant's Service addresses. */
  serviceHost(stateId: StateId): ServiceHost
  /** The host's ranges of cluster IPs. @default see ClusterOptions */
  serviceRange(): string | undefined
  readonly clock: Clock
  /** Addresses that tenants' API servers may call. @default see PackedOptions */
  readonly reach?: ReachOptions
  /** See PackedOptions. */
  readonly vacant?: (address: string) => boolean | Promise<boolean>
  /** Called when a child process exits unexpectedly. */
  readonly onExit?: (stateId: StateId, reason: string) => void
  /** See PackedOptions. */
  onRenewal(stateId: StateId): void
}

interface Running {
  readonly child: ChildProcess
  readonly plane: ControlPlane
  /** A fingerprint of the settings that only a new process can apply. */
  readonly startupFingerprint: string
}

/** The settings that a running process can apply. */
export interface Changes extends Pick<ControlPlaneSpec, 'pods' | 'names'> {
  /** A validated AuthenticationConfiguration. */
  readonly authentication?: object
}

const fingerprintStartupSettings = ({ audit, ownNodes }: ControlPlaneSpec): string => JSON.stringify([audit, ownNodes])

/** Only a Kubernetes uid may become part of a path. */
const UID_PATTERN = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/
/** Only catches a hung process. A start is slow on a busy machine, and starting over would take even longer. */
const START_TIMEOUT_MS = 300_000
/** Each starting process keeps a core busy until it is ready. */
const MAX_CONCURRENT_STARTS = 16
/** A store whose files are smaller is not worth a thread to measure it: its process reports its size. */
const MEASURE_FROM_BYTES = 1 << 20

export class DedicatedEngine implements Engine {
  readonly #options: DedicatedOptions
  readonly #planes: RunningPlanes<Running>
  readonly #starts = new Semaphore(MAX_CONCURRENT_STARTS)
  readonly #processes: ProcessPool
  #closed = false

  constructor(options: DedicatedOptions) {
    this.#options = options
    const start = (ahead: boolean) => startProcess(join(options.dataDir, 'compile-cache'), ahead)
    this.#processes = new ProcessPool({ clock: options.clock, start })
    this.#planes = new RunningPlanes((spec) => this.#starts.take(() => this.#start(spec)), stop)
  }

  ensure(spec: ControlPlaneSpec): Promise<ControlPlane> {
    return this.#planes.ensure(spec)
  }

  /** Only a changed audit policy or a changed address for the tenant's own nodes needs a new process. */
  async configure(spec: ControlPlaneSpec): Promise<boolean> {
    const running = await this.#planes.find(spec.stateId)
    if (running?.child.connected === true && running.startupFingerprint === fingerprintStartupSettings(spec)) {
      const { pods, names, authentication } = spec
      this.#options.budget.setLimit(spec)
      const changes: Changes = { pods, names, ...(authentication && { authentication: authentication.config }) }
      return running.child.send({ changes } satisfies ManagerMessage)
    }
    await this.#planes.stop(spec.stateId)
    return false
  }

  async listStoredIds(): Promise<readonly StateId[]> {
    const names = await readdir(this.#options.dataDir).catch(() => [])
    return names
      .filter((name) => UID_PATTERN.test(name) && existsSync(join(this.#options.dataDir, name, 'tenantry.db')))
      .map(toStateId)
  }

  async stop(stateId: StateId): Promise<void> {
    await this.#planes.stop(stateId)
    this.#options.budget.release(stateId)
  }

  async remove(stateId: StateId): Promise<void> {
    await this.stop(stateId)
    rmSync(this.#dir(stateId), { recursive: true, force: true })
  }

  close(): Promise<void> {
    this.#closed = true
    this.#processes.close()
    return this.#planes.stopAll()
  }

  async backup(stateId: StateId, about: BackupMetadata): Promise<AsyncIterable<Uint8Array>> {
    const { store = 'sqlite', serviceRange, budget } = this.#options
    // The data is loaded into the manager, under an account that a start of the cluster does not share.
    const account = `${stateId}/backup`
    const state = await openStore({ store, dataDir: this.#dir(stateId) })
    const close = (): Promise<void> => state.close().finally(() => budget.release(account))
    try {
      budget.admitBackup({ ...about.virtualCluster, stateId: account }, await state.measure(ONLY_CLUSTER))
      return closeAfter(await createOfflineBackup(state, ONLY_CLUSTER, serviceRange(), about), close)
    } catch (error) {
      await close()
      throw error
    }
  }

  /** Returns the size of a state whose process does not run. */
  async #measure(stateId: StateId): Promise<Usage> {
    const dataDir = this.#dir(stateId)
    const sizeOf = (name: string): number => statSync(join(dataDir, name), { throwIfNoEntry: false })?.size ?? 0
    if (sizeOf('tenantry.db') + sizeOf('tenantry.db-wal') < MEASURE_FROM_BYTES) return NO_USAGE
    const state = await openStore({ store: this.#options.store ?? 'sqlite', dataDir })
    try {
      return await state.measure(ONLY_CLUSTER)
    } finally {
      await state.close()
    }
  }

  #dir(stateId: StateId): string {
    if (!UID_PATTERN.test(stateId)) throw new Error(`"${stateId}" is not a uid`)
    return join(this.#options.dataDir, stateId)
  }

  async #start(spec: ControlPlaneSpec): Promise<Running> {
    const { budget } = this.#options
    const account = budget.admit(
      spec,
      'dedicated',
      await measureWithBackup(await this.#measure(spec.stateId), spec.incoming),
    )
    const dir = this.#dir(spec.stateId)
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    const kubeconfig = join(dir, 'kubeconfig')
    const args = [
      '--role',
      spec.ownNodes === undefined ? 'virtual' : spec.mixed === true ? 'mixed' : 'own-nodes',
      '--data-dir',
      dir,
      '--nodes',
      '0',
      '--store',
      this.#options.store ?? 'sqlite',
      '--write-kubeconfig',
      kubeconfig,
      '--name',
      spec.name,
      '--tls-san',
      spec.names.join(','),
    ]
    const isOnHost = spec.ownNodes === undefined || spec.mixed === true
    if (isOnHost) {
      const rules = join(dir, 'pod-rules.json')
      writeFileSync(rules, JSON.stringify(spec.pods), { mode: 0o600 })
      args.push('--pod-rules', rules, '--kubernetes-service-ip', spec.serviceIp)
    }
    if (spec.authentication !== undefined) {
      const file = join(dir, 'authentication.json')
      const head = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration' }
      writeFileSync(file, JSON.stringify({ ...head, ...spec.authentication.config }), { mode: 0o600 })
      args.push('--authentication-config', file)
    }
    if (spec.audit !== undefined) {
      const file = join(dir, 'audit-policy.json')
      writeFileSync(file, JSON.stringify(spec.audit), { mode: 0o600 })
      const path = join(this.#options.auditDir, `${spec.namespace}.${spec.name}.log`)
      args.push('--audit-policy-file', file, '--audit-log-path', path, '--audit-log-maxbackup', '10')
    }
    const range = this.#options.serviceRange()
    if (range !== undefined && isOnHost) args.push('--service-cluster-ip-range', range)
    if (spec.seen !== undefined) {
      args.push('--seen-revision', String(spec.seen.revision))
      if (spec.seen.older === 'accept') args.push('--accept-older')
    }
    if (spec.pausedAt !== undefined) args.push('--paused-at', String(spec.pausedAt))
    if (spec.incoming !== undefined) {
      args.push('--from-backup', spec.incoming.file)
      if (spec.incoming.copy) args.push('--copy')
      if (spec.incoming.newVolumes) args.push('--new-volumes')
      if (spec.incoming.running) args.push('--pods-run')
    }
    if (this.#options.address !== undefined) args.push('--address', this.#options.address)
    const reached = spec.ownNodes
    if (reached !== undefined && reached !== 'here')
      args.push('--advertise-address', reached.host, '--advertise-port', String(reached.port))
    else if (this.#options.advertiseAddress !== undefined)
      args.push('--advertise-address', this.#options.advertiseAddress)
    args.push(...buildEgressArguments(this.#options.reach ?? {}))
    const grant = buildGrant(budget, account)
    const { child, key } = this.#processes.take({ of: `${spec.namespace}/${spec.name}`, args, grant })
    const send = (next: Grant) =>
      child.connected && child.send({ grant: next } satisfies ManagerMessage, () => undefined)
    child.once('close', followGrant(budget, account, grant, send))
    const { logs, connections, serviceHost, clock } = this.#options
    let text = ''
    const channel = new ChildChannel({
      vacant: this.#options.vacant,
      logs: logs(spec.stateId),
      connections: connections(spec.stateId),
      serviceHost: serviceHost(spec.stateId),
      now: () => clock.now(),
      onUsage: (usage) => {
        // The syncer's caches in this process grow with it.
        memoryPressure.allocated(Math.abs(usage.storedBytes - account.storedBytes))
        account.report(usage)
      },
      onRenewal: () => {
        text = readFileSync(kubeconfig, 'utf8')
        this.#options.onRenewal(spec.stateId)
      },
    })
    channel.follow(child)
    child.once('exit', () => void channel.close())
    await waitUntilReady(child, spec)
    this.#processes.prepare()
    await spec.incoming?.done?.()
    text = readFileSync(kubeconfig, 'utf8')
    // The client reloads renewed certificates from the file.
    const config = { ...parseKubeconfig(text), source: { kubeconfig } }
    const url = new URL(config.server)
    const newClient = () => new HttpsClient(config, { authorization: engineHeader(key), multiplex: true })
    const client = newClient()
    const plane = {
      endpoint: { host: url.hostname, port: Number(url.port) },
      get kubeconfig() {
        return text
      },
      client,
      newClient,
      admin: new HttpsClient(config),
      backup: (about: BackupMetadata) => channel.backup(child, about),
      describeStore: () => account.publishStatus(),
      revision: async () => Number((await client.list(resources.namespaces, { limit: 1 })).metadata.resourceVersion),
    }
    child.once('exit', (code, signal) => {
      if (this.#closed || !this.#planes.forget(spec.stateId)) return
      this.#options.onExit?.(spec.stateId, `its process exited with ${signal ?? code}`)
    })
    return { child, plane, startupFingerprint: fingerprintStartupSettings(spec) }
  }
}

async function* closeAfter(file: AsyncIterable<Uint8Array>, close: () => Promise<void>): AsyncGenerator<Uint8Array> {
  try {
    yield* file
  } finally {
    await close()
  }
}

async function stop({ child, plane }: Running): Promise<void> {
  await Promise.all([plane.client.close(), plane.admin.close()])
  if (child.exitCode !== null || child.signalCode !== null) return
  const ended = new Promise((resolve) => child.once('exit', resolve))
  child.kill('SIGTERM')
  const timer = setTimeout(() => child.kill('SIGKILL'), 5000)
  await ended
  clearTimeout(timer)
}

/** Resolves when the child prints its first line on standard output, which signals readiness. */
async function waitUntilReady(child: ChildProcess, { seen }: ControlPlaneSpec): Promise<void> {
  const lines = createInterface({ input: child.stdout! })
  let timer: NodeJS.Timeout | undefined
  try {
    await new Promise<void>((resolve, reject) => {
      timer = setTimeout(
        () => reject(new Error(`the control plane's process is not ready after ${START_TIMEOUT_MS / 1000} s`)),
        START_TIMEOUT_MS,
      )
      lines.once('line', () => resolve())
      child.once('error', reject)
      child.once('exit', (code, signal) =>
        reject(
          code === STALE_STATE_EXIT_CODE && seen !== undefined
            ? new StaleStateError(seen.revision)
            : new Error(`the control plane's process exited with ${signal ?? code} before it was ready`),
        ),
      )
    })
  } catch (error) {
    child.kill('SIGKILL')
    throw error
  } finally {
    clearTimeout(timer)
    lines.close()
    child.stdout!.resume()
  }
}

function buildEgressArguments({ allowed = [], denied = [], outside = true }: ReachOptions): string[] {
  const more = denied.filter((range) => !SENSITIVE_RANGES.includes(range))
  return [
    ...(allowed.length === 0 ? [] : ['--allow-calls', allowed.join(',')]),
    ...(more.length === 0 ? [] : ['--deny-calls', more.join(',')]),
    ...(outside ? [] : ['--local-calls']),
  ]
}

/** A request from a child process to the manager, over the IPC channel. */
export type ChildRequest =
  | { readonly service: { readonly namespace: string; readonly name: string; readonly port: number } }
  /** Requests the first IP address of a pod. */
  | { readonly pod: { readonly namespace: string; readonly name: string } }
  /** Requests the resource usage of pods or nodes. */
  | { readonly usage: 'pods' | 'nodes'; readonly names: readonly ObjectName[] }
  /** Asks whether an address in the host's network is unused. */
  | { readonly vacant: string }
  /** Reports a change in the size of the stored data. */
  | { readonly stored: Usage }
  /** Requests the connection settings of the pod proxy. */
  | { readonly gate: true }
  /** Reports that the certificates and the kubeconfig were renewed. */
  | { readonly renewed: true }
  /** Requests addresses for a Service that is about to be written. */
  | { readonly ask: AskedService }
  /** Completes an `ask`, with the revision at which the Service was written, if it was. */
  | { readonly end: number; readonly revision?: number }
  | BackupChunk

/** A base64 chunk of a requested backup; without `piece`, the end. The response is sent when the next chunk may follow. */
interface BackupChunk {
  readonly backup: number
  readonly piece?: string
  readonly failed?: string
}

/** A message from the manager to a child process, other than a response. */
export type ManagerMessage =
  | { readonly grant: Grant }
  | { readonly changes: Changes }
  | { readonly save: { readonly id: number; readonly about: BackupMetadata } }

export interface ManagerResponse {
  readonly address?: Address
  readonly ip?: string
  readonly used?: readonly (ResourceUsage | null)[]
  /** Whether the address is unused. */
  readonly vacant?: boolean
  readonly gate?: Connection
  readonly given?: Omit<GivenService, 'end'>
  /** The message of a failure. */
  readonly error?: string
  /** The failure as an API Status, if it has one. */
  readonly status?: Status
}

interface ChildChannelOptions extends PodProxyOptions {
  readonly vacant: DedicatedOptions['vacant']
  readonly serviceHost: ServiceHost
  onRenewal(): void
  onUsage(usage: Usage): void
}

/** The manager's side of the IPC channel to one child process. */
class ChildChannel {
  readonly #options: ChildChannelOptions
  #proxy: Promise<PodProxy> | undefined
  /** Proxies from before a certificate renewal, which may still carry connections. */
  readonly #retiredProxies: Promise<PodProxy>[] = []
  /** Service writes in progress, by request id. */
  readonly #serviceWrites = new Map<number, GivenService>()
  /** Backups in progress. */
  readonly #backups = new Map<number, PassThrough>()
  #lastBackupId = 0
  #closed = false

  constructor(options: ChildChannelOptions) {
    this.#options = options
  }

  follow(child: ChildProcess): void {
    child.on('message', (message) => {
      const request = message as ChildRequest & { readonly id: number }
      void this.#handle(request)
        .catch((error: unknown): ManagerResponse => ({
          error: error instanceof Error ? error.message : String(error),
          ...(error instanceof StatusError && { status: error.status }),
        }))
        .then((answer) => child.connected && child.send({ id: request.id, ...answer }))
    })
  }

  async #handle(request: ChildRequest & { readonly id: number }): Promise<ManagerResponse> {
    const { connections, serviceHost } = this.#options
    if ('ask' in request) {
      const given = await serviceHost.ask(request.ask)
      // The child process has exited in the meantime.
      if (this.#closed) given.end()
      else if (!request.ask.dryRun) this.#serviceWrites.set(request.id, given)
      return { given: { spec: given.spec, warnings: given.warnings } }
    }
    if ('end' in request) {
      this.#serviceWrites.get(request.end)?.end(request.revision)
      this.#serviceWrites.delete(request.end)
      return {}
    }
    if ('stored' in request) {
      this.#options.onUsage(request.stored)
      return {}
    }
    if ('backup' in request) return this.#writeChunk(request)
    if ('service' in request) {
      const { namespace, name, port } = request.service
      return { address: await connections.services.resolve(namespace, name, port) }
    }
    if ('vacant' in request) return { vacant: (await this.#options.vacant?.(request.vacant)) ?? false }
    if ('usage' in request) {
      const used = await connections.usage.used(request.usage, request.names)
      return used === undefined ? {} : { used }
    }
    if ('pod' in request) return { ip: await connections.address({ metadata: request.pod }) }
    if ('renewed' in request) {
      // The proxy's certificates are just as old, so the next request starts a new proxy.
      if (this.#proxy !== undefined) this.#retiredProxies.push(this.#proxy)
      this.#proxy = undefined
      this.#options.onRenewal()
      return {}
    }
    // The proxy starts at the first request. After a failure, the next request tries again.
    this.#proxy ??= startPodProxy(this.#options).catch((error: unknown) => {
      this.#proxy = undefined
      throw error
    })
    return { gate: (await this.#proxy).connection }
  }

  /** Streams a backup from the child process. */
  backup(child: ChildProcess, about: BackupMetadata): PassThrough {
    const id = ++this.#lastBackupId
    const file = new PassThrough()
    this.#backups.set(id, file)
    file.once('close', () => this.#backups.delete(id))
    child.send({ save: { id, about } } satisfies ManagerMessage, (error) => error && file.destroy(error))
    return file
  }

  async #writeChunk({ backup, piece, failed }: BackupChunk): Promise<ManagerResponse> {
    const file = this.#backups.get(backup)
    if (file === undefined || file.destroyed) return { error: 'the backup download was cancelled' }
    if (failed !== undefined) file.destroy(new Error(failed))
    else if (piece === undefined) file.end()
    else if (!file.write(Buffer.from(piece, 'base64')))
      await new Promise<void>((resolve) => {
        file.once('drain', resolve)
        file.once('close', resolve)
      })
    return {}
  }

  async close(): Promise<void> {
    this.#closed = true
    for (const file of this.#backups.values())
      file.destroy(new Error("the control plane's process exited during the backup"))
    for (const given of this.#serviceWrites.values()) given.end()
    this.#serviceWrites.clear()
    for (const opened of [...this.#retiredProxies, this.#proxy]) await (await opened?.catch(() => undefined))?.close()
  }
}
