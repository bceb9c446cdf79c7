/** The authenticators of a cluster's API server and the CAs that it trusts. */
import type { Registry } from '../../apiserver/registry/api.ts'
import type { AuthenticationConfigMapOptions } from '../../apiserver/aggregation/authentication-configmap.ts'
import { BearerTokens } from '../authentication/bearer-tokens.ts'
import { authenticator } from '../../apiserver/authn/authenticator.ts'
import { engineAuthenticator } from '../../apiserver/authn/engine.ts'
import { frontProxyDefaults } from '../../apiserver/authn/front-proxy.ts'
import { ServiceAccountTokens } from '../../apiserver/authn/tokens.ts'
import { createHandler } from '../../apiserver/http/handler.ts'
import { ClusterMetrics } from '../../apiserver/metrics/cluster.ts'
import type { Range } from '../../store/contract.ts'
import { isRevoked, type ClusterIdentity } from '../pki/identity.ts'
import type { KubeconfigTokens } from '../authentication/kubeconfig-tokens.ts'
import { createLastUseRecorder } from '../authentication/token-usage.ts'
import type { Identities } from '../raw.ts'
import type { ClusterOptions } from '../contract.ts'
import type { Egress } from './egress.ts'

interface BearerTokenParts {
  readonly range: Range
  readonly tokens: ServiceAccountTokens
  readonly kubeconfigs: KubeconfigTokens
  readonly egress: Egress
  readonly metrics: ClusterMetrics
}

export function createBearerTokens(
  options: ClusterOptions,
  { range, tokens, kubeconfigs, egress, metrics }: BearerTokenParts,
  getRegistry: () => Registry,
): BearerTokens {
  const { runtime } = options
  return new BearerTokens({
    range,
    tokens,
    kubeconfigs,
    dialer: egress.issuerDialer,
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
export function createAuthenticator(
  options: ClusterOptions,
  identity: ClusterIdentity,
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
    isRevoked: (groups) => isRevoked(identity, groups),
    onCertificate: (left) => metrics.access.certificate(left),
    onRejected: (reason) => runtime.log.warn('rejected a bearer token', { cluster: options.id, reason }),
    clock: runtime.clock,
  })
  const engine = options.engineKey === undefined ? undefined : engineAuthenticator(options.engineKey)
  return (exchange, notes) => identities.get(exchange) ?? engine?.(exchange) ?? authenticate(exchange, notes)
}

/** Returns the CAs and front proxy settings that the API server trusts. */
export function getTrustSettings(
  identity: ClusterIdentity,
  { frontProxy, tls }: Pick<ClusterOptions, 'frontProxy' | 'tls'>,
): Pick<AuthenticationConfigMapOptions, 'clientCa' | 'proxyCa' | 'frontProxy'> {
  return {
    clientCa: getClientCaBundle(identity, tls),
    proxyCa: getProxyCaBundle(identity, frontProxy),
    frontProxy: frontProxy ?? frontProxyDefaults,
  }
}

/** Returns one PEM bundle with the CAs of client certificates. */
export function getClientCaBundle({ ca }: ClusterIdentity, tls: ClusterOptions['tls']): string {
  return tls === undefined ? ca.certificate : `${ca.certificate.trimEnd()}\n${tls.clientCa}`
}

/** Returns one PEM bundle with the CA of the built-in aggregation proxy and the CAs of configured front proxies. */
export function getProxyCaBundle(identity: ClusterIdentity, others: ClusterOptions['frontProxy']): string {
  const own = identity.frontProxy.ca.certificate
  return others === undefined ? own : `${own.trimEnd()}\n${others.ca}`
}
