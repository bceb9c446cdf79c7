/** A control plane in another process, as the manager sees it. */
import { isIPv6 } from 'node:net'
import type { Readable } from 'node:stream'
import type { Amounts } from '../../../apiserver/cluster-quota/contract.ts'
import { engineHeader } from '../../../apiserver/authn/engine.ts'
import type { Clock } from '../../../client/clock.ts'
import type { Client } from '../../../client/contract.ts'
import { HttpsClient, type HttpsClientOptions } from '../../../client/https.ts'
import type { BackupMetadata } from '../../../cluster/backup/create.ts'
import { toDialAddress } from '../../../cluster/listener.ts'
import { formatAdminKubeconfig } from '../../../cluster/pki/kubeconfig.ts'
import type { Load } from '../../lifecycle/auto-engine.ts'
import type { MemoryBudget } from '../../memory/budget.ts'
import type { StoreStatus } from '../../memory/status.ts'
import { getKeyspaceId } from '../../state/keyspaces.ts'
import { needsRestart } from '../embedded.ts'
import type { Activity, ControlPlane, ControlPlaneSpec } from '../engine.ts'
import type { EngineOptions } from '../options.ts'
import { readActivity, readBusyShare, readQuotaUsage, toFinalActivity } from './activity.ts'
import { Forwarder } from './forwarder.ts'
import { encodeSpec, POD_PORTS, type AdminCredentials } from './protocol.ts'
import { STOP_TIMEOUT_MS, type Session } from './session.ts'

export class RemotePlane implements ControlPlane {
  readonly endpoint: ControlPlane['endpoint']
  readonly connections: Forwarder
  readonly adopt: ControlPlane['adopt']
  readonly pod: string | undefined
  readonly exited: Promise<string>
  readonly credentialsVersion: string | undefined
  readonly client: Client
  readonly admin: Client
  readonly #budget: MemoryBudget
  readonly #clock: Clock
  readonly #session: Session
  readonly #apiUrl: string
  readonly #resources: AsyncDisposableStack
  /** The latest settings. The session has those of the start. */
  #spec: ControlPlaneSpec
  #stopped: { readonly response: Partial<Activity> | undefined; readonly at: number } | undefined
  #handover: Promise<void> | undefined
  #disposal: Promise<void> | undefined

  /** @param resources move to the control plane */
  constructor(options: EngineOptions, session: Session, resources: AsyncDisposableStack) {
    const { budget, settings, runtime, splicer } = options
    const { spec, remote, started, isLocal } = session
    const { host, link } = remote
    // A pod must not choose where the manager connects to.
    const ports = isLocal ? started.ports! : POD_PORTS
    this.#budget = budget
    this.#clock = runtime.clock
    this.#session = session
    this.#spec = spec
    this.#apiUrl = formatUrl({ host, port: ports.api })
    this.endpoint = { host: toDialAddress(settings.address ?? '127.0.0.1'), port: spec.proxy.port }
    const keyspace = getKeyspaceId(spec.stateId)
    const peer = { host, port: ports.clients, key: started.forwardKey }
    this.connections = new Forwarder(link, peer, spec.proxy, {
      splicer,
      busyCluster: spec.isBusy === true ? `${spec.namespace}/${spec.name}` : undefined,
      yieldIfDue: () => runtime.fairShare.yieldIfDue(keyspace),
    })
    const { adopt } = remote
    this.adopt =
      adopt &&
      ((socket) => {
        adopt(socket)
        this.connections.probe()
      })
    this.pod = spec.pod
    this.credentialsVersion = started.credentialsVersion
    this.client = this.newClient()
    this.admin = this.#connect({ getCredential: () => this.#credentials })
    this.exited = new Promise((resolve) => {
      void remote.ended.then((cause) => this.#handover === undefined && resolve(cause))
    })
    this.#resources = resources.move()
    // Forwarding and syncing take time slices of this process.
    this.#resources.defer(() => runtime.metrics.forget(keyspace))
    this.#resources.defer(() => this.handOver())
  }

  get kubeconfig(): string {
    return formatAdminKubeconfig({
      ...this.#credentials,
      name: this.#session.spec.name,
      server: formatUrl(this.endpoint),
    })
  }

  readonly newClient = (): Client => {
    const authorization = engineHeader(this.#session.started.engineKey)
    return this.#connect({ authorization, multiplex: true, getCredential: () => ({ ca: this.#credentials.ca }) })
  }

  async configure(spec: ControlPlaneSpec): Promise<'applied' | 'restart'> {
    const { link } = this.#session.remote
    if (!link.connected || needsRestart(this.#session.spec, spec)) return 'restart'
    this.#spec = spec
    this.#budget.setLimit(spec)
    return (await link.call('configure', encodeSpec(spec))) ? 'applied' : 'restart'
  }

  async activity(): Promise<Activity> {
    if (this.#stopped === undefined) return readActivity(this)
    return toFinalActivity(this.#stopped.response, this.#clock.steady() - this.#stopped.at)
  }

  async sampleLoad(): Promise<Load> {
    const { remote, account } = this.#session
    return { busyShare: await readBusyShare(remote.link), storedBytes: account.storedBytes }
  }

  readQuotaUsage(): Promise<Amounts | undefined> {
    return readQuotaUsage(this.#session.remote.link, Object.keys(this.#spec.pods?.isolation.quota ?? {}))
  }

  onRenewal(listener: () => void): void {
    this.#session.renewal.listeners.push(listener)
  }

  describeStore(): StoreStatus {
    return this.#session.account.publishStatus()
  }

  revision(): Promise<number> {
    return this.#session.remote.link.call('getRevision', undefined).catch((cause: Error) => {
      throw new Error(`the dedicated control plane has not reported its revision: ${cause.message}`, { cause })
    })
  }

  backup(about: BackupMetadata): Readable {
    return this.#session.channel.backup(about)
  }

  handOver(): Promise<void> {
    return (this.#handover ??= this.#stop())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return (this.#disposal ??= this.#resources.disposeAsync())
  }

  get #credentials(): AdminCredentials {
    const { ca, certificate, key } = this.#session.renewal.admin ?? this.#session.started.admin
    return { ca, certificate, key }
  }

  #connect(options: HttpsClientOptions): Client {
    // Every serving certificate has this name, whereas the other names may change.
    return new HttpsClient({ server: this.#apiUrl, tlsServerName: 'localhost' }, options)
  }

  /** The call `stop` would overtake the connections that are on their way, and a stopping process resets those. */
  async #waitForArrivals(): Promise<void> {
    const { remote } = this.#session
    const expired = Promise.withResolvers<void>()
    const cancel = this.#clock.after(STOP_TIMEOUT_MS, expired.resolve)
    const arrived = Promise.all([this.connections.waitForArrivals(), remote.waitForAdoptions?.()])
    await Promise.race([arrived, remote.link.closed, expired.promise])
    cancel()
  }

  async #stop(): Promise<void> {
    const { remote, loan } = this.#session
    await Promise.all([this.client.close(), this.admin.close(), this.#waitForArrivals()])
    const response = await remote.link.call('stop', undefined, STOP_TIMEOUT_MS).catch(() => undefined)
    if (response !== undefined) this.connections.markStopped()
    this.#stopped = { response, at: this.#clock.steady() }
    await loan.close()
    if (response === undefined) await this.connections.waitForFence()
  }
}

const formatUrl = ({ host, port }: ControlPlane['endpoint']): string =>
  `https://${isIPv6(host) ? `[${host}]` : host}:${port}`
