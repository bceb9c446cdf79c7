/** The checks of an effective spec that need neither the host nor the manager's state, so that a dry run has them too. */
import { checkTenantRules } from '../../../syncer/policy/tenant-rules.ts'
import type { Capabilities } from '../../api/capabilities.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import { validateProxy } from '../../api/expose-proxy.ts'
import { applyMinimumVersion, getDataVersion, resolveServer, validateMove } from '../../api/kubernetes.ts'
import { MAX_NAME_LENGTH, type VirtualCluster } from '../../api/virtual-cluster.ts'
import { NO_WORKERS_MESSAGE } from '../../api/worker.ts'
import { checkInit } from '../../init/content.ts'
import { describeNamespaceScope } from '../../isolation/namespace-scope.ts'
import { resolveIsolation, type IsolationDefaults } from '../../isolation/profiles.ts'
import { validateSleep } from '../../lifecycle/sleep-timing.ts'
import { resolveDns } from '../../networking/dns-settings.ts'
import { validateServiceRange, type HostRanges } from '../../networking/service-range.ts'
import { resolveKubeconfigSecrets } from '../kubeconfigs/formats.ts'
import { resolveAuthenticationAndAudit } from './authentication-audit.ts'
import { resolveIssuer } from './issuer.ts'

type NamedSpec = Pick<VirtualCluster, 'metadata' | 'spec' | 'status'>

/** A client that cannot read the manager's options assumes those that allow the most. */
export const ASSUMED_ISOLATION: IsolationDefaults = { sandbox: 'assumed', gate: 'assumed' }

/** Checks the fields that `resolveSettings` does not resolve. @throws InvalidSpecError */
export function validateFields({ metadata, spec }: NamedSpec, now: number): void {
  const { name = '', namespace = '' } = metadata
  if (name.length > MAX_NAME_LENGTH)
    throw new InvalidSpecError(
      `metadata.name has ${name.length} characters; use a name of at most ${MAX_NAME_LENGTH} characters`,
    )
  checkInit(spec.init)
  resolveKubeconfigSecrets(spec.kubeconfigSecrets, { namespace, name })
  validateProxy(spec)
  if (spec.nodes === 'own' && spec.isolation !== undefined)
    throw new InvalidSpecError(
      'spec.isolation applies only to pods on the host and cannot be used with spec.nodes: own; remove it',
      { fields: ['isolation', 'nodes'] },
    )
  validateSleep(spec, now)
  if (spec.authentication !== undefined && spec.authenticationFrom !== undefined)
    throw new InvalidSpecError(
      'spec.authentication and spec.authenticationFrom are mutually exclusive; remove one of them',
      { fields: ['authentication', 'authenticationFrom'] },
    )
}

/** @param namespaces the only ones that the manager serves @throws InvalidSpecError */
export function validatePlacement({ placement }: NamedSpec['spec'], namespaces: readonly string[] | undefined): void {
  const scope = describeNamespaceScope({ namespaces })
  if (scope !== undefined && placement !== 'single')
    throw new InvalidSpecError(
      `spec.placement ${placement} creates namespaces on the host, but ${scope.where}; recreate the virtual cluster with placement single`,
      { fields: ['placement'] },
    )
}

/** @throws InvalidSpecError */
export function validateWorker({ worker }: NamedSpec['spec'], hasWorkers: boolean): void {
  if (worker === 'dedicated' && !hasWorkers) throw new InvalidSpecError(NO_WORKERS_MESSAGE, { fields: ['worker'] })
}

/** What a client has read from the host. An unknown fact rejects no spec. */
export interface HostFacts {
  readonly capabilities?: Capabilities | undefined
  readonly ranges?: HostRanges | undefined
  /** The text that `spec.authenticationFrom` refers to. */
  readonly authentication?: string | undefined
}

/** Returns the message with which `resolveSettings` rejects the spec. */
export function predictSpecProblem(object: NamedSpec, now: number, facts: HostFacts = {}): string | undefined {
  const { sandbox = true, nodeServices = true, workers = true, namespaces } = facts.capabilities ?? {}
  const defaults = { ...(sandbox && { sandbox: 'assumed' }), ...(nodeServices && { gate: 'assumed' }) }
  const { spec, metadata } = object
  const { name = '', namespace = '' } = metadata
  try {
    validatePlacement(spec, namespaces)
    validateWorker(spec, workers)
    validateFields(object, now)
    validateMove(object, getDataVersion(object), resolveServer(applyMinimumVersion(object, spec)))
    checkTenantRules(spec.rules ?? {})
    const isolation = resolveIsolation(spec.isolation, { namespace, name }, defaults)
    resolveDns(spec.dns)
    if (spec.serviceCIDR !== undefined) validateServiceRange(spec.serviceCIDR, isolation, facts.ranges)
    resolveAuthenticationAndAudit(spec, facts.authentication, resolveIssuer(object))
    return undefined
  } catch (error) {
    if (!(error instanceof TypeError || error instanceof InvalidSpecError)) throw error
    return error.message
  }
}
