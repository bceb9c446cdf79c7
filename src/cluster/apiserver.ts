/** Assembles the API server of a cluster: authentication, authorization, admission, the registry and outgoing connections. */
import type { Amounts } from '../apiserver/cluster-quota/contract.ts'
import type { Registry } from '../apiserver/registry/api.ts'
import { UsageApi, withUsage } from '../apiserver/usage/usage.ts'
import type { PodGuard } from '../apiserver/admission/pod-guard.ts'
import { QuotaLedger } from '../apiserver/cluster-quota/ledger.ts'
import { QuotaView } from '../apiserver/cluster-quota/view.ts'
import { Aggregator } from '../apiserver/aggregation/aggregator.ts'
import { syncAuthenticationConfigMap } from '../apiserver/aggregation/authentication-configmap.ts'
import { auditor } from '../apiserver/audit/auditor.ts'
import { createHighResolutionClock } from '../apiserver/audit/high-resolution-clock.ts'
import type { CheckedAuthentication } from '../apiserver/authn/oidc/config.ts'
import { boundObjects } from '../apiserver/authn/bound.ts'
import { PROCESS_USER } from '../apiserver/authn/engine.ts'
import { issuerConfiguration, createLazyKey, keySet } from '../apiserver/authn/jwt.ts'
import { IssuerDocuments } from '../apiserver/authn/public-issuer.ts'
import { ServiceAccountTokens } from '../apiserver/authn/tokens.ts'
import { withNodes } from '../apiserver/authz/node/authorizer.ts'
import { rbacAuthorizer } from '../apiserver/authz/rbac.ts'
import { rbacObjects } from '../apiserver/bootstrap/rbac.ts'
import type { UserInfo } from '../apiserver/contract.ts'
import { startCustomResources } from '../apiserver/crd/manager.ts'
import { createDiscovery } from '../apiserver/discovery/discovery.ts'
import type { Handler } from '../apiserver/exchange.ts'
import type { ActivityMeter } from '../apiserver/http/activity.ts'
import type { HandlerOptions } from '../apiserver/http/contract.ts'
import { createHandler } from '../apiserver/http/handler.ts'
import { FlowClassifier } from '../apiserver/flowcontrol/classifier.ts'
import { buildMetrics } from '../apiserver/metrics/build.ts'
import { ClusterMetrics } from '../apiserver/metrics/cluster.ts'
import { stateMetrics } from '../apiserver/metrics/state.ts'
import { InProcessClient } from '../apiserver/inprocess/client.ts'
import { createOpenApi } from '../apiserver/openapi/documents.ts'
import type { Client } from '../client/contract.ts'
import type { Range } from '../store/contract.ts'
import { KubeconfigTokens, listGrantBindings } from './authentication/kubeconfig-tokens.ts'
import { createClientCertificates, loadIssuerKey, loadServiceAccountKey, type ClusterIdentity } from './pki/identity.ts'
import { createRawHandler, type Identities } from './raw.ts'
import type { Runtime } from './runtime/runtime.ts'
import { versionInfo } from './version.ts'
import { SERVICE_ACCOUNT_ISSUER, type ClusterOptions } from './contract.ts'
import { RemoteClients, createRemoteClient } from './apiserver/remote-clients.ts'
import { createEgress, createPodConnectors, type Egress } from './apiserver/egress.ts'
import { createBearerTokens, createAuthenticator, getTrustSettings } from './apiserver/authentication.ts'
import { PodPolicy, createRegistry } from './apiserver/registry.ts'

/** The parts of the own API server that a kube-apiserver behind it needs. */
export interface UpstreamParts {
  readonly http: HandlerOptions
  readonly api: Registry
  readonly podPolicy: PodPolicy
  readonly egress: Egress
}

/** See upstream/upstream.ts. */
export interface UpstreamServer {
  /** The options of a handler that forwards requests. */
  readonly http: HandlerOptions
  /** Resolves when kube-apiserver is ready. The caller calls `stop` even if it rejects. */
  start(identity: ClusterIdentity): Promise<void>
  finishWatches(): void
  renew(identity: ClusterIdentity): void
  stop(): Promise<void>
}

export type UpstreamFactory = new (options: ClusterOptions, parts: UpstreamParts) => UpstreamServer

/** An API server without its listener. */
export interface ApiServer {
  /** Resolves when the ConfigMap from which aggregated servers read the trusted CAs is stored. */
  readonly trustPublished: Promise<void>
  readonly handler: Handler
  readonly upstream: UpstreamServer | undefined
  readonly events: Registry['events']
  readonly aggregated: Aggregator
  readonly finishWatches: Registry['finishWatches']
  vacant(address: string): boolean | Promise<boolean>
  closeDialers(): Promise<unknown>
  clientAs(user: UserInfo | undefined): Client
  setAuthentication(authentication: CheckedAuthentication | undefined): void
  /** @param identity has an `issuerKey` if `url` is set */
  setIssuer(url: string | undefined, identity: ClusterIdentity): void
  setTokenGrants(grants: ClusterOptions['tokenGrants']): void
  setPodGuard(guard: PodGuard | undefined): void
  readQuotaUsage(): Promise<Amounts> | undefined
  setAudit(audit: ClusterOptions['audit']): void
  /** Switches to renewed certificates. The keys of the CAs do not change. */
  renew(identity: ClusterIdentity): void
  close(): void
}

const DEFAULT_ISSUER_CONFIGURATION = issuerConfiguration(
  SERVICE_ACCOUNT_ISSUER,
  `${SERVICE_ACCOUNT_ISSUER}/openid/v1/jwks`,
  'ES256',
)

/** Whether only local clients can connect to the address. For those, compressing a list takes longer than sending it. */
const isLocal = (address = '127.0.0.1'): boolean => /^(?:127\.|::1$|localhost$)/.test(address)

/** Metrics, authentication and the registry refer to each other, so the earlier ones reach the later ones through functions. */
export function createApiServer(
  options: ClusterOptions,
  range: Range,
  identity: ClusterIdentity,
  serviceCidr: string,
  activity?: ActivityMeter,
  Upstream?: UpstreamFactory,
): ApiServer {
  const { runtime, mixed = false } = options
  const { log, now } = runtime
  const roles = rbacAuthorizer(range, rbacObjects())
  const authorizer = withNodes(roles, range, mixed)
  const kubeconfigs = new KubeconfigTokens(identity, now)
  const setTokenGrants: ApiServer['setTokenGrants'] = (grants = []) => {
    kubeconfigs.grants = grants
    roles.setFixedBindings(listGrantBindings(grants))
  }
  setTokenGrants(options.tokenGrants)
  const keys = [createLazyKey(() => loadServiceAccountKey(identity))] as const
  const tokens = new ServiceAccountTokens({
    issuer: SERVICE_ACCOUNT_ISSUER,
    keys,
    objects: boundObjects(range),
    used: (what) => metrics.accounts.used(what),
    now,
  })
  let issuerDocuments: IssuerDocuments | undefined
  const setIssuer: ApiServer['setIssuer'] = (url, { issuerKey }) => {
    if (issuerKey === undefined) return
    const key = loadIssuerKey(issuerKey)
    tokens.setPublicIssuer(url, key)
    issuerDocuments = url === undefined ? undefined : new IssuerDocuments({ url, key })
  }
  setIssuer(options.serviceAccountIssuer, identity)
  const egress = createEgress(options, range)
  const { dialer, tunnels } = egress
  let audit = createAuditor(options.audit, runtime)
  const metrics: ClusterMetrics = new ClusterMetrics(() => [
    ...stateMetrics({ range, catalog: api.catalog, audit, seats: runtime.fairShare.seats }),
    ...buildMetrics(versionInfo),
    ...(options.processMetrics === true ? runtime.registry.texts() : []),
  ])
  const bearers = createBearerTokens(options, { range, tokens, kubeconfigs, egress, metrics }, () => api)
  const podPolicy = new PodPolicy(options.podGuard, range, mixed)
  const api: Registry = createRegistry(options, {
    range,
    serviceCidr,
    authorizer,
    tokens,
    bearers,
    podPolicy,
    dialer,
    metrics,
  })
  const { catalog } = api
  const onlyReads = Upstream !== undefined
  const crds = startCustomResources({ range, catalog, api, log, dialer, metrics, now, onlyReads })
  const identities: Identities = new WeakMap()
  const authenticate = createAuthenticator(options, identity, identities, bearers, metrics)
  const own = createClientCertificates(identity, now)
  const quotaView = podPolicy.ledger && startQuotaView(runtime, range, podPolicy.ledger)
  const backends = { dialer, client: own.frontProxy, yieldIfDue: () => runtime.fairShare.yieldIfDue(options.id) }
  const aggregator = new Aggregator({ ...backends, range, catalog, api, log, now, uuid, onlyReads })
  const trust = syncAuthenticationConfigMap({
    range,
    api,
    ...getTrustSettings(identity, options),
    log,
    isShared: onlyReads,
  })
  const connectors = createPodConnectors(options, egress, own.kubelets)
  const flows = new FlowClassifier(range)
  const usage = options.hostPods?.usage
  const http: HandlerOptions = {
    api,
    authenticate,
    activity,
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
      get configuration() {
        return issuerDocuments?.configuration ?? DEFAULT_ISSUER_CONFIGURATION
      },
      get jwks() {
        return keySet(tokens.keys)
      },
    },
    log,
    now,
    random: runtime.random,
  }
  const upstream = Upstream && new Upstream(options, { http, api, podPolicy, egress })
  const handler = createHandler(upstream?.http ?? http)
  const raw = createRawHandler(() => handler, identities)
  const remotes = new RemoteClients(aggregator, (user) => createRemoteClient(runtime, handler, identities, user))
  return {
    handler: (exchange) => (issuerDocuments?.serve(exchange) === true ? Promise.resolve() : handler(exchange)),
    upstream,
    setIssuer,
    setTokenGrants,
    trustPublished: trust.ready,
    events: api.events,
    finishWatches() {
      api.finishWatches()
      upstream?.finishWatches()
    },
    vacant: egress.vacant,
    closeDialers: () => Promise.all([dialer.close(), egress.issuerDialer.close()]),
    setAuthentication: (authentication) => bearers.set(authentication),
    setPodGuard: (guard) => podPolicy.setGuard(guard),
    readQuotaUsage: () => podPolicy.ledger?.readUsage(),
    setAudit: (next) => void (audit = createAuditor(next, runtime)),
    aggregated: aggregator,
    renew(next) {
      own.renew()
      upstream?.renew(next)
      kubeconfigs.identity = next
      const { clientCa, proxyCa } = getTrustSettings(next, options)
      trust.change({ clientCa, proxyCa })
    },
    clientAs: (user) =>
      new InProcessClient({
        api,
        raw,
        getAuditor: () => audit,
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

function createAuditor(audit: ClusterOptions['audit'], runtime: Runtime): ReturnType<typeof auditor> | undefined {
  return audit === undefined ? undefined : auditor({ ...audit, now: createHighResolutionClock(runtime.now) })
}

function startQuotaView({ clock, timerBudget, log }: Runtime, range: Range, ledger: QuotaLedger): QuotaView {
  const onError = (error: unknown) => log.warn('failed to publish quota usage', { error: String(error) })
  return new QuotaView({ range, ledger, clock, budget: timerBudget, uuid, onError })
}
