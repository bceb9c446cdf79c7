/**
 * The control plane in a pod, for the lifetime of one link. It is the only tenant of a packed engine, whose store and host
 * are those of the manager. Nothing is reused for the next link, because another pod may have written in between.
 */
import { randomBytes } from 'node:crypto'
import { mkdtempDisposable, open } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkAuthentication } from '../apiserver/authn/oidc/config.ts'
import { setHttp2Implementation } from '../apiserver/transport/http2-implementation.ts'
import { parseKubeconfig } from '../client/kubeconfig.ts'
import type { RestoreSource } from '../cluster/backup/restore.ts'
import { SERVICE_ACCOUNT_ISSUER, type ProxiedConnections } from '../cluster/contract.ts'
import { Runtime } from '../cluster/runtime/runtime.ts'
import { StaleStateError } from '../cluster/storage/revision-check.ts'
import type { Log } from '../controllers/contract.ts'
import type { Link } from '../manager/engine-pods/link.ts'
import type { ManagerCalls, PodCalls, StartRequest, StartResponse, WireSpec } from '../manager/engine-pods/protocol.ts'
import type { ControlPlane, ControlPlaneSpec } from '../manager/engines/engine.ts'
import { PackedEngine } from '../manager/engines/packed.ts'
import type { MemoryBudget } from '../manager/memory/budget.ts'
import { createBudget } from '../manager/memory/setup.ts'
import { getKeyspaceId } from '../manager/state/keyspaces.ts'
import { RecoveryRequiredError } from '../manager/state/recovery.ts'
import { durableStore } from '../store/durable.ts'
import { connectBackend } from '../store/remote.ts'
import { connectToManager } from './manager-channel.ts'

/** Like the log on a slow disk, a slow link drops audit events instead of delaying requests. */
const MAX_AUDIT_BACKLOG_BYTES = 16 << 20

export class ControlPlaneSession {
  readonly #link: Link<ManagerCalls>
  readonly #request: StartRequest
  readonly #runtime: Runtime
  readonly #budget: MemoryBudget
  readonly #engine: PackedEngine
  readonly #manager: ReturnType<typeof connectToManager>
  readonly #engineKey = randomBytes(32).toString('base64url')
  /** By the manager's ids. */
  readonly #forwarded = new Map<string, Socket>()
  readonly #stopped = Promise.withResolvers<void>()
  #maxMemoryBytes: number
  #starting: Promise<unknown> | undefined
  #plane: ControlPlane | undefined
  #releasing: Promise<void> | undefined
  #isReleased = false

  constructor(link: Link<ManagerCalls>, request: StartRequest, log: Log) {
    setHttp2Implementation(request.http2)
    const manager = connectToManager(link)
    const backend = connectBackend(link, ({ message }) => link.destroy(message))
    const runtime = new Runtime({ log, store: durableStore(backend, { onError: () => undefined }) })
    this.#link = link
    this.#request = request
    this.#manager = manager
    this.#runtime = runtime
    this.#maxMemoryBytes = request.maxMemoryBytes
    this.#budget = createBudget(runtime, { ...request, getCeilingBytes: () => this.#maxMemoryBytes }, () => undefined)
    const write = (line: string): void => void (link.backlogBytes > MAX_AUDIT_BACKLOG_BYTES || link.notify('writeAudit', line)) // prettier-ignore
    this.#engine = new PackedEngine({
      ...request.settings,
      runtime,
      budget: this.#budget,
      engineKey: this.#engineKey,
      auditDir: '',
      auditOutput: { write },
      logs: () => manager.logs,
      services: () => manager.connections.services,
      serviceHost: () => manager.serviceHost,
      serviceRange: () => request.serviceRange,
      connections: () => manager.connections,
      vacant: manager.vacant,
      onRenewal: () => link.notify('reportRenewal', undefined),
    })
    void link.closed.then((reason) => {
      if (this.#releasing === undefined) log.warn('the link to the manager has ended', { reason })
      return this.stop()
    })
  }

  /** Undefined unless the control plane accepts connections. */
  get connections(): ProxiedConnections | undefined {
    return this.#releasing === undefined ? this.#plane?.connections : undefined
  }

  get stopped(): Promise<void> {
    return this.#stopped.promise
  }

  acceptForwarded(socket: Socket, id: string, client: string): void {
    this.#forwarded.set(id, socket)
    socket.once('close', () => this.#forwarded.delete(id))
    this.#plane!.connections!.accept(socket, client)
  }

  async start(forwardKey: string): Promise<StartResponse> {
    this.#link.serve<Omit<PodCalls, 'start'>>({
      configure: (spec) => this.#engine.configure(decodeSpec(spec)),
      limitMemory: (bytes) => void (this.#maxMemoryBytes = bytes),
      getRevision: () => this.#plane!.revision(),
      drain: async () => this.connections?.drain(),
      redirect: async (ids) => this.connections?.redirect(ids.flatMap((id) => this.#forwarded.get(id) ?? [])),
      stop: () => this.#release(),
    })
    try {
      const { kubeconfig, credentialsVersion } = await (this.#starting = this.#startPlane())
      const { ca, clientCertificate, clientKey } = parseKubeconfig(kubeconfig)
      const admin = { ca: ca!, certificate: clientCertificate!, key: clientKey! }
      return { outcome: 'started', admin, credentialsVersion, engineKey: this.#engineKey, forwardKey }
    } catch (error) {
      if (error instanceof StaleStateError) return { outcome: 'stale' }
      if (error instanceof RecoveryRequiredError) return { outcome: 'too-large' }
      throw error
    }
  }

  stop(): Promise<void> {
    void this.#release()
    return this.stopped
  }

  /** Stops without waiting for a commit, because the previous manager may be frozen. */
  supersede(): Promise<void> {
    if (!this.#isReleased) this.#link.destroy('another manager has connected')
    return this.stop()
  }

  async #startPlane(): Promise<ControlPlane> {
    const { spec, port, incoming } = this.#request
    await using directory = incoming && (await mkdtempDisposable(join(tmpdir(), 'tenantry-')))
    const plane = await this.#engine.ensure({
      ...decodeSpec(spec),
      proxy: { port, mayServe: () => this.#link.connected },
      ...(incoming && { incoming: { ...incoming, ...(await this.#downloadBackup(join(directory!.path, 'backup'))) } }),
    })
    await plane.kept
    this.#manager.onSave((about) => plane.backup(about))
    this.#budget.onSharesChange(() => void this.#reportUsage().catch(() => undefined))
    await this.#reportUsage()
    return (this.#plane = plane)
  }

  async #downloadBackup(file: string): Promise<Pick<RestoreSource, 'file' | 'done'>> {
    await using output = await open(file, 'w', 0o600)
    for (let offset = 0; ;) {
      const chunk = Buffer.from(await this.#link.call('readBackup', offset), 'base64')
      if (chunk.length === 0) return { file, done: () => this.#link.call('finishRestore', undefined) }
      await output.writeFile(chunk)
      offset += chunk.length
    }
  }

  async #reportUsage(): Promise<void> {
    if (this.#releasing !== undefined) return
    const { storedBytes, eventBytes, memoryBytes } = await this.#runtime.store.measure(this.#keyspace)
    this.#link.notify('reportUsage', { storedBytes, eventBytes, memoryBytes })
  }

  get #keyspace(): string {
    return getKeyspaceId(this.#request.spec.stateId)
  }

  /** Resolves after the last commit, and closes everything else afterwards. */
  #release(): Promise<void> {
    if (this.#releasing === undefined) void this.#close((this.#releasing = this.#handOver()))
    return this.#releasing
  }

  async #handOver(): Promise<void> {
    await this.#starting?.catch(() => undefined)
    await this.#plane?.connections!.drain()
    await this.#engine.handOver(this.#request.spec.stateId)
    this.#isReleased = true
  }

  async #close(released: Promise<void>): Promise<void> {
    const warn = (error: unknown) => this.#runtime.log.warn('cannot stop the control plane', { error: String(error) })
    await released.catch(warn)
    await this.#engine.close().catch(warn)
    this.#budget.close()
    await this.#runtime.close().catch(warn)
    this.#link.end()
    this.#stopped.resolve()
  }
}

function decodeSpec({ authentication, ...spec }: WireSpec): ControlPlaneSpec {
  return {
    ...spec,
    ...(authentication && { authentication: checkAuthentication(authentication, [SERVICE_ACCOUNT_ISSUER]) }),
  }
}
