/** The kinds that go down, by name. */
import type { Descriptor } from '../types.ts'
import { withGenerationCheck } from '../translate/generation.ts'
import { budgets } from './disruption-budget.ts'
import { claims } from './storage/claim.ts'
import { configMaps, secrets } from './config-map-secret.ts'
import { customKind } from './custom-resource.ts'
import { deviceClaims } from './resource-claim.ts'
import { endpointSlices } from './endpoint-slice.ts'
import { gateways } from './gateway/gateways.ts'
import { referenceGrants } from './gateway/grants.ts'
import { grpcRoutes, httpRoutes, tcpRoutes, tlsRoutes } from './gateway/routes.ts'
import { ingresses } from './ingress.ts'
import { networkPolicies } from './network-policy.ts'
import { pods } from './pod/pod.ts'
import { services } from './service/service.ts'
import { snapshots } from './storage/snapshot.ts'
import { withAnnotationChecks } from './publishing/annotations.ts'
import type { CustomRules } from '../policy/custom-resource-rules.ts'
import { offersGateways, type HostRules } from '../policy/host-rules.ts'

export const descriptors = {
  Pod: pods,
  Service: services,
  ConfigMap: configMaps,
  Secret: secrets,
  PersistentVolumeClaim: claims,
  PodDisruptionBudget: budgets,
  EndpointSlice: endpointSlices,
  NetworkPolicy: networkPolicies,
  Ingress: ingresses,
  Gateway: withGenerationCheck(gateways),
  HTTPRoute: withGenerationCheck(httpRoutes),
  GRPCRoute: withGenerationCheck(grpcRoutes),
  TLSRoute: withGenerationCheck(tlsRoutes),
  TCPRoute: withGenerationCheck(tcpRoutes),
  ReferenceGrant: referenceGrants,
  VolumeSnapshot: snapshots,
  ResourceClaim: deviceClaims,
} as const
export type SyncedKind = keyof typeof descriptors
export const KINDS = Object.keys(descriptors) as readonly SyncedKind[]

/** All that one syncer carries. */
export interface Kinds {
  readonly all: readonly SyncedKind[]
  /** Custom resources that the host's operator has chosen. */
  readonly custom: readonly SyncedKind[]
  of(kind: SyncedKind): Descriptor
  /** The kind of an object that an event is about. */
  named(reference: { readonly apiVersion?: string; readonly kind?: string }): SyncedKind | undefined
}

const known = new WeakMap<CustomRules, Kinds>()

export function kindsOf({ customResources }: Pick<HostRules, 'customResources'>): Kinds {
  let kinds = known.get(customResources)
  if (kinds === undefined) known.set(customResources, (kinds = withCustom(customResources)))
  return kinds
}

function withCustom(rules: CustomRules): Kinds {
  const all: Record<string, Descriptor> = { ...descriptors }
  for (const [definition, rule] of Object.entries(rules))
    all[definition] = withGenerationCheck(withAnnotationChecks(customKind(definition, rule)))
  // What is known by its definition stands in every record of kinds, as those above do.
  const custom = Object.keys(rules) as SyncedKind[]
  return {
    all: [...KINDS, ...custom],
    custom,
    of: (kind) => all[kind]!,
    named({ apiVersion = '', kind = '' }) {
      const group = apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
      const found = custom.find((one) => all[one]!.kind === kind && all[one]!.resource.group === group)
      return found ?? (Object.hasOwn(descriptors, kind) ? (kind as SyncedKind) : undefined)
    },
  }
}

/** Kinds of the Gateway API: clusters have them when somebody has installed it. */
export const GATEWAY_KINDS = ['Gateway', 'HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'ReferenceGrant'] as const
/** Kinds that are nobody's matter here where the host's operator offers nothing for them. */
const OFFERED: Readonly<Partial<Record<SyncedKind, (rules: HostRules) => boolean>>> = {
  ...Object.fromEntries(GATEWAY_KINDS.map((kind) => [kind, offersGateways])),
  VolumeSnapshot: ({ volumeSnapshotClasses }) => volumeSnapshotClasses.length > 0,
  ResourceClaim: ({ deviceClasses }) => deviceClasses.length > 0,
}
/** Whether objects of a kind may go to the host at all. */
export const mayGo = (kind: SyncedKind, rules: HostRules): boolean => OFFERED[kind]?.(rules) ?? true

/** What names other objects by classes, host names and grants, which may change without it. */
export const LED_KINDS = ['Ingress', 'Gateway', 'HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute'] as const

/** Kinds of which only those go to the host that something there refers to. */
export const REFERRED: ReadonlySet<SyncedKind> = new Set<SyncedKind>(['ConfigMap', 'Secret'])
