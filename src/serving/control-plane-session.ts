/**
 * A dedicated control plane, in a pod or a child process, for the lifetime of one link. Its store and its host are those of
 * the manager. Nothing is reused for the next link, because another process may have written in between.
 */
import { randomBytes } from 'node:crypto'
import { mkdtempDisposable, open } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { AuditOutput } from '../apiserver/audit/record.ts'
import { setHttp2Implementation } from '../apiserver/transport/http2-implementation.ts'
import { startCluster } from '../cluster/cluster.ts'
import { SERVICE_ACCOUNT_ISSUER, type Cluster, type ProxiedConnections } from '../cluster/contract.ts'
import { Runtime } from '../cluster/runtime/runtime.ts'
import { StaleStateError } from '../cluster/storage/revision-check.ts'
import type { Log } from '../controllers/contract.ts'
import { createAuditLog } from '../manager/engines/audit-log.ts'
import { applySettings, buildClusterOptions, needsRestart } from '../manager/engines/embedded.ts'
import type { ControlPlaneSpec } from '../manager/engines/engine.ts'
import type { Link } from '../manager/engines/remote/link.ts'
import type {
  ManagerCalls,
  PodCalls,
  Started,
  StartRequest,
  StartResponse,
  WireSpec,
} from '../manager/engines/remote/protocol.ts'
import { getKeyspaceId } from '../manager/state/keyspaces.ts'
import { RecoveryRequiredError } from '../manager/state/recovery.ts'
import { durableStore } from '../store/durable.ts'
import { connectBackend } from '../store/remote.ts'
import { createProcessMemory, type ProcessMemory } from './control-plane-memory.ts'
import { connectToManager } from './manager-channel.ts'

/** Like the log on a slow disk, a slow link drops audit events instead of delaying requests. */
const MAX_AUDIT_BACKLOG_BYTES = 16 << 20

export class ControlPlaneSession {
  readonly runtime: Runtime
  readonly #link: Link<ManagerCalls>
  readonly #request: StartRequest
  readonly #memory: ProcessMemory
  readonly #audit: AuditOutput & { close?(): Promise<void> }
  /** By the manager's ids. */
  readonly #forwarded = new Map<string, Socket>()
  readonly #stopped = Promise.withResolvers<void>()
  #starting: Promise<unknown> | undefined
  #cluster: Cluster | undefined
  #releasing: Promise<void> | undefined
  #isReleased = false

  constructor(link: Link<ManagerCalls>, request: StartRequest, log: Log) {
    setHttp2Implementation(request.http2)
    const backend = connectBackend(link, ({ message }) => {
      log.warn('the control plane has lost its keyspace', { reason: message })
      link.destroy(message)
    })
    this.runtime = new Runtime({ log, store: durableStore(backend, { onError: () => undefined }) })
    this.#link = link
    this.#request = request
    this.#memory = createProcessMemory(this.runtime, request)
    this.#audit =
      request.local === undefined
        ? { write: (line) => void (link.backlogBytes > MAX_AUDIT_BACKLOG_BYTES || link.notify('writeAudit', line)) }
        : createAuditLog(this.runtime, request.local.auditDir, request.spec)
    void link.closed.then((reason) => {
      // A child process shares the terminal of a manager that may have exited.
      const level = request.local === undefined ? 'warn' : 'info'
      if (this.#releasing === undefined) log[level]('the link to the manager has ended', { reason })
      return this.stop()
    })
  }

  /** Undefined unless the control plane accepts connections. */
  get connections(): ProxiedConnections | undefined {
    return this.#releasing === undefined ? this.#cluster?.connections : undefined
  }

  get stopped(): Promise<void> {
    return this.#stopped.promise
  }

  acceptForwarded(socket: Socket, id: string, client: string): void {
    this.#forwarded.set(id, socket)
    socket.once('close', () => this.#forwarded.delete(id))
    this.connections!.accept(socket, client)
  }

  async start(listening: Pick<Started, 'forwardKey' | 'ports'>): Promise<StartResponse> {
    this.#link.serve<Omit<PodCalls, 'start'>>({
      configure: (spec) => this.#configure(spec),
      limitMemory: (maxMemoryBytes) => this.#memory.setGrant({ maxMemoryBytes }),
      setGrant: (grant) => this.#memory.setGrant(grant),
      getRevision: async () => this.#cluster!.revision,
      sampleBusyShare: async () => this.runtime.fairShare.busyTime.sample(getKeyspaceId(this.#request.spec.stateId)),
      readQuotaUsage: async () => this.#cluster?.readQuotaUsage(),
      drain: async () => this.connections?.drain(),
      redirect: async (ids) => this.connections?.redirect(ids.flatMap((id) => this.#forwarded.get(id) ?? [])),
      stop: async () => {
        await this.#release()
        return this.#cluster && { idleMs: this.#cluster.idleMs, requests: this.#cluster.requests }
      },
    })
    try {
      const engineKey = randomBytes(32).toString('base64url')
      const { adminCredentials: admin } = await (this.#starting = this.#startCluster(engineKey))
      return {
        outcome: 'started',
        admin,
        credentialsVersion: this.#request.spec.credentialsVersion,
        engineKey,
        ...listening,
      }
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

  async #startCluster(engineKey: string): Promise<Cluster> {
    const link = this.#link
    const { port, incoming, local, settings, serviceRange, programs } = this.#request
    await using files = new AsyncDisposableStack()
    const done = (): Promise<void> => link.call('finishRestore', undefined)
    const spec = {
      ...(await decodeSpec(this.#request.spec)),
      proxy: { port, mayServe: () => link.connected },
      ...(incoming && {
        incoming: { ...incoming, file: local?.backupFile ?? (await this.#downloadBackup(files)), done },
      }),
    }
    const manager = connectToManager(link)
    const parts = { runtime: this.runtime, settings, host: { ...manager, serviceRange }, audit: this.#audit }
    const storeLimits = await this.#memory.admit(spec)
    const onFailure = ({ message }: Error): void => link.destroy(message)
    const kubernetes = spec.kubernetes && { ...spec.kubernetes, programs: programs!, onFailure }
    const cluster = await startCluster({ ...buildClusterOptions(spec, parts), kubernetes, storeLimits, engineKey })
    this.#cluster = cluster
    manager.onSave((about) => cluster.backup(about))
    cluster.onRenewal(() => {
      manager.retireProxy()
      link.notify('reportRenewal', cluster.adminCredentials)
    })
    this.#memory.follow(cluster.range, () => this.#reportUsage())
    // The syncer connects next, so the API server starts while the first commit is in flight.
    cluster.start()
    await cluster.persisted
    this.#reportUsage()
    return cluster
  }

  async #configure(wire: WireSpec): Promise<boolean> {
    if (this.#releasing !== undefined || needsRestart(this.#request.spec, wire)) return false
    const spec = await decodeSpec(wire)
    this.#memory.configure?.(spec)
    await applySettings(this.#cluster!, spec, this.#audit)
    return true
  }

  /** Returns the path of a file that is deleted with `files`. */
  async #downloadBackup(files: AsyncDisposableStack): Promise<string> {
    const file = join(files.use(await mkdtempDisposable(join(tmpdir(), 'tenantry-'))).path, 'backup')
    await using output = await open(file, 'w', 0o600)
    for (let offset = 0; ;) {
      const chunk = Buffer.from(await this.#link.call('readBackup', offset), 'base64')
      if (chunk.length === 0) return file
      await output.writeFile(chunk)
      offset += chunk.length
    }
  }

  #reportUsage(): void {
    if (this.#releasing !== undefined) return
    const { storedBytes, eventBytes, memoryBytes } = this.#cluster!.range.usage
    this.#link.notify('reportUsage', { storedBytes, eventBytes, memoryBytes })
  }

  /** Resolves after the last commit, and closes everything else afterwards. */
  #release(): Promise<void> {
    if (this.#releasing === undefined) void this.#close((this.#releasing = this.#handOver()))
    return this.#releasing
  }

  async #handOver(): Promise<void> {
    await this.#starting?.catch(() => undefined)
    await this.#cluster?.connections!.drain()
    // The revision is final before the watches get their last bookmark.
    await this.runtime.store.release(getKeyspaceId(this.#request.spec.stateId))
    this.#isReleased = true
  }

  async #close(released: Promise<void>): Promise<void> {
    const warn = (error: unknown) => this.runtime.log.warn('cannot stop the control plane', { error: String(error) })
    await released.catch(warn)
    await this.#cluster?.stop().catch(warn)
    await this.#audit.close?.().catch(warn)
    this.#memory.close?.()
    await this.runtime.close().catch(warn)
    this.#link.end()
    this.#stopped.resolve()
  }
}

async function decodeSpec({ authentication, ...spec }: WireSpec): Promise<ControlPlaneSpec> {
  if (authentication === undefined) return spec
  // Imported lazily, because few clusters need its CEL compiler.
  const { checkAuthentication } = await import('../apiserver/authn/oidc/config.ts')
  return { ...spec, authentication: checkAuthentication(authentication, [SERVICE_ACCOUNT_ISSUER]) }
}
