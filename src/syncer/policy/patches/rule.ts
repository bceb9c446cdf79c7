/** The host rule `patches`, and what it may change in each kind. */

export interface PatchRule {
  readonly kind: string
  /** Tells kinds of the same name apart. @default the group of the built-in kind of that name, else any group */
  readonly apiGroup?: string
  /** The fields to patch, such as `spec.containers[*].image`. */
  readonly path: string
  /** CEL that returns the value for the host. */
  readonly expression?: string
  /** CEL that returns the value for the tenant. */
  readonly reverseExpression?: string
}

export interface PatchableKind {
  readonly group: string
  /** Whether the syncer copies anything from the host object to the tenant's. */
  readonly hasStatus?: true
  /**
   * Paths whose values a patch cannot change or remove. The host assigns them, so that a patch would be applied to its own
   * result, or the syncer matches objects by them.
   */
  readonly fixed?: readonly string[]
  /** Paths of names by which the status refers to list items. A patch can add items, but not rename or remove them. */
  readonly names?: readonly string[]
}

const GATEWAY_API: PatchableKind = { group: 'gateway.networking.k8s.io', hasStatus: true }
const ROUTE: PatchableKind = { ...GATEWAY_API, fixed: ['spec.parentRefs'] }

/** The built-in synced kinds. Rules are checked before any kind's code is loaded; a test compares this with the registry. */
export const PATCHABLE_KINDS: Readonly<Record<string, PatchableKind>> = {
  Pod: {
    group: '',
    hasStatus: true,
    fixed: ['spec.nodeName', 'spec.serviceAccountName', 'spec.serviceAccount', 'spec.readinessGates'],
    names: ['spec.containers[*].name', 'spec.initContainers[*].name', 'spec.ephemeralContainers[*].name'],
  },
  Service: {
    group: '',
    hasStatus: true,
    fixed: [
      'spec.clusterIP',
      'spec.clusterIPs',
      'spec.ipFamilies',
      'spec.ipFamilyPolicy',
      'spec.healthCheckNodePort',
      'spec.ports[*].nodePort',
    ],
  },
  ConfigMap: { group: '' },
  Secret: { group: '' },
  ServiceAccount: { group: '', hasStatus: true },
  PersistentVolumeClaim: { group: '', hasStatus: true, fixed: ['spec.volumeName'] },
  PodDisruptionBudget: { group: 'policy', fixed: ['spec.minAvailable', 'spec.maxUnavailable'] },
  EndpointSlice: { group: 'discovery.k8s.io' },
  NetworkPolicy: { group: 'networking.k8s.io', fixed: ['spec.podSelector', 'spec.policyTypes'] },
  Ingress: { group: 'networking.k8s.io', hasStatus: true },
  Gateway: GATEWAY_API,
  HTTPRoute: ROUTE,
  GRPCRoute: ROUTE,
  TLSRoute: ROUTE,
  TCPRoute: ROUTE,
  BackendTLSPolicy: GATEWAY_API,
  ReferenceGrant: { group: GATEWAY_API.group },
  VolumeSnapshot: { group: 'snapshot.storage.k8s.io', hasStatus: true, fixed: ['spec.source'] },
  ResourceClaim: { group: 'resource.k8s.io', hasStatus: true },
}

/** Returns the built-in kind that a patch is for, or undefined if it is for a custom resource. */
export function findBuiltInKind({ kind, apiGroup }: PatchRule): PatchableKind | undefined {
  const known = Object.hasOwn(PATCHABLE_KINDS, kind) ? PATCHABLE_KINDS[kind] : undefined
  return apiGroup === undefined || apiGroup === known?.group ? known : undefined
}

export const appliesToKind = (rule: PatchRule, kind: string, group: string): boolean =>
  rule.kind === kind && (rule.apiGroup ?? findBuiltInKind(rule)?.group ?? group) === group
