/**
 * Authenticates all kinds of bearer tokens of one cluster, in kube-apiserver's order. The OIDC settings can change at
 * run time.
 */
import {
  forAudiences,
  tokenUnion,
  type PlainTokenSource,
  type TokenObserver,
  type TokenResult,
  type TokenSource,
} from '../../apiserver/authn/bearer.ts'
import { bootstrapTokens } from '../../apiserver/authn/bootstrap-token.ts'
import { legacyTokens, type LegacyUse } from '../../apiserver/authn/legacy-token.ts'
import { idTokens } from '../../apiserver/authn/oidc/authenticator.ts'
import type { CheckedAuthentication } from '../../apiserver/authn/oidc/config.ts'
import type { ServiceAccountTokens } from '../../apiserver/authn/tokens.ts'
import type { Dialer } from '../../apiserver/dial/contract.ts'
import type { Clock } from '../../client/clock.ts'
import type { Range } from '../../store/contract.ts'

export interface BearerOptions {
  readonly range: Range
  readonly tokens: ServiceAccountTokens
  readonly dialer: Pick<Dialer, 'call'>
  readonly fixed: PlainTokenSource | undefined
  readonly kubeconfigs: PlainTokenSource
  /** Records the use of legacy service account tokens, which are stored in Secrets. */
  readonly legacy: LegacyUse
  readonly authentication: CheckedAuthentication | undefined
  readonly clock: Pick<Clock, 'now' | 'steady'>
}

export class BearerTokens implements TokenSource {
  readonly #options: BearerOptions
  #authentication: CheckedAuthentication | undefined
  #union: TokenSource

  constructor(options: BearerOptions) {
    this.#options = options
    this.#authentication = options.authentication
    this.#union = this.#buildUnion()
  }

  check(token: string, audiences?: readonly string[], notes?: TokenObserver): TokenResult | Promise<TokenResult> {
    return this.#union.check(token, audiences, notes)
  }

  set(authentication: CheckedAuthentication | undefined): void {
    this.#authentication = authentication
    this.#union = this.#buildUnion()
  }

  /**
   * Anonymous requests are allowed on every path, unless the configuration disables them or limits them to some paths.
   */
  mayBeAnonymous(path: string): boolean {
    const anonymous = this.#authentication?.config.anonymous
    if (anonymous === undefined) return true
    const { enabled, conditions = [] } = anonymous
    return enabled && (conditions.length === 0 || conditions.some((condition) => condition.path === path))
  }

  #buildUnion(): TokenSource {
    const { range, tokens, dialer, fixed, kubeconfigs, clock } = this.#options
    const now = () => clock.now()
    const own = tokens.audiences
    const authentication = this.#authentication
    const oidc =
      authentication === undefined || (authentication.config.jwt ?? []).length === 0
        ? []
        : [forAudiences(idTokens({ authentication, dialer, now, steady: () => clock.steady() }), own)]
    return tokenUnion([
      ...(fixed === undefined ? [] : [forAudiences(fixed, own)]),
      forAudiences(kubeconfigs, own),
      forAudiences(legacyTokens(range, tokens.keys, this.#options.legacy), own),
      tokens,
      forAudiences(bootstrapTokens(range, now), own),
      ...oidc,
    ])
  }
}
