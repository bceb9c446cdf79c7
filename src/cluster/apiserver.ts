/** What is between a cluster's socket and its range: API, who may do what, and the ways to others. */
import { createApi, type Registry } from '../apiserver/registry/api.ts'
import { createConnectors } from '../apiserver/connect/connectors.ts'
import { UsageApi, withUsage } from '../apiserver/usage/usage.ts'
import { NodeTunnels } from '../apiserver/connect/node-tunnels.ts'
import { rangeObjects } from '../apiserver/connect/objects.ts'
import { defaultPlugins } from '../apiserver/admission/plugins.ts'
import type { PodGuard } from '../apiserver/admission/pod-guard.ts'
import { Ledger } from '../apiserver/allowance/ledger.ts'
import { QuotaView } from '../apiserver/allowance/view.ts'
import { Aggregator } from '../apiserver/aggregation/aggregator.ts'
import { keepTrust, type TrustOptions } from '../apiserver/aggregation/trust.ts'
import { auditor } from '../apiserver/audit/auditor.ts'
import { fineClock } from '../apiserver/audit/fine-clock.ts'
import type { TokenSource } from '../apiserver/authn/bearer.ts'
import type { CheckedAuthentication } from '../apiserver/authn/oidc/config.ts'
import { BearerTokens } from './authentication/bearer-tokens.ts'
import { authenticator } from '../apiserver/authn/authenticator.ts'
import { boundObjects } from '../apiserver/authn/bound.ts'
import { engineAuthenticator, PROCESS_USER } from '../apiserver/authn/engine.ts'
import { frontProxyDefaults } from '../apiserver/authn/front-proxy.ts'
import { issuerConfiguration, keyOnDemand, keySet } from '../apiserver/authn/jwt.ts'
import { ServiceAccountTokens } from '../apiserver/authn/tokens.ts'
import { withNodes } from '../apiserver/authz/node/authorizer.ts'
import { rbacAuthorizer } from '../apiserver/authz/rbac.ts'
import { rbacObjects } from '../apiserver/bootstrap/rbac.ts'
import { objectOf, type UserInfo } from '../apiserver/contract.ts'
import { startCustomResources } from '../apiserver/crd/manager.ts'
import type { Dialler } from '../apiserver/dial/contract.ts'
import { reach, type ReachOptions } from '../apiserver/dial/reach.ts'
import { endpointResolver } from '../apiserver/dial/services.ts'
import { createDiscovery } from '../apiserver/discovery/discovery.ts'
import type { Handler } from '../apiserver/exchange.ts'
import { isView, staysHome } from '../apiserver/home.ts'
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
import { ownCertificates, serviceAccountKey, type ClusterIdentity } from './pki/identity.ts'
import { lastUses } from './authentication/token-usage.ts'
import { handlerWire, rawHandler, type Identities } from './raw.ts'
import type { Runtime } from './runtime/runtime.ts'
import { versionInfo } from './version.ts'
import { ISSUER, type ClusterOptions } from './contract.ts'

/** Clients for what other servers serve, one for each user as long as there is something. */
class RemoteClients {
  readonly #aggregator: Aggregator
  readonly #make: (user: UserInfo) => Client
  readonly #clients = new Map<UserInfo, Client>()

  constructor(aggregator: Aggregator, make: (user: UserInfo) => Client) {
    this.#aggregator = aggregator
    this.#make = make
    aggregator.onChange(() => {
      if (aggregator.empty) this.close()
    })
  }

  of(user: UserInfo): Remote {
    return {
      has: (group, version) => this.#aggregator.has(group, version),
      client: () => {
        let client = this.#clients.get(user)
        if (client === undefined) this.#clients.set(user, (client = this.#make(user)))
        return client
      },
    }
  }

  close(): void {
    for (const client of this.#clients.values()) void client.close()
    this.#clients.clear()
  }
}

/** What is between the socket and the range. */
export interface Parts {
  /** Resolves when aggregated servers can learn whom this one trusts. */
  readonly trusted: Promise<void>
  readonly handler: Handler
  readonly events: Registry['events']
  readonly aggregated: Aggregator
  vacant(address: string): boolean | Promise<boolean>
  closeDials(): Promise<unknown>
  clientAs(user: UserInfo | undefined): Client
  setAuthentication(authentication: CheckedAuthentication | undefined): void
  setPodGuard(guard: PodGuard | undefined): void
  setAudit(audit: ClusterOptions['audit']): void
  /** Its certificates are others: keys are the same. */
  renew(identity: ClusterIdentity): void
  close(): void
}

/** Whether all who can connect to an address are on this machine, where packing a list takes longer than sending it. */
const isLocal = (address = '127.0.0.1'): boolean => /^(?:127\.|::1$|localhost$)/.test(address)

/** Puts them together. */
export function assemble(options: ClusterOptions, range: Range, identity: ClusterIdentity, serviceCidr: string): Parts {
  const { runtime, mixed = false } = options
  const authorizer = withNodes(rbacAuthorizer(range, rbacObjects()), range, mixed)
  const keys = [keyOnDemand(() => serviceAccountKey(identity))] as const
  const tokens = new ServiceAccountTokens({
    issuer: ISSUER,
    keys,
    objects: boundObjects(range),
    used: (what) => metrics.accounts.used(what),
    now: runtime.now,
  })
  const nodes = () => range.list('core/nodes/').entries.map(objectOf)
  const vacant = (address: string) => options.vacant?.(address, nodes) ?? false
  const objects = rangeObjects(range)
  // The host's nodes offer none to tenants.
  const tunnels = options.elsewhere === undefined || mixed ? new NodeTunnels(objects) : undefined
  const ownServices = () =>
    endpointResolver(
      objects,
      runtime.random,
      tunnels && ((namespace, endpoint) => tunnels.toEndpoint(namespace, endpoint)),
    )
  const dials = (cluster: string, allowed: ReachOptions | undefined): Dialler =>
    runtime.dials.dialler({
      cluster,
      services: options.services ?? ownServices(),
      vacant,
      ...(allowed === undefined ? {} : { reach: reach(allowed) }),
    })
  const dialler = dials(options.id, options.reach)
  // Issuers stand in the cluster's configuration: who writes that may name other machines.
  const issuers = dials(`${options.id} issuers`, options.reach && { ...options.reach, outside: true })
  let audit = options.audit === undefined ? undefined : auditor({ ...options.audit, now: fineClock(runtime.now) })
  const metrics: ClusterMetrics = new ClusterMetrics(() => [
    ...stateMetrics({ range, catalog: api.catalog, audit, seats: runtime.fairShare.seats }),
    ...buildMetrics(versionInfo),
    ...(options.processMetrics === true ? runtime.registry.texts() : []),
  ])
  const bearers = new BearerTokens({
    range,
    tokens,
    dialler: issuers,
    fixed: options.staticTokens,
    authentication: options.authentication,
    legacy: {
      used: (what) => metrics.accounts.used(what),
      touch: lastUses(() => api, runtime.log),
      now: runtime.now,
    },
    clock: runtime.clock,
  })
  const guarded = (given: PodGuard | undefined) => (mixed && given !== undefined ? guardAway(given) : given)
  let guard = guarded(options.podGuard)
  const ledger = guard === undefined ? undefined : new Ledger(range, mixed)
  ledger?.set(guard?.allowance)
  const api: Registry = createApi({
    range,
    authorizer,
    plugins: defaultPlugins({
      rules: authorizer,
      storageProtection: true,
      mixed,
      dialler,
      ...(guard !== undefined && { podGuard: () => guard }),
      ...(ledger !== undefined && { ledger }),
    }),
    reviewers: reviewers(authorizer, bearers, runtime),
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
  const crds = startCustomResources({
    range,
    catalog: api.catalog,
    api,
    log: runtime.log,
    dialler,
    metrics,
    now: runtime.now,
  })
  const identities: Identities = new WeakMap()
  const frontProxy = options.frontProxy ?? frontProxyDefaults
  const authenticate = authenticator({
    tokens: bearers,
    frontProxy,
    mayBeAnonymous: (path) => bearers.mayBeAnonymous(path),
    onCertificate: (left) => metrics.access.certificate(left),
    onRefused: (reason) => runtime.log.warn('a token was refused', { cluster: options.id, reason }),
    clock: runtime.clock,
  })
  const engine = options.engineKey === undefined ? undefined : engineAuthenticator(options.engineKey)
  const { log, now } = runtime
  const { catalog } = api
  const own = ownCertificates(identity, runtime.now)
  const client = own.frontProxy
  const quotaView =
    ledger &&
    new QuotaView({
      range,
      ledger,
      clock: runtime.clock,
      uuid: () => crypto.randomUUID(),
      onError: (error) => log.warn('what is used of the quota is not shown', { error: String(error) }),
    })
  const aggregator = new Aggregator({ range, catalog, api, dialler, client, log, now, uuid: () => crypto.randomUUID() })
  const trust = keepTrust({ range, api, ...trusted(identity, options), log })
  const connectors = createConnectors({
    objects,
    dialler,
    kubeletClient: own.kubelets,
    logs: mixed
      ? (pod, query, node, signal) =>
          node === undefined || isView(node) ? options.logs(pod, query, node, signal) : undefined
      : options.logs,
    ...(tunnels !== undefined && { tunnels }),
    ...(options.absent !== undefined && { absent: options.absent }),
    ...(options.elsewhere !== undefined && { elsewhere: options.elsewhere, mixed }),
    random: runtime.random,
  })
  const flows = new FlowClassifier(range)
  const usage = options.elsewhere?.usage
  const handler = createHandler({
    api,
    authenticate: (exchange, notes) => identities.get(exchange) ?? engine?.(exchange) ?? authenticate(exchange, notes),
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
      configuration: issuerConfiguration(ISSUER, `${ISSUER}/openid/v1/jwks`),
      get jwks() {
        return keySet(keys)
      },
    },
    log: runtime.log,
    now: runtime.now,
    random: runtime.random,
  })
  const raw = rawHandler(() => handler, identities)
  const remotes = new RemoteClients(aggregator, (user) => {
    const onError = (error: unknown) => runtime.log.debug('an aggregated server', { error: String(error) })
    return new HttpsClient(
      handlerWire(() => handler, identities, user),
      { reflector: { onError } },
    )
  })
  return {
    handler,
    trusted: trust.ready,
    events: api.events,
    vacant,
    closeDials: () => Promise.all([dialler.close(), issuers.close()]),
    setAuthentication: (authentication) => bearers.set(authentication),
    setPodGuard(given) {
      guard = guarded(given)
      ledger?.set(given?.allowance)
    },
    setAudit: (given) =>
      void (audit = given === undefined ? undefined : auditor({ ...given, now: fineClock(runtime.now) })),
    aggregated: aggregator,
    renew(next) {
      own.renew()
      trust.change({ clientCa: next.ca.certificate, proxyCa: proxyAuthorities(next, options.frontProxy) })
    },
    clientAs: (user) =>
      new InProcessClient({ api, raw, ...(user !== undefined && { user }), remote: remotes.of(user ?? PROCESS_USER) }),
    close() {
      trust.stop()
      quotaView?.stop()
      ledger?.close()
      remotes.close()
      aggregator.close()
      crds.close()
      flows.close()
      authorizer.close()
    },
  }
}

/** Pods that stay at home never get to those for whom it watches. */
const guardAway = (guard: PodGuard): PodGuard => ({
  ...guard,
  refusal: (pod) => (staysHome(pod) ? undefined : guard.refusal(pod)),
  warning: (pod) => (staysHome(pod) ? undefined : guard.warning?.(pod)),
})

const REVIEWS = [
  ['authorization.k8s.io', 'subjectaccessreviews'],
  ['authorization.k8s.io', 'localsubjectaccessreviews'],
  ['authorization.k8s.io', 'selfsubjectaccessreviews'],
  ['authorization.k8s.io', 'selfsubjectrulesreviews'],
  ['authentication.k8s.io', 'selfsubjectreviews'],
  ['authentication.k8s.io', 'tokenreviews'],
] as const

function reviewers(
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

/** Whom the server trusts. */
export function trusted(
  identity: ClusterIdentity,
  { frontProxy }: Pick<ClusterOptions, 'frontProxy'>,
): Pick<TrustOptions, 'clientCa' | 'proxyCa' | 'frontProxy'> {
  return {
    clientCa: identity.ca.certificate,
    proxyCa: proxyAuthorities(identity, frontProxy),
    frontProxy: frontProxy ?? frontProxyDefaults,
  }
}

/** Kubernetes' own front proxy has one authority with those of others. */
export function proxyAuthorities(identity: ClusterIdentity, others: ClusterOptions['frontProxy']): string {
  const own = identity.frontProxy.ca.certificate
  return others === undefined ? own : `${own.trimEnd()}\n${others.ca}`
}
