/** Syncs BackendTLSPolicies, by which a Gateway connects to a tenant's Service with TLS, and their status back. */
import { equalJson } from '../../../machinery/equality.ts'
import { isObject } from '../../../machinery/json-value.ts'
import type { PartialObject } from '../../policy/partial-object.ts'
import { matches } from '../../policy/host-rules.ts'
import { mergeDiff } from '../../translate/merge-patch.ts'
import type { Descriptor, TenantView, Translation } from '../../types.ts'
import {
  allowFields,
  copyField,
  dropField,
  GATEWAY_API_GROUP,
  getServiceHostName,
  rejectField,
  SpecTranslation,
  translateCertificateRef,
  type FieldTranslator,
} from './field-allowlist.ts'
import { getGatewayClassOwner } from './gateways.ts'
import { translateConditions, type Condition, type Rename } from './status.ts'
import { chargeWork, type Cost } from '../../../machinery/work-budget.ts'

const ANCESTORS_COST: Cost = {
  cause: 'looking up each entry of status.ancestors among Gateways and spec.targetRefs',
  fix: 'use fewer targets or Gateways',
}

const KIND = 'BackendTLSPolicy'

interface Reference {
  readonly group?: string
  readonly kind?: string
  readonly namespace?: string
  readonly name: string
}

interface Ancestor {
  readonly ancestorRef: Reference
  readonly conditions?: readonly Condition[]
}

type BackendTlsPolicy = PartialObject<{
  spec: { targetRefs?: readonly Reference[] }
  status: { ancestors?: readonly Ancestor[] }
}>

const requireValue =
  (allowed: string, why: string): FieldTranslator =>
  (value, path, walk) =>
    value === allowed ? value : rejectField(`is ${JSON.stringify(value)}, ${why}`)(value, path, walk)

const ONLY_SERVICES = 'but only a Service can be the target of a synced policy'

const spec = allowFields({
  targetRefs: allowFields({
    group: requireValue('', ONLY_SERVICES),
    kind: requireValue('Service', ONLY_SERVICES),
    name: (name, _, { view, source }) => getServiceHostName(view, source.namespace, String(name)),
    sectionName: copyField,
  }),
  validation: allowFields({
    caCertificateRefs: translateCertificateRef,
    wellKnownCACertificates: requireValue(
      'System',
      'which would name certificates of the host: use System or caCertificateRefs',
    ),
    // The backend's certificate has the tenant's names, so these are not translated.
    hostname: copyField,
    subjectAltNames: allowFields({ type: copyField, hostname: copyField, uri: copyField }),
  }),
  // Without the policy, the Gateway would connect in plain text, so options do not keep it off the host.
  options: dropField('is not synced to the host: tenants cannot set options for the host controller'),
})

function translateSpec(
  policy: BackendTlsPolicy,
  view: TenantView,
): { readonly spec: unknown; readonly walk: SpecTranslation } {
  const walk = new SpecTranslation(view, { kind: KIND, namespace: policy.metadata.namespace! })
  return { spec: spec(policy.spec ?? {}, 'spec', walk), walk }
}

/** A tenant can replace the CRD, so the field may have any type. */
function listTargets(policy: BackendTlsPolicy): string[] {
  const targets: unknown[] = [policy.spec?.targetRefs].flat()
  return targets.flatMap((target) => (isObject(target) && typeof target['name'] === 'string' ? [target['name']] : []))
}

export const backendTlsPolicies: Descriptor<BackendTlsPolicy> = {
  kind: KIND,
  resource: { group: GATEWAY_API_GROUP, version: 'v1', resource: 'backendtlspolicies', kind: KIND, namespaced: true },
  versions: ['v1', 'v1alpha3'],

  references: (policy) => listTargets(policy).map((name) => `Service/${policy.metadata.namespace!}/${name}`),

  uses(policy, view) {
    const { walk } = translateSpec(policy, view)
    return walk.errors.length > 0 ? [] : [...walk.uses]
  },

  toHost(policy, view): Translation {
    const { placement } = view.tenant
    const namespace = policy.metadata.namespace!
    const translated = translateSpec(policy, view)
    if (translated.walk.errors.length > 0) return { absent: translated.walk.errors.join('; ') }
    const metadata = {
      name: placement.name(namespace, policy.metadata.name!),
      namespace: placement.namespace(namespace),
    }
    return { object: { kind: KIND, metadata, spec: translated.spec }, warnings: translated.walk.warnings }
  },

  buildPatch(desired, host) {
    const change = mergeDiff(host.spec, desired.spec)
    return change === undefined ? undefined : { type: 'merge', body: { spec: change } }
  },

  toTenant(policy, host, view) {
    const before = policy.status?.ancestors ?? []
    // Controllers in the virtual cluster own the entries of their Gateways.
    const own = before.filter(({ ancestorRef: { namespace = policy.metadata.namespace!, name } }) => {
      const gateway = view.gateway(namespace, name)
      return gateway !== undefined && getGatewayClassOwner(gateway, view) === 'own'
    })
    const renames = [
      ...translateSpec(policy, view).walk.renames,
      ...listRenames('Service', policy, view),
      ...listRenames('Gateway', policy, view),
    ]
    const copied = (host.status?.ancestors ?? []).flatMap((ancestor) => {
      const ancestorRef = translateAncestor(ancestor.ancestorRef, policy, view)
      if (ancestorRef === undefined) return []
      const { namespace = host.metadata.namespace!, name } = ancestor.ancestorRef
      const rename = { host: { namespace, name }, own: { namespace: policy.metadata.namespace!, ...ancestorRef } }
      const conditions = translateConditions(ancestor.conditions, host, policy, view.tenant, [...renames, rename])
      return [{ ...ancestor, ancestorRef, conditions }]
    })
    const ancestors = [...own, ...copied]
    return equalJson(ancestors, before) ? {} : { status: { ancestors } }
  },
}

/** Returns the tenant's Gateways, or the policy's Services, that are on the host. */
function listRenames(kind: 'Gateway' | 'Service', policy: BackendTlsPolicy, view: TenantView): Rename[] {
  const candidates =
    kind === 'Gateway'
      ? view.gateways().map(({ metadata }) => ({ namespace: metadata.namespace!, name: metadata.name! }))
      : listTargets(policy).map((name) => ({ namespace: policy.metadata.namespace!, name }))
  chargeWork(candidates.length * 100, ANCESTORS_COST)
  return candidates.flatMap((own) => {
    const name = view.hostName(kind, own.namespace, own.name)
    return name === undefined ? [] : { host: { namespace: view.tenant.placement.namespace(own.namespace), name }, own }
  })
}

/** Returns a reference with the tenant's names, or undefined for an object of the host that the tenant must not see. */
function translateAncestor(reference: Reference, policy: BackendTlsPolicy, view: TenantView): Reference | undefined {
  const { placement } = view.tenant
  const ownNamespace = policy.metadata.namespace!
  const { kind = 'Gateway', namespace: hostNamespace = placement.namespace(ownNamespace), name: hostName } = reference
  if (kind !== 'Gateway' && kind !== 'Service') return undefined
  const found = listRenames(kind, policy, view).find(
    ({ host }) => host.namespace === hostNamespace && host.name === hostName,
  )?.own
  if (found !== undefined) return { ...reference, ...found }
  if (kind !== 'Gateway' || !matches(view.rules.gateways, `${hostNamespace}/${hostName}`)) return undefined
  // A route names an offered Gateway by its mirror, or else as it is on the host.
  const mirrors = view.rules.fromHost
    .map(({ namespace, to = namespace }) => to)
    .filter((namespace) => namespace !== undefined && view.gatewaySources(namespace, hostName)?.includes(hostNamespace))
  return mirrors.length === 0 || mirrors.includes(hostNamespace) ? reference : { ...reference, namespace: mirrors[0]! }
}
