/** The translations of all synced kinds, by kind. */
import type { Informer } from '../../client/contract.ts'
import type { KubeObject } from '../../machinery/object.ts'
import type {
  ConfigMap,
  NetworkPolicy,
  Pod,
  PodDisruptionBudget,
  Secret,
  Service,
} from '../../machinery/types/generated/kinds.ts'
import type { Descriptor } from '../types.ts'
import { withGenerationCheck } from './generation-check.ts'
import { podDisruptionBudgets } from './disruption-budget.ts'
import { claims } from './storage/claim.ts'
import { configMaps, secrets } from './config-map-secret.ts'
import { createCustomDescriptor } from './custom-resource.ts'
import { resourceClaims } from './resource-claim.ts'
import { endpointSlices } from './endpoint-slice.ts'
import { backendTlsPolicies } from './gateway/backend-tls-policy.ts'
import { gateways } from './gateway/gateways.ts'
import { referenceGrants } from './gateway/grants.ts'
import { grpcRoutes, httpRoutes, tcpRoutes, tlsRoutes } from './gateway/routes.ts'
import { ingresses } from './ingress.ts'
import { networkPolicies } from './network-policy.ts'
import { pods } from './pod/pod.ts'
import { hasUnobservedChange } from './pod/status.ts'
import { services } from './service/service.ts'
import { serviceAccounts } from './service-account.ts'
import { snapshots } from './storage/snapshot.ts'
import { withAnnotationChecks } from './publishing/annotations.ts'
import type { CustomRules } from '../policy/custom-resource-rules.ts'
import type { HostRules } from '../policy/host-rules.ts'
import { withPatches } from './patched.ts'
import { withBudget } from './budgeted.ts'

export const descriptors = {
  Pod: withGenerationCheck(pods, hasUnobservedChange),
  Service: services,
  ConfigMap: configMaps,
  Secret: secrets,
  PersistentVolumeClaim: claims,
  PodDisruptionBudget: podDisruptionBudgets,
  EndpointSlice: endpointSlices,
  NetworkPolicy: networkPolicies,
  Ingress: ingresses,
  Gateway: withGenerationCheck(gateways),
  HTTPRoute: withGenerationCheck(httpRoutes),
  GRPCRoute: withGenerationCheck(grpcRoutes),
  TLSRoute: withGenerationCheck(tlsRoutes),
  TCPRoute: withGenerationCheck(tcpRoutes),
  BackendTLSPolicy: withGenerationCheck(backendTlsPolicies),
  ReferenceGrant: referenceGrants,
  VolumeSnapshot: snapshots,
  ResourceClaim: resourceClaims,
  ServiceAccount: serviceAccounts,
} as const
export type SyncedKind = keyof typeof descriptors
export const KINDS = Object.keys(descriptors) as readonly SyncedKind[]

/** The generated types of the kinds whose cached objects are read by field. */
interface GeneratedTypes {
  readonly Pod: Pod
  readonly Service: Service
  readonly ConfigMap: ConfigMap
  readonly Secret: Secret
  readonly PodDisruptionBudget: PodDisruptionBudget
  readonly NetworkPolicy: NetworkPolicy
}

/** The type of a kind's objects. Code that handles all kinds gets `KubeObject`. */
export type ObjectOf<Kind extends string> = SyncedKind extends Kind
  ? KubeObject
  : Kind extends keyof GeneratedTypes
    ? GeneratedTypes[Kind]
    : KubeObject

/** The informers of one cluster, by kind. */
export type Informers = { readonly [Kind in SyncedKind]: Informer<ObjectOf<Kind>> }

/** The kinds that one syncer syncs. */
export interface Kinds {
  readonly all: readonly SyncedKind[]
  /** The custom resources that the host rules list. */
  readonly custom: readonly SyncedKind[]
  of(kind: SyncedKind): Descriptor
  /** Returns the synced kind of an Event's `involvedObject`. */
  fromReference(reference: { readonly apiVersion?: string; readonly kind?: string }): SyncedKind | undefined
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
    all[definition] = withGenerationCheck(withAnnotationChecks(createCustomDescriptor(definition, rule)))
  for (const [kind, descriptor] of Object.entries(all)) all[kind] = withBudget(withPatches(descriptor))
  // A custom resource uses its CRD name as its kind, in every record that is keyed by kind.
  const custom = Object.keys(rules) as SyncedKind[]
  return {
    all: [...KINDS, ...custom],
    custom,
    of: (kind) => all[kind]!,
    fromReference({ apiVersion = '', kind = '' }) {
      const group = apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
      const found = custom.find((one) => all[one]!.kind === kind && all[one]!.resource.group === group)
      return found ?? (Object.hasOwn(descriptors, kind) ? (kind as SyncedKind) : undefined)
    },
  }
}
