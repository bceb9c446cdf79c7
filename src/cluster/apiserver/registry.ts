/** The resource registry of a cluster's API server, with its admission plugins and review endpoints. */
import { createApi, type Registry, type Reviewer } from '../../apiserver/registry/api.ts'
import type { AdmissionPlugin } from '../../apiserver/admission/contract.ts'
import { defaultPlugins } from '../../apiserver/admission/plugins.ts'
import type { PodGuard } from '../../apiserver/admission/pod-guard.ts'
import { QuotaLedger } from '../../apiserver/cluster-quota/ledger.ts'
import type { TokenSource } from '../../apiserver/authn/bearer.ts'
import { BearerTokens } from '../authentication/bearer-tokens.ts'
import { ServiceAccountTokens } from '../../apiserver/authn/tokens.ts'
import { withNodes } from '../../apiserver/authz/node/authorizer.ts'
import type { RbacAuthorizer } from '../../apiserver/authz/rbac.ts'
import type { Dialer } from '../../apiserver/dial/contract.ts'
import { runsOnOwnNodes } from '../../apiserver/mixed-nodes.ts'
import { ClusterMetrics } from '../../apiserver/metrics/cluster.ts'
import { requestToken } from '../../apiserver/reviews/token-request.ts'
import { review } from '../../apiserver/reviews/review.ts'
import type { Range } from '../../store/contract.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { ClusterOptions } from '../contract.ts'

/** The pod guard and its quota ledger. A cluster that starts without a guard never enforces one. */
export class PodPolicy {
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
    this.ledger?.set(guard?.quota)
  }
}

interface RegistryParts {
  readonly range: Range
  readonly serviceCidr: string
  readonly authorizer: ReturnType<typeof withNodes>
  readonly tokens: ServiceAccountTokens
  readonly bearers: BearerTokens
  readonly podPolicy: PodPolicy
  readonly dialer: Dialer
  readonly metrics: ClusterMetrics
}

/** Creates the resource registry with its admission plugins, review endpoints and token issuer. */
export function createRegistry(options: ClusterOptions, parts: RegistryParts): Registry {
  const { runtime, mixed = false } = options
  const { range, serviceCidr, authorizer, tokens, bearers, podPolicy, dialer, metrics } = parts
  const plugins = defaultPlugins({
    rules: authorizer,
    storageProtection: true,
    mixed,
    dialer,
    ...(podPolicy.ledger !== undefined && { podGuard: () => podPolicy.guard, ledger: podPolicy.ledger }),
  }).filter(({ name }) => options.disabledAdmissionPlugins?.includes(name) !== true)
  return createApi({
    range,
    authorizer,
    plugins: options.lazyStart === true ? [...plugins, reserveOnPodWrites(options)] : plugins,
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
    ownsServiceCidr: options.ownsServiceCidr === true,
    metrics,
    now: runtime.now,
    random: runtime.random,
  })
}

/**
 * Reserves a tenant's share of the event loop before a pod is committed. The syncer sees the pod only afterwards, when
 * a busy tenant has already used the commit's duration to start more work.
 */
function reserveOnPodWrites({ runtime, id }: ClusterOptions): AdmissionPlugin {
  return {
    name: 'FairShare',
    handles: (operation, { group, resource }) =>
      group === '' && resource === 'pods' && (operation === 'CREATE' || operation === 'UPDATE'),
    validate: () => runtime.fairShare.reserve(id),
  }
}

/** Exempts pods on the tenant's own nodes: they never reach the host cluster, which the guard protects. */
const exemptOwnNodePods = (guard: PodGuard): PodGuard => ({
  ...guard,
  findRejection: (pod) => (runsOnOwnNodes(pod) ? undefined : guard.findRejection(pod)),
  findUpdateRejection: (pod, old) => (runsOnOwnNodes(pod) ? undefined : guard.findUpdateRejection?.(pod, old)),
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
  authorizer: RbacAuthorizer,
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
