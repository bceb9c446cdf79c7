/**
 * An embedded cluster: an API server and controllers on one keyspace of a store. Local host clusters and virtual clusters
 * run the same code.
 *
 *     listening ──first use──> starting ──prepared──> running        stop() leads from every state to stopped
 *         └──unload()──> unloaded ──use──┘ (starting)    └──unload()──> unloaded
 *
 * With `lazyStart`, a new cluster stays in `listening` until its first use. A cluster that an earlier process has used
 * leaves `listening` when the startup queue reaches it or when a request arrives, whichever comes first, so a request
 * never waits for other clusters to start.
 */
import { Readable } from 'node:stream'
import type { Amounts } from '../apiserver/cluster-quota/contract.ts'
import { buildAuthenticationData } from '../apiserver/aggregation/authentication-configmap.ts'
import { legacyToken } from '../apiserver/authn/legacy-token.ts'
import { tokenKey } from '../apiserver/authn/jwt.ts'
import { DEFAULT_SERVICE_CIDR } from '../apiserver/bootstrap/entries.ts'
import type { UserInfo } from '../apiserver/contract.ts'
import type { Exchange } from '../apiserver/exchange.ts'
import { ActivityMeter } from '../apiserver/http/activity.ts'
import type { Listener, ListenOptions } from '../apiserver/transport/listen.ts'
import type { Client } from '../client/contract.ts'
import { firstAddress } from '../machinery/ip.ts'
import type { Range } from '../store/contract.ts'
import { RELAYED_HEADER, restoreCaller } from './authentication/relayed.ts'
import { createBackup, type BackupMetadata } from './backup/create.ts'
import { builtinResources } from './builtin.ts'
import { IdentityHolder } from './pki/identity-holder.ts'
import { createIssuerKey, loadServiceAccountKey } from './pki/identity.ts'
import { buildInitialObjects } from './startup/initial-objects.ts'
import { formatAdminKubeconfig } from './pki/kubeconfig.ts'
import { checkObservedRevision } from './storage/revision-check.ts'
import { LazyClient } from '../client/middleware/lazy.ts'
import { openRange } from './storage/keyspace.ts'
import { computeCronDelayMs, hasActivePods } from './storage/stored-work.ts'
import { LoadingClient } from './clients.ts'
import type { Cluster, ClusterFacts, ClusterOptions, Preparation } from './contract.ts'
import { createApiServer, type ApiServer, type UpstreamFactory } from './apiserver.ts'
import { getTrustSettings } from './apiserver/authentication.ts'
import { prepareKeyspace } from './prepare-keyspace.ts'
import { LazyControllers } from './startup/lazy-controllers.ts'
import { startControllers, startLazyControllers } from './controllers.ts'
import { toDialAddress, getTlsCredentials, openListener } from './listener.ts'
import { ProxiedListener, rejectMoved, rejectUnavailable } from './proxied.ts'

/**
 * - `listening`: the cluster has only a port, a CA and an admin certificate. It has no API server, controllers or syncer session.
 * - `starting`: the API server and controllers exist. Requests wait for the initial objects and the `beforeUse` callback.
 * - `running`: requests are served.
 * - `unloaded`: like `listening`, but the state is not in memory.
 * - `stopped`: `stop` was called. The cluster cannot start again.
 */
type ClusterState = 'listening' | 'starting' | 'running' | 'unloaded' | 'stopped'

/** The components that exist once a cluster has left `listening`. */
interface Components {
  readonly server: ApiServer
  readonly client: Client
  readonly controllers: { stop(): void }
  readonly lazyControllers: LazyControllers<ClusterFacts>
  /** Resolves when the cluster leaves `starting`, and is undefined from then on. */
  ready: Promise<void> | undefined
}

/**
 * Opens the cluster's keyspace and listens on its port.
 *
 * @throws StaleStateError if the stored state is older than `options.seen` allows
 * @throws Error if kube-apiserver cannot run as `options.kubernetes` specifies
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const upstream = options.kubernetes && (await import('./upstream/upstream.ts'))
  const adapted = upstream === undefined ? options : await upstream.adaptOptions(options, options.kubernetes!)
  const { range, revisionAdvanced } = await prepareKeyspace(adapted)
  return EmbeddedCluster.listen(adapted, range, revisionAdvanced, upstream?.Upstream)
}

class EmbeddedCluster implements Cluster {
  // `listen` assigns these before it returns the cluster.
  persisted!: Promise<void>
  client!: Client
  #listener!: Listener
  #proxied: ProxiedListener | undefined

  #state: ClusterState = 'listening'
  /** Undefined while the cluster is unloaded. */
  #range: Range | undefined
  #unloadedRevision = 0
  #usageListener: (() => void) | undefined
  #unloading: Promise<void> | undefined
  #loading: Promise<void> | undefined
  #holds = 0
  usedAt: number
  readonly #activity: ActivityMeter
  #options: ClusterOptions
  #components: Components | undefined
  #Upstream: UpstreamFactory | undefined
  readonly #address: string
  readonly #serviceIp: string
  readonly #identity: IdentityHolder
  /** Whether the keyspace holds nothing but an identity, so that the first use must write the initial objects. */
  #isUnused = false
  /** Whether this process created the cluster and no client has used it yet. */
  #awaitsClient = false
  #prepare: Preparation | undefined
  readonly #renewalListeners: (() => void)[] = []
  /** Those of the controllers, which end with them. */
  #controllerRenewalListeners: (() => void)[] = []
  /** Each function removes an entry from the startup queue or the maintenance scheduler. */
  readonly #cancellations: (() => void)[] = []
  /** Changes of the issuer run in order, because the first one waits for a key. */
  #issuerChange: Promise<void> | undefined
  #stopping: Promise<void> | undefined

  private constructor(options: ClusterOptions, range: Range) {
    this.#options = options
    this.#range = range
    this.#activity = new ActivityMeter(options.runtime.clock, this)
    this.#activity.ignoredClients = options.ignoredClients
    this.usedAt = options.runtime.clock.steady()
    this.#address = toDialAddress(options.address ?? '127.0.0.1')
    this.#serviceIp = options.serviceIp ?? firstAddress(options.serviceCidr ?? DEFAULT_SERVICE_CIDR)
    const addresses = [this.#address, options.advertiseAddress ?? this.#address, this.#serviceIp]
    this.#identity = new IdentityHolder(
      { name: options.name, addresses, now: options.runtime.now },
      options.names ?? [],
    )
  }

  static async listen(
    options: ClusterOptions,
    range: Range,
    revisionAdvanced: boolean,
    Upstream: UpstreamFactory | undefined,
  ): Promise<Cluster> {
    const cluster = new EmbeddedCluster(options, range)
    cluster.#Upstream = Upstream
    await cluster.#listen(revisionAdvanced)
    if (Upstream !== undefined) await cluster.#startUpstream()
    return cluster
  }

  get endpoint(): Cluster['endpoint'] {
    return { host: this.#address, port: this.#options.proxy?.port ?? this.#listener.port }
  }

  get connections(): Cluster['connections'] {
    return this.#proxied
  }

  get url(): string {
    return `https://${this.#address.includes(':') ? `[${this.#address}]` : this.#address}:${this.endpoint.port}`
  }

  get kubeconfig(): string {
    return formatAdminKubeconfig({ name: this.#options.name, server: this.url, ...this.adminCredentials })
  }

  get adminCredentials(): Cluster['adminCredentials'] {
    const { ca, admin } = this.#identity.current
    return { ca: ca.certificate, certificate: admin.certificate, key: admin.key }
  }

  get revision(): number {
    return this.#range?.revision ?? this.#unloadedRevision
  }

  get range(): Range {
    if (this.#range === undefined) throw new Error('the cluster is not loaded')
    return this.#range
  }

  get isLoaded(): boolean {
    return this.#range !== undefined
  }

  get idleMs(): number {
    return this.#activity.idleMs
  }

  get requests(): number {
    return this.#activity.requests
  }

  get isStarted(): boolean {
    return this.#components !== undefined
  }

  get isAwaitingFirstUse(): boolean {
    return this.#awaitsClient && this.#state !== 'stopped'
  }

  /** A bound function, because callers pass it on without the cluster. */
  readonly backup = (about: BackupMetadata): Readable => {
    const file = this.isLoaded
      ? createBackup(this.range, about)
      : Readable.from(this.#loadAndBackUp(about), { objectMode: false })
    return file.once('close', this.hold())
  }

  async *#loadAndBackUp(about: BackupMetadata): AsyncGenerator<Buffer> {
    await this.load()
    yield* createBackup(this.range, about)
  }

  observeUsage(listener: () => void): void {
    this.range.observeUsage((this.#usageListener = listener))
  }

  hold(): () => void {
    this.#holds++
    return () => void this.#holds--
  }

  computeWorkDelayMs(): number {
    return this.#listener.connections > 0 ? 0 : this.computeOwnWorkDelayMs()
  }

  computeOwnWorkDelayMs(): number {
    const { runtime, id } = this.#options
    // An unused cluster has nothing to free.
    const isAtRest = this.#state === 'running' || (this.#state === 'listening' && !this.#isUnused)
    if (!isAtRest || this.#holds > 0 || hasActivePods(this.range)) return 0
    return Math.min(runtime.engine.getDelayMs(id), computeCronDelayMs(this.range, runtime.now()))
  }

  unload(): Promise<void> {
    const { runtime, id } = this.#options
    const { range } = this
    const components = this.#components
    range.observeUsage(undefined)
    range.observeCommits(undefined)
    this.#unloadedRevision = range.revision
    this.#state = 'unloaded'
    this.#isUnused = this.#awaitsClient = false
    this.#range = this.#components = undefined
    this.#controllerRenewalListeners = []
    components?.lazyControllers.stop()
    components?.controllers.stop()
    // The release comes first, so that it cannot apply to the keyspace of a later start.
    const unloaded = Promise.all([runtime.store.release(id), this.#closeServer(components)]).then(() => undefined)
    this.#unloading = unloaded.catch(() => undefined)
    return unloaded
  }

  load(): Promise<void> {
    if (this.isLoaded) return Promise.resolve()
    return (this.#loading ??= this.#load().finally(() => (this.#loading = undefined)))
  }

  async #load(): Promise<void> {
    const { runtime, id, serviceCidr = DEFAULT_SERVICE_CIDR, loadHooks } = this.#options
    await this.#unloading
    // Opening the keyspace takes it from any other replica.
    if (!this.#mayServe) throw new Error('the cluster is stopped, or is moving to another replica')
    try {
      loadHooks?.beforeLoad()
      const range = await openRange(runtime.store, id, serviceCidr)
      if (this.#state === 'stopped') throw new Error('the cluster is stopped')
      checkObservedRevision(range, { revision: this.#unloadedRevision, older: 'refuse' })
      range.observeUsage(this.#usageListener)
      this.#range = range
      this.#use()
    } catch (error) {
      if (this.#mayServe) loadHooks?.onLoadFailure(error)
      throw error
    }
  }

  get #mayServe(): boolean {
    return this.#state !== 'stopped' && !this.#hasMoved
  }

  get #hasMoved(): boolean {
    return this.#proxied?.isDrained === true || this.#options.proxy?.mayServe() === false
  }

  onRenewal(listener: () => void): void {
    this.#renewalListeners.push(listener)
  }

  vacant(address: string): boolean | Promise<boolean> {
    return this.#ensureStarted().server.vacant(address)
  }

  clientAs(user: UserInfo): Client {
    return this.#ensureStarted().server.clientAs(user)
  }

  setAuthentication(authentication: ClusterOptions['authentication']): void {
    this.#changeOptions({ authentication })
    this.#components?.server.setAuthentication(authentication)
  }

  setServiceAccountIssuer(url: string | undefined): Promise<void> {
    const change = async (): Promise<void> => {
      if (url === this.#options.serviceAccountIssuer) return
      if (url !== undefined) {
        const created = this.#identity.current.issuerKey ?? (await createIssuerKey())
        await this.load()
        this.#ensureStarted()
        this.#identity.setIssuerKey(created)
        await this.#publishIdentity()
      }
      this.#changeOptions({ serviceAccountIssuer: url })
      this.#components?.server.setIssuer(url, this.#identity.used)
    }
    return (this.#issuerChange = this.#issuerChange?.then(change, change) ?? change())
  }

  setIgnoredClients(clients: ClusterOptions['ignoredClients']): void {
    this.#activity.ignoredClients = clients
  }

  setTokenGrants(tokenGrants: ClusterOptions['tokenGrants']): void {
    this.#changeOptions({ tokenGrants })
    this.#components?.server.setTokenGrants(tokenGrants)
  }

  setPodGuard(podGuard: ClusterOptions['podGuard']): void {
    this.#changeOptions({ podGuard })
    this.#components?.server.setPodGuard(podGuard)
  }

  async readQuotaUsage(): Promise<Amounts | undefined> {
    return this.#components?.server.readQuotaUsage()
  }

  setAudit(audit: ClusterOptions['audit']): void {
    this.#changeOptions({ audit })
    this.#components?.server.setAudit(audit)
  }

  async setNames(names: readonly string[]): Promise<void> {
    this.#identity.names = names
    if (!this.isLoaded && this.#identity.lacksNames) {
      await this.load()
      this.#listener.setCredentials(getTlsCredentials(this.#identity.used, this.#options))
    }
    if (this.#components !== undefined && this.#identity.applyNames()) await this.#publishIdentity()
  }

  async beforeUse(prepare: Preparation): Promise<void> {
    this.#prepare = prepare
    if (this.#components !== undefined) await prepare('now')
  }

  start(): void {
    try {
      this.#ensureStarted()
    } catch (error) {
      this.#warn('failed to start a new cluster; its first request will retry', error)
    }
  }

  stop(): Promise<void> {
    return (this.#stopping ??= this.#stop())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  /** Loads or creates the identity, opens the port, and starts the cluster now or schedules its start. */
  async #listen(revisionAdvanced: boolean): Promise<void> {
    const options = this.#options
    // A cluster that was restored, or whose revision was advanced, has been used before.
    const isLazy = options.lazyStart === true && !revisionAdvanced && options.incoming === undefined
    const identity = this.#identity
    const { isUnused, isCreated, isChanged } = await identity.open(this.range, {
      isLazy,
      credentialsVersion: options.credentialsVersion,
      needsIssuerKey: options.serviceAccountIssuer !== undefined,
    })
    const previousPort = identity.current.port
    this.#isUnused = isUnused
    this.#awaitsClient = isCreated
    this.#listener = await openListener(this.#buildCallbacks(), previousPort, options, options.address ?? this.#address)
    const proxyPort = options.proxy?.port ?? options.proxyPort
    if (proxyPort !== undefined)
      this.#proxied = new ProxiedListener(this.#listener, () => this.#components?.server.finishWatches())
    identity.port = proxyPort ?? this.#listener.port
    const mustStore = isChanged || revisionAdvanced || identity.port !== previousPort
    this.persisted = mustStore ? identity.store(this.range) : Promise.resolve()
    if (!this.#isUnused) await this.persisted
    if (isLazy && !this.#isUnused)
      this.#cancellations.push(options.runtime.startupQueue.add(() => void (this.isLoaded && this.#ensureStarted())))
    if (!isLazy) this.#ensureStarted()
    if (options.loadHooks !== undefined) this.client = new LoadingClient(this, new LazyClient(() => this.#use()))
    else this.client = isLazy ? new LazyClient(() => this.#use()) : this.#ensureStarted().client
    this.#scheduleMaintenance()
  }

  async #startUpstream(): Promise<void> {
    // The programs need the keyspace at all times.
    this.hold()
    try {
      const { server, ready } = this.#use()
      await Promise.all([this.persisted, ready, server.trustPublished])
      await server.upstream!.start(this.#identity.used)
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  #buildCallbacks(): Pick<ListenOptions, 'credentials' | 'handler'> {
    return {
      credentials: () => {
        if (this.isLoaded) this.#use()
        return getTlsCredentials(this.#identity.used, this.#options)
      },
      handler: (exchange) => this.#handle(exchange),
    }
  }

  #handle(exchange: Exchange): Promise<void> {
    if (this.#hasMoved) return rejectMoved(exchange)
    if (!this.isLoaded)
      return this.load().then(
        () => this.#handle(exchange),
        () =>
          rejectUnavailable(
            exchange,
            'the data of the cluster cannot be loaded now; see the status of its VirtualCluster',
          ),
      )
    this.#options.runtime.idleGc.touch()
    if (exchange.headers[RELAYED_HEADER] !== undefined)
      restoreCaller(exchange, this.#identity.current.ca.key, this.#options.runtime.now())
    const { ready, server } = this.#use()
    return ready === undefined ? server.handler(exchange) : ready.then(() => server.handler(exchange))
  }

  /** Called for each connection, request and call of the in-process admin client. */
  #use(): Components {
    this.#awaitsClient = false
    this.usedAt = this.#options.runtime.clock.steady()
    return this.#ensureStarted()
  }

  #ensureStarted(): Components {
    this.#options.runtime.onTurn?.(this.#options.id)
    return (this.#components ??= this.#start())
  }

  /** Leaves `listening`. If this method throws, the state is unchanged and the next use retries. */
  #start(): Components {
    if (this.#state === 'stopped') throw new Error('the cluster is stopped')
    const { range } = this
    const options = this.#options
    // Clusters share a commit, and what follows it must not count as the turn of another one.
    range.observeCommits(() => options.runtime.onTurn?.(options.id))
    const changed = this.#identity.complete(range)
    const identity = this.#identity.used
    const server = createApiServer(
      options,
      range,
      identity,
      options.serviceCidr ?? DEFAULT_SERVICE_CIDR,
      this.#activity,
      this.#Upstream,
    )
    const client = server.clientAs(undefined)
    const facts = this.#buildFacts(server)
    const controllers = startControllers(options, client, facts)
    const initial = this.#isUnused ? this.#buildInitialObjects(facts) : undefined
    // The identity takes one revision and each initial object another. None of them needs a controller.
    const initialRevision = initial && range.revision + 1 + initial.length
    const lazyControllers = startLazyControllers(options, range, facts, controllers, initialRevision)
    const components: Components = { server, client, controllers, lazyControllers, ready: undefined }
    const prepared = initial === undefined ? this.#prepareRestart(changed) : this.#prepareFirstUse(components, initial)
    this.#state = prepared === undefined ? 'running' : 'starting'
    components.ready = prepared
      ?.catch((error: unknown) => this.#warn(PREPARATION_FAILED, error))
      .then(() => this.#finishStart(components))
    return components
  }

  #finishStart(components: Components): void {
    components.ready = undefined
    if (this.#state === 'starting') this.#state = 'running'
  }

  /** The first response must already see everything that a new Kubernetes cluster has. */
  #prepareFirstUse({ server, lazyControllers }: Components, initial: InitialObjects): Promise<unknown> {
    const { runtime, id } = this.#options
    return Promise.all([
      this.#identity.store(this.range, initial).catch((error: unknown) => {
        // The controllers create the initial objects instead.
        lazyControllers.startAll()
        throw error
      }),
      server.trustPublished,
      runtime.engine.settled(id),
      // Deferred until `#start` has returned, because the callback requests clients.
      Promise.resolve().then(() => this.#prepare?.('first')),
    ])
  }

  /** Returns undefined if requests have nothing to wait for. */
  #prepareRestart(namesChanged: boolean): Promise<unknown> | undefined {
    if (namesChanged) this.#identity.store(this.range).catch((error: unknown) => this.#warn(PREPARATION_FAILED, error))
    // Deferred until `#start` has returned, because the callback requests clients.
    const kind = this.#state === 'unloaded' ? 'loaded' : 'again'
    return this.#prepare && Promise.resolve().then(() => this.#prepare!(kind))
  }

  async #stop(): Promise<void> {
    if (this.#proxied !== undefined) await this.#proxied.drain()
    this.#state = 'stopped'
    this.#range?.observeCommits(undefined)
    const components = this.#components
    for (const cancel of this.#cancellations) cancel()
    components?.lazyControllers.stop()
    components?.controllers.stop()
    if (this.#proxied !== undefined) await this.#proxied.endWatches()
    await Promise.all([this.#listener.close(), this.#unloading, this.#loading?.catch(() => undefined)])
    if (this.client instanceof LoadingClient) await this.client.close()
    await this.#closeServer(components)
  }

  async #closeServer(components: Components | undefined): Promise<void> {
    if (components === undefined) return
    await components.server.upstream?.stop()
    await components.client.close()
    await components.server.closeDialers()
    components.server.close()
    this.#options.runtime.metrics.forget(this.#options.id)
  }

  #buildFacts(server: ApiServer): ClusterFacts {
    const identity = this.#identity.used
    const { advertiseAddress = this.#address, advertisePort = this.#identity.port } = this.#options
    const readCertificate = () => this.#identity.current.ca.certificate
    return {
      ca: {
        get certificate() {
          return readCertificate()
        },
        key: identity.ca.key,
        onRenewal: (listener) => void this.#controllerRenewalListeners.push(listener),
      },
      accountToken: (account) => legacyToken(tokenKey(loadServiceAccountKey(identity)), account),
      endpoint: { host: advertiseAddress, port: advertisePort },
      serviceIp: this.#serviceIp,
      builtin: builtinResources(),
      aggregated: server.aggregated,
    }
  }

  #buildInitialObjects({ serviceIp, endpoint }: ClusterFacts): InitialObjects {
    const identity = this.#identity.used
    return buildInitialObjects({
      ca: identity.ca.certificate,
      trust: buildAuthenticationData(getTrustSettings(identity, this.#options)),
      serviceIp,
      endpoint,
      now: this.#options.runtime.now(),
      uuid: () => crypto.randomUUID(),
    })
  }

  #scheduleMaintenance(): void {
    const { name, runtime } = this.#options
    const schedule = (task: string, readDue: () => number, run: () => Promise<void>) =>
      runtime.maintenance.add({
        name: task,
        cluster: name,
        get due() {
          return readDue()
        },
        run,
      })
    this.#cancellations.push(
      schedule(
        'delete expired events',
        () => this.#components?.server.events.due ?? Infinity,
        async () => this.#components?.server.events.sweep(),
      ),
      schedule(
        'renew certificates',
        () => this.#identity.renewalDue,
        () => this.#renewCertificates(),
      ),
    )
  }

  async #renewCertificates(): Promise<void> {
    await this.load()
    const { server, lazyControllers } = this.#ensureStarted()
    await this.#identity.renew(() => this.#publishIdentity())
    server.renew(this.#identity.used)
    lazyControllers.startAll()
    for (const listener of [...this.#renewalListeners, ...this.#controllerRenewalListeners]) listener()
    this.#options.runtime.log.info('certificates were renewed', { cluster: this.#options.name })
  }

  /** New connections get the new certificates. Open connections are not interrupted. */
  #publishIdentity(): Promise<void> {
    this.#listener.setCredentials(getTlsCredentials(this.#identity.used, this.#options))
    return this.#identity.store(this.range)
  }

  /** Keeps a setting for the API server that the first use or the next load creates. */
  #changeOptions(change: {
    [K in 'authentication' | 'podGuard' | 'audit' | 'serviceAccountIssuer' | 'tokenGrants']?:
      | ClusterOptions[K]
      | undefined
  }): void {
    this.#options = Object.assign({ ...this.#options }, change)
  }

  #warn(message: string, error: unknown): void {
    this.#options.runtime.log.warn(message, { cluster: this.#options.id, error: String(error) })
  }
}

const PREPARATION_FAILED = 'failed to prepare a cluster for its first request'

type InitialObjects = ReturnType<typeof buildInitialObjects>
