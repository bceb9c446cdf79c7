/** Reconcile step: rejects a spec that cannot run, and resolves the settings that it refers to. */
import type { HostRules } from '../../../syncer/policy/host-rules.ts'
import type { IsolationPolicy } from '../../../syncer/policy/isolation.ts'
import { checkTenantRules, mergeRules } from '../../../syncer/policy/tenant-rules.ts'
import type { WithdrawnRules } from '../../../syncer/policy/withdrawn-rules.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import { rejectUnknownFields } from '../../api/fields.ts'
import { getUid } from '../../api/ids.ts'
import { MAX_NAME_LENGTH, type VirtualCluster, type VirtualClusterSpec } from '../../api/virtual-cluster.ts'
import { checkInit } from '../../init/content.ts'
import { describeNamespaceScope } from '../../isolation/namespace-scope.ts'
import { IsolationError, resolveIsolation } from '../../isolation/profiles.ts'
import type { ResolvedDns } from '../../networking/dns-settings.ts'
import { validateSleep } from '../../sleep/timing.ts'
import { ConfigReferenceError } from '../config-references.ts'
import type { ReconcileContext, Reconciliation } from '../context.ts'
import { resolveClusterDns } from '../dns.ts'
import { resolveKubeconfigSecrets } from '../kubeconfig-formats.ts'
import { resolveWithdrawnRules } from '../rules-status.ts'

export interface ResolvedSettings {
  /** The content that `spec.authenticationFrom` refers to, if the field is set. */
  readonly authenticationText: string | undefined
  readonly isolation: IsolationPolicy
  /** The manager's host rules, replaced key by key by `spec.rules`. */
  readonly rules: HostRules
  readonly withdrawnRules: WithdrawnRules | undefined
  readonly dns: ResolvedDns
}

export function fingerprintImmutableFields(spec: VirtualClusterSpec): string {
  const { placement, nodeView, nodes = 'shared', serviceCIDR } = spec
  return JSON.stringify([placement, nodeView, nodes, serviceCIDR])
}

/** @throws InvalidSpecError if the spec is invalid or an immutable field has changed */
export function validateSpec(
  { host, states, now }: ReconcileContext,
  { object, state, running }: Reconciliation,
): void {
  const { spec, metadata } = object
  const name = metadata.name!
  const scope = describeNamespaceScope(host)
  if (name.length > MAX_NAME_LENGTH)
    throw new InvalidSpecError(
      `metadata.name has ${name.length} characters; use a name of at most ${MAX_NAME_LENGTH} characters`,
    )
  if (scope !== undefined && spec.placement !== 'single')
    throw new InvalidSpecError(
      `spec.placement ${spec.placement} creates namespaces on the host, but ${scope.where}; recreate the virtual cluster with placement single`,
    )
  rejectUnknownFields(spec)
  checkInit(spec.init)
  resolveKubeconfigSecrets(spec.kubeconfigSecrets, { namespace: metadata.namespace!, name })
  if (spec.nodes === 'own' && spec.isolation !== undefined)
    throw new InvalidSpecError(
      'spec.isolation applies only to pods on the host and cannot be used with spec.nodes: own; remove it',
    )
  validateSleep(spec, now())
  if (running !== undefined && running.immutableFingerprint !== fingerprintImmutableFields(spec))
    throw new InvalidSpecError(
      'spec.placement, spec.nodeView, spec.nodes and spec.serviceCIDR cannot be changed; restore the previous values, or delete and recreate the virtual cluster',
    )
  const { placement = spec.placement } = states.getCreationSettings(object, state.id)
  if (placement !== spec.placement)
    throw new InvalidSpecError(`spec.placement was ${placement} and cannot be changed; restore the previous value`)
}

/** @throws InvalidSpecError */
export async function resolveSettings(
  context: ReconcileContext,
  { object, owner }: Reconciliation,
): Promise<ResolvedSettings> {
  const authenticationText = await readAuthenticationText(context, object)
  const rules = resolveRules(context, object.spec)
  const withdrawnRules = resolveWithdrawnRules(context.statusWriter.getLatest(object), rules)
  try {
    const isolation = resolveIsolation(object.spec.isolation, owner, context.isolation)
    return { authenticationText, rules, withdrawnRules, isolation, dns: resolveClusterDns(context, object, isolation) }
  } catch (error) {
    throw error instanceof IsolationError ? new InvalidSpecError(error.message) : error
  }
}

export function resolveRules({ syncer }: ReconcileContext, { rules }: VirtualClusterSpec): HostRules {
  try {
    return mergeRules(syncer.rules, rules && checkTenantRules(rules, syncer.rules))
  } catch (error) {
    throw error instanceof TypeError ? new InvalidSpecError(error.message) : error
  }
}

export async function readAuthenticationText(
  { references, trials, tracker }: ReconcileContext,
  object: VirtualCluster,
): Promise<string | undefined> {
  const { spec, metadata } = object
  if (spec.authenticationFrom === undefined) {
    references.forget(getUid(object))
    return undefined
  }
  if (spec.authentication !== undefined)
    throw new InvalidSpecError(
      'spec.authentication and spec.authenticationFrom are mutually exclusive; remove one of them',
    )
  try {
    return await references.read(getUid(object), metadata.namespace!, spec.authenticationFrom)
  } catch (error) {
    if (error instanceof ConfigReferenceError) throw new InvalidSpecError(`spec.authenticationFrom: ${error.message}`)
    throw error
  } finally {
    trials.beginStep(tracker.getStateId(getUid(object)))
  }
}
