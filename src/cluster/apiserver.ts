/** Assembles the API server of a cluster: authentication, authorization, admission, the registry and outgoing connections. */
import { createApi, type Registry } from '../apiserver/registry/api.ts'
import { createConnectors } from '../apiserver/connect/connectors.ts'
import { UsageApi, withUsage } from '../apiserver/usage/usage.ts'
import { NodeTunnels } from '../apiserver/connect/node-tunnels.ts'
import { rangeObjects } from '../apiserver/connect/objects.ts'
import { defaultPlugins } from '../apiserver/admission/plugins.ts'
import type { PodGuard } from '../apiserver/admission/pod-guard.ts'
import { QuotaLedger } from '../apiserver/cluster-quota/ledger.ts'
import { QuotaView } from '../apiserver/cluster-quota/view.ts'
import { Aggregator } from '../apiserver/aggregation/aggregator.ts'
import {
  syncAuthenticationConfigMap,
  type AuthenticationConfigMapOptions,
} from '../apiserver/aggregation/authentication-configmap.ts'
import { auditor } from '../apiserver/audit/auditor.ts'
import { createHighResolutionClock } from '../apiserver/audit/high-resolution-clock.ts'
import type { TokenSource } from '../apiserver/authn/bearer.ts'
import type { CheckedAuthentication } from '../apiserver/authn/oidc/config.ts'
import { BearerTokens } from './authentication/bearer-tokens.ts'
import { authenticator } from '../apiserver/authn/authenticator.ts'
import { boundObjects } from '../apiserver/authn/bound.ts'
import { engineAuthenticator, PROCESS_USER } from '../apiserver/authn/engine.ts'
import { frontProxyDefaults } from '../apiserver/authn/front-proxy.ts'
import { issuerConfiguration, createLazyKey, keySet } from '../apiserver/authn/jwt.ts'
import { ServiceAccountTokens } from '../apiserver/authn/tokens.ts'
import { withNodes } from '../apiserver/authz/node/authorizer.ts'
import { rbacAuthorizer } from '../apiserver/authz/rbac.ts'
import { rbacObjects } from '../apiserver/bootstrap/rbac.ts'
import { objectOf, type UserInfo } from '../apiserver/contract.ts'
import { startCustomResources } from '../apiserver/crd/manager.ts'
import type { Dialer } from '../apiserver/dial/contract.ts'
import { createEgressPolicy, type ReachOptions } from '../apiserver/dial/egress-policy.ts'
import { endpointResolver } from '../apiserver/dial/services.ts'
import { createDiscovery } from '../apiserver/discovery/discovery.ts'
import type { Handler } from '../apiserver/exchange.ts'
import { isMirroredNode, runsOnOwnNodes } from '../apiserver/mixed-nodes.ts'
import { createHandler } from '../apiserver/http/handler.ts'
import { FlowClassifier } from '../apiserver/flowcontrol/classifier.ts'
import { buildMetrics } from '../apiserver/metrics/build.ts'
import { ClusterMetrics } from '../apiserver/metrics/cluster.ts'
import { stateMetrics } from '../apiserver/metrics/state.ts'
import { InProcessClient, type Remote } from '../apiserver/inprocess/client.ts'
import { createOpenApi } from '../apiserver/openapi/documents.ts'
import type { Reviewer } from '../apiserver/registry/api.ts'
import { requestToken } from '../apiserver/reviews/token-request.ts'
import { review } from '../apiserver/reviews/review.ts'
import type { Client } from '../client/contract.ts'
import { HttpsClient } from '../client/https.ts'
import type { Range } from '../store/contract.ts'
import { createClientCertificates, loadServiceAccountKey, type ClusterIdentity } from './pki/identity.ts'
import { createLastUseRecorder } from './authentication/token-usage.ts'
import { createHandlerWire, createRawHandler, type Identities } from './raw.ts'
import type { Runtime } from './runtime/runtime.ts'
import { versionInfo } from './version.ts'
import { SERVICE_ACCOUNT_ISSUER, type ClusterOptions } from './contract.ts'

/** Clients for aggregated APIs, one per user. They are closed when the last aggregated API is removed. */
class RemoteClients {
  readonly #aggregator: Aggregator
  readonly #createClient: (user: UserInfo) => Client
  readonly #clients = new Map<UserInfo, Client>()

  constructor(aggregator: Aggregator, make: (user: UserInfo) => Client) {
    this.#aggregator = aggregator
    this.#createClient = make
    aggregator.onChange(() => {
      if (aggregator.empty) this.close()
    })
  }

  forUser(user: UserInfo): Remote {
    return {
      has: (group, version) => this.#aggregator.has(group, version),
      client: () => {
        let client = this.#clients.get(user)
        if (client === undefined) this.#clients.set(user, (client = this.#createClient(user)))
        return client
      },
    }
  }

  close(): void {
    for (const client of this.#clients.values()) void client.close()
    this.#clients.clear()
  }
}

/** An API server without its listener. */
export interface ApiServer {
  /** Resolves when the ConfigMap from which aggregated servers read the trusted CAs is stored. */
  readonly trustPublished: Promise<void>
  readonly handler: Handler
  readonly events: Registry['events']
  readonly aggregated: Aggregator
  vacant(address: string): boolean | Promise<boolean>
  closeDiallers(): Promise<unknown>
  clientAs(user: UserInfo | undefined): Client
  setAuthentication(authentication: CheckedAuthentication | undefined): void
  setPodGuard(guard: PodGuard | undefined): void
  setAudit(audit: ClusterOptions['audit']): void
  /** Switches to renewed certificates. The private keys do not change. */
  renew(identity: ClusterIdentity): void
  close(): void
}

/** Whether only local clients can connect to the address. For those, compressing a list takes longer than sending it. */
const isLocal = (address = '127.0.0.1'): boolean => /^(?:127\.|::1$|localhost$)/.test(address)

/** Metrics, authentication and the registry refer to each other, so the earlier ones reach the later ones through functions. */
export function createApiServer(
  options: ClusterOptions,
  range: Range,
  identity: ClusterIdentity,
  serviceCidr: string,
): ApiServer {
  const { runtime, mixed = false } = options
  const { log, now } = runtime
  const authorizer = withNodes(rbacAuthorizer(range, rbacObjects()), range, mixed)
  const keys = [createLazyKey(() => loadServiceAccountKey(identity))] as const
  const tokens = new ServiceAccountTokens({
    issuer: SERVICE_ACCOUNT_ISSUER,
    keys,
    objects: boundObjects(range),
    used: (what) => metrics.accounts.used(what),
    now,
  })
  const egress = createEgress(options, range)
  const { dialler, tunnels } = egress
  let audit = createAuditor(options.audit, runtime)
  const metrics: ClusterMetrics = new ClusterMetrics(() => [
    ...stateMetrics({ range, catalog: api.catalog, audit, seats: runtime.fairShare.seats }),
    ...buildMetrics(versionInfo),
    ...(options.processMetrics === true ? runtime.registry.texts() : []),
  ])
  const bearers = createBearerTokens(options, { range, tokens, egress, metrics }, () => api)
  const podPolicy = new PodPolicy(options.podGuard, range, mixed)
  const api: Registry = createRegistry(options, {
    range,
    serviceCidr,
    authorizer,
    tokens,
    bearers,
    podPolicy,
    dialler,
    metrics,
  })
  const { catalog } = api
  const crds = startCustomResources({ range, catalog, api, log, dialler, metrics, now })
  const identities: Identities = new WeakMap()
  const authenticate = createAuthenticator(options, identities, bearers, metrics)
  const own = createClientCertificates(identity, now)
  const quotaView = podPolicy.ledger && startQuotaView(runtime, range, podPolicy.ledger)
  const aggregator = new Aggregator({ range, catalog, api, dialler, client: own.frontProxy, log, now, uuid })
  const trust = syncAuthenticationConfigMap({ range, api, ...getTrustSettings(identity, options), log })
  const connectors = createPodConnectors(options, egress, own.kubelets)
  const flows = new FlowClassifier(range)
  const usage = options.elsewhere?.usage
  const handler = createHandler({
    api,
    authenticate,
    fairShare: { shares: runtime.fairShare, cluster: options.id },
    flows,
    discovery: aggregator.discovery(createDiscovery(usage === undefined ? catalog : withUsage(catalog))),
    ...(tunnels !== undefined && { tunnels }),
    ...(usage !== undefined && { usage: new UsageApi(range, catalog, usage) }),
    openapi: aggregator.openapi(createOpenApi(catalog)),
    aggregation: aggregator,
    version: versionInfo,
    get audit() {
      return audit
    },
    metrics,
    connectors,
    compresses: !isLocal(options.address),
    issuer: {
      configuration: issuerConfiguration(SERVICE_ACCOUNT_ISSUER, `${SERVICE_ACCOUNT_ISSUER}/openid/v1/jwks`),
      get jwks() {
        return keySet(keys)
      },
    },
    log,
    now,
    random: runtime.random,
  })
  const raw = createRawHandler(() => handler, identities)
  const remotes = new RemoteClients(aggregator, (user) => createRemoteClient(runtime, handler, identities, user))
  return {
    handler,
    trustPublished: trust.ready,
    events: api.events,
    vacant: egress.vacant,
    closeDiallers: () => Promise.all([dialler.close(), egress.issuerDialler.close()]),
    setAuthentication: (authentication) => bearers.set(authentication),
    setPodGuard: (guard) => podPolicy.setGuard(guard),
    setAudit: (next) => void (audit = createAuditor(next, runtime)),
    aggregated: aggregator,
    renew(next) {
      own.renew()
      trust.change({ clientCa: next.ca.certificate, proxyCa: getProxyCaBundle(next, options.frontProxy) })
    },
    clientAs: (user) =>
      new InProcessClient({
        api,
        raw,
        ...(user !== undefined && { user }),
        remote: remotes.forUser(user ?? PROCESS_USER),
      }),
    close() {
      trust.stop()
      quotaView?.stop()
      podPolicy.ledger?.close()
      remotes.close()
      aggregator.close()
      crds.close()
      flows.close()
      authorizer.close()
    },
  }
}

const uuid = (): string => crypto.randomUUID()

/** The API server's outgoing connections. */
interface Egress {
  readonly objects: ReturnType<typeof rangeObjects>
  readonly tunnels: NodeTunnels | undefined
  /** Dials webhooks, aggregated servers and kubelets. */
  readonly dialler: Dialer
  /** Dials OIDC issuers. */
  readonly issuerDialler: Dialer
  readonly vacant: ApiServer['vacant']
}

function createEgress(options: ClusterOptions, range: Range): Egress {
  const { runtime, mixed = false } = options
  const nodes = () => range.list('core/nodes/').entries.map(objectOf)
  const vacant = (address: string) => options.vacant?.(address, nodes) ?? false
  const objects = rangeObjects(range)
  // The host's nodes do not open tunnels to virtual clusters.
  const tunnels = options.elsewhere === undefined || mixed ? new NodeTunnels(objects) : undefined
  const ownServices = () =>
    endpointResolver(
      objects,
      runtime.random,
      tunnels && ((namespace, endpoint) => tunnels.toEndpoint(namespace, endpoint)),
    )
  const dials = (cluster: string, allowed: ReachOptions | undefined): Dialer =>
    runtime.dials.dialler({
      cluster,
      services: options.services ?? ownServices(),
      vacant,
      ...(allowed === undefined ? {} : { reach: createEgressPolicy(allowed) }),
    })
  return {
    objects,
    tunnels,
    dialler: dials(options.id, options.reach),
    // Issuers come from the cluster's configuration, whose author is allowed to name external hosts.
    issuerDialler: dials(`${options.id} issuers`, options.reach && { ...options.reach, outside: true }),
    vacant,
  }
}

function createAuditor(audit: ClusterOptions['audit'], runtime: Runtime): ReturnType<typeof auditor> | undefined {
  return audit === undefined ? undefined : auditor({ ...audit, now: createHighResolutionClock(runtime.now) })
}

function createBearerTokens(
  options: ClusterOptions,
  { range, tokens, egress, metrics }: Pick<RegistryParts, 'range' | 'tokens' | 'metrics'> & { readonly egress: Egress },
  getRegistry: () => Registry,
): BearerTokens {
  const { runtime } = options
  return new BearerTokens({
    range,
    tokens,
    dialler: egress.issuerDialler,
    fixed: options.staticTokens,
    authentication: options.authentication,
    legacy: {
      used: (what) => metrics.accounts.used(what),
      touch: createLastUseRecorder(getRegistry, runtime.log),
      now: runtime.now,
    },
    clock: runtime.clock,
  })
}

/** Tries the user of an in-process request, then the engine key, then the credentials that Kubernetes accepts. */
function createAuthenticator(
  options: ClusterOptions,
  identities: Identities,
  bearers: BearerTokens,
  metrics: ClusterMetrics,
): Parameters<typeof createHandler>[0]['authenticate'] {
  const { runtime } = options
  const frontProxy = options.frontProxy ?? frontProxyDefaults
  const authenticate = authenticator({
    tokens: bearers,
    frontProxy,
    mayBeAnonymous: (path) => bearers.mayBeAnonymous(path),
    onCertificate: (left) => metrics.access.certificate(left),
    onRefused: (reason) => runtime.log.warn('rejected a bearer token', { cluster: options.id, reason }),
    clock: runtime.clock,
  })
  const engine = options.engineKey === undefined ? undefined : engineAuthenticator(options.engineKey)
  return (exchange, notes) => identities.get(exchange) ?? engine?.(exchange) ?? authenticate(exchange, notes)
}

/** The pod guard and its quota ledger. A cluster that starts without a guard never enforces one. */
class PodPolicy {
  readonly ledger: QuotaLedger | undefined
  readonly #mixed: boolean
  guard: PodGuard | undefined

  constructor(guard: PodGuard | undefined, range: Range, mixed: boolean) {
    this.#mixed = mixed
    this.ledger = guard === undefined ? undefined : new QuotaLedger(range, mixed)
    this.setGuard(guard)
  }

  setGuard(guard: PodGuard | undefined): void {
    this.guard = this.#mixed && guard !== undefined ? exemptOwnNodePods(guard) : guard
    this.ledger?.set(guard?.allowance)
  }
}

interface RegistryParts {
  readonly range: Range
  readonly serviceCidr: string
  readonly authorizer: ReturnType<typeof withNodes>
  readonly tokens: ServiceAccountTokens
  readonly bearers: BearerTokens
  readonly podPolicy: PodPolicy
  readonly dialler: Dialer
  readonly metrics: ClusterMetrics
}

/** Creates the resource registry with its admission plugins, review endpoints and token issuer. */
function createRegistry(options: ClusterOptions, parts: RegistryParts): Registry {
  const { runtime, mixed = false } = options
  const { range, serviceCidr, authorizer, tokens, bearers, podPolicy, dialler, metrics } = parts
  return createApi({
    range,
    authorizer,
    plugins: defaultPlugins({
      rules: authorizer,
      storageProtection: true,
      mixed,
      dialler,
      ...(podPolicy.ledger !== undefined && { podGuard: () => podPolicy.guard, ledger: podPolicy.ledger }),
    }),
    reviewers: createReviewers(authorizer, bearers, runtime),
    issueToken: (call, account, request) =>
      requestToken(request, {
        namespace: account.metadata.namespace!,
        name: account.metadata.name!,
        tokens,
        now: runtime.now(),
        uuid: crypto.randomUUID(),
        ...(call.audit !== undefined && { audit: call.audit }),
        ...(call.warnings !== undefined && { warnings: call.warnings }),
      }),
    serviceCidr,
    ...(options.storeLimits !== undefined && { storeLimits: options.storeLimits }),
    ...(options.serviceHost !== undefined && { serviceHost: options.serviceHost }),
    metrics,
    now: runtime.now,
    random: runtime.random,
  })
}

function startQuotaView({ clock, log }: Runtime, range: Range, ledger: QuotaLedger): QuotaView {
  const onError = (error: unknown) => log.warn('failed to publish quota usage', { error: String(error) })
  return new QuotaView({ range, ledger, clock, uuid, onError })
}

/** Creates the handlers of `log`, `exec`, `attach`, `portforward` and `proxy`. */
function createPodConnectors(
  options: ClusterOptions,
  { objects, dialler, tunnels }: Egress,
  kubeletClient: ReturnType<typeof createClientCertificates>['kubelets'],
): ReturnType<typeof createConnectors> {
  const { runtime, mixed = false } = options
  return createConnectors({
    objects,
    dialler,
    kubeletClient,
    logs: mixed
      ? (pod, query, node, signal) =>
          node === undefined || isMirroredNode(node) ? options.logs(pod, query, node, signal) : undefined
      : options.logs,
    ...(tunnels !== undefined && { tunnels }),
    ...(options.absent !== undefined && { absent: options.absent }),
    ...(options.elsewhere !== undefined && { elsewhere: options.elsewhere, mixed }),
    random: runtime.random,
  })
}

/** Creates an in-process client that reaches aggregated APIs through the HTTP handler. */
function createRemoteClient({ log }: Runtime, handler: Handler, identities: Identities, user: UserInfo): Client {
  const onError = (error: unknown) => log.debug('failed to watch an aggregated API', { error: String(error) })
  return new HttpsClient(
    createHandlerWire(() => handler, identities, user),
    { reflector: { onError } },
  )
}

/** Exempts pods on the tenant's own nodes: they never reach the host cluster, which the guard protects. */
const exemptOwnNodePods = (guard: PodGuard): PodGuard => ({
  ...guard,
  refusal: (pod) => (runsOnOwnNodes(pod) ? undefined : guard.refusal(pod)),
  warning: (pod) => (runsOnOwnNodes(pod) ? undefined : guard.warning?.(pod)),
})

const REVIEWS = [
  ['authorization.k8s.io', 'subjectaccessreviews'],
  ['authorization.k8s.io', 'localsubjectaccessreviews'],
  ['authorization.k8s.io', 'selfsubjectaccessreviews'],
  ['authorization.k8s.io', 'selfsubjectrulesreviews'],
  ['authentication.k8s.io', 'selfsubjectreviews'],
  ['authentication.k8s.io', 'tokenreviews'],
] as const

function createReviewers(
  authorizer: ReturnType<typeof rbacAuthorizer>,
  tokens: TokenSource,
  runtime: Runtime,
): ReadonlyMap<string, Reviewer> {
  return new Map(
    REVIEWS.map(([group, resource]): [string, Reviewer] => [
      `${group}/${resource}`,
      (call, object, namespace) =>
        review(group, resource, object, { user: call.user, namespace, authorizer, tokens, now: runtime.now() }),
    ]),
  )
}

/** Returns the CAs and front proxy settings that the API server trusts. */
export function getTrustSettings(
  identity: ClusterIdentity,
  { frontProxy }: Pick<ClusterOptions, 'frontProxy'>,
): Pick<AuthenticationConfigMapOptions, 'clientCa' | 'proxyCa' | 'frontProxy'> {
  return {
    clientCa: identity.ca.certificate,
    proxyCa: getProxyCaBundle(identity, frontProxy),
    frontProxy: frontProxy ?? frontProxyDefaults,
  }
}

/** Returns one PEM bundle with the CA of the built-in aggregation proxy and the CAs of configured front proxies. */
export function getProxyCaBundle(identity: ClusterIdentity, others: ClusterOptions['frontProxy']): string {
  const own = identity.frontProxy.ca.certificate
  return others === undefined ? own : `${own.trimEnd()}\n${others.ca}`
}
