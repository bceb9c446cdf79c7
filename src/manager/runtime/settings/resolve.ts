/** Rejects a spec that cannot run, and resolves the settings that it refers to. It changes nothing. */
import type { HostRules } from '../../../syncer/policy/host-rules.ts'
import type { IsolationPolicy } from '../../../syncer/policy/isolation.ts'
import { checkTenantRules, mergeRules } from '../../../syncer/policy/tenant-rules.ts'
import { InvalidSpecError } from '../../api/errors.ts'
import { fingerprintFields, IMMUTABLE_FIELDS, rejectUnknownFields } from '../../api/fields.ts'
import { getDataVersion, resolveServer, validateMove } from '../../api/kubernetes.ts'
import type { VirtualCluster, VirtualClusterSpec } from '../../api/virtual-cluster.ts'
import { resolveIsolation } from '../../isolation/profiles.ts'
import { ConfigReferenceError } from './config-references.ts'
import type { ReconcileContext, ResolvedSettings, Subject } from '../context.ts'
import { resolveClusterDns } from './dns.ts'
import { listTokenGrants } from '../kubeconfigs/formats.ts'
import { resolveWithdrawnRules } from '../reports/rules.ts'
import { validateServiceRange } from '../../networking/service-range.ts'
import { resolveAuthenticationAndAudit } from './authentication-audit.ts'
import { validateFields, validatePlacement, validateWorker } from './field-checks.ts'
import { resolveIssuer } from './issuer.ts'

/** @throws InvalidSpecError if the spec is invalid or an immutable field has changed */
function validateSpec(
  { host, states, coordinator, now }: ReconcileContext,
  { object, state, runtime: { running } }: Subject,
): void {
  const { spec } = object
  validatePlacement(spec, host.namespaces)
  validateWorker(spec, coordinator.worker !== undefined)
  rejectUnknownFields(spec)
  validateFields(object, now())
  if (running !== undefined && running.immutableFingerprint !== fingerprintFields(spec, IMMUTABLE_FIELDS))
    throw new InvalidSpecError(
      `${IMMUTABLE_FIELDS.map((field) => `spec.${field}`).join(', ')} cannot be changed; restore the previous values, or delete and recreate the virtual cluster`,
      { fields: IMMUTABLE_FIELDS },
    )
  const { placement = spec.placement } = states.getCreationSettings(object, state.id)
  if (placement !== spec.placement)
    throw new InvalidSpecError(`spec.placement was ${placement} and cannot be changed; restore the previous value`, {
      fields: ['placement'],
    })
}

/**
 * @param subject its object has the effective spec
 * @param references gets the key of the watch that the runtime must keep, also after a failure
 * @throws InvalidSpecError
 */
export async function resolveSettings(
  context: ReconcileContext,
  subject: Subject,
  references: Set<string>,
): Promise<ResolvedSettings> {
  const { object } = subject
  const { spec, status } = object
  validateSpec(context, subject)
  const server = resolveServer(spec)
  validateMove(object, getDataVersion(object), server)
  const text = await readAuthenticationText(context, subject, references)
  const rules = resolveRules(context, spec)
  const isolation = resolveClusterIsolation(context, object)
  // The check of upstream servers needs the pod ranges of the host.
  if (spec.dns !== undefined) await context.syncer.watchAllPods()
  const dns = resolveClusterDns(context, object, isolation)
  if (spec.serviceCIDR !== undefined)
    validateServiceRange(
      spec.serviceCIDR,
      isolation,
      status?.state === undefined ? context.syncer.hostRanges : undefined,
    )
  const serviceAccountIssuer = resolveIssuer(object)
  const tokenGrants = listTokenGrants(spec.kubeconfigSecrets, subject.owner, rules)
  const access = {
    serviceAccountIssuer,
    tokenGrants,
    ...resolveAuthenticationAndAudit(spec, text, serviceAccountIssuer),
  }
  return { spec, server, access, rules, withdrawnRules: resolveWithdrawnRules(object, rules), isolation, dns }
}

/** @throws InvalidSpecError */
export function resolveClusterIsolation(
  context: ReconcileContext,
  { spec, metadata }: VirtualCluster,
): IsolationPolicy {
  return resolveIsolation(spec.isolation, { namespace: metadata.namespace!, name: metadata.name! }, context.isolation)
}

export function resolveRules({ syncer }: ReconcileContext, { rules }: VirtualClusterSpec): HostRules {
  try {
    return mergeRules(syncer.rules, rules && checkTenantRules(rules, syncer.rules))
  } catch (error) {
    throw error instanceof TypeError ? new InvalidSpecError(error.message, { fields: ['rules'] }) : error
  }
}

async function readAuthenticationText(
  { trials }: ReconcileContext,
  { object: { spec }, owner, runtime }: Subject,
  references: Set<string>,
): Promise<string | undefined> {
  if (spec.authenticationFrom === undefined) return undefined
  const key = JSON.stringify(spec.authenticationFrom)
  references.add(key)
  try {
    return await runtime.references.read(key, owner.namespace, spec.authenticationFrom)
  } catch (error) {
    if (error instanceof ConfigReferenceError)
      throw new InvalidSpecError(`spec.authenticationFrom: ${error.message}`, {
        cause: error,
        fields: ['authenticationFrom'],
      })
    throw error
  } finally {
    trials.beginStep(runtime.id)
  }
}
