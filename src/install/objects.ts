/** All objects of an installation, in creation order. */
import type { KubeObject } from '../machinery/object.ts'
import { CLUSTER_API, kinds } from '../manager/cluster-api/contract.ts'
import { controlPlaneDefinitions, infrastructureDefinitions } from '../manager/cluster-api/definitions.ts'
import { formatCelLiteral } from '../manager/escalation/defaults.ts'
import {
  BINDING_SPEC,
  BINDINGS,
  buildPolicySpec,
  POLICIES,
  POLICY_API_VERSION,
  POLICY_MINOR_VERSION,
  POLICY_NAME,
} from '../manager/escalation/policy.ts'
import { LEASE } from '../manager/leader-election/elector.ts'
import { definition } from '../manager/api/crd.ts'
import type { Options } from './values.ts'
import { readManagerDefaults } from './manager-defaults.ts'
import { daemon, NODE_SERVICES, priorityQuota } from './node-services.ts'
import { CLUSTER_API_RIGHTS, NODE_RIGHTS, OWN_RIGHTS, RIGHTS, type Right } from './rights.ts'
import {
  all,
  each,
  evaluate,
  given,
  item,
  managerDefaults,
  namespace,
  not,
  serves,
  since,
  when,
  type Members,
  type Scope,
  type Template,
  type When,
} from './template.ts'
import {
  claim,
  disruptionBudget,
  governing,
  KEPT,
  manager,
  metadata,
  monitor,
  NAME,
  nodeServices,
  policy,
} from './workload.ts'

const RBAC = 'rbac.authorization.k8s.io'
const confined = given('namespaces')
const rights = all(given('rbac.create'), given('rights.install'))

const crd = when(given('crd.install'), {
  ...(definition as unknown as Members),
  // Deleting the CRD would delete every virtual cluster.
  metadata: metadata(definition.metadata.name!, {}, KEPT),
  spec: withPlacement(when(confined, 'single', 'namespaces')),
})

const escalationPolicy = (
  [
    [POLICIES, buildPolicySpec(managerDefaults)],
    [BINDINGS, BINDING_SPEC],
  ] as const
).map(([{ kind }, spec]) =>
  when(all(given('crd.install'), given('escalationPolicy.enabled'), since(POLICY_MINOR_VERSION)), {
    apiVersion: POLICY_API_VERSION,
    kind,
    metadata: metadata(POLICY_NAME),
    spec: spec as Members,
  }),
)

/** Whether Cluster API is installed, or is being installed together with Tenantry. */
const managing = serves(`${CLUSTER_API.group}/${CLUSTER_API.version}`)
const PROVIDER = `${NAME}-cluster-api`
/** This label aggregates a ClusterRole into the role of Cluster API's controllers. */
const AGGREGATED = { [`${CLUSTER_API.group}/aggregate-to-manager`]: 'true' }
const definitionOf = ({ metadata: { name, labels }, ...others }: KubeObject): When =>
  when(all(managing, given('crd.install')), {
    ...(others as unknown as Members),
    // Deleting the CRD would delete every control plane.
    metadata: metadata(name!, {}, KEPT, labels),
  })

/** The templates, by the name of their file in the chart. */
export const TEMPLATES: Readonly<Record<string, readonly Template[]>> = {
  // Before the CRD, so that no VirtualCluster is admitted without it.
  'escalation-policy': escalationPolicy,
  crd: [crd],
  rights: [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: metadata(NAME, { namespace }) },
    when(all(rights, not(confined)), role('ClusterRole', {}, RIGHTS)),
    when(all(rights, not(confined)), binding('ClusterRole', {})),
    each(
      'namespaces',
      when(rights, role('Role', { namespace: item }, [...RIGHTS.filter(({ wide }) => wide !== true), ...OWN_RIGHTS])),
    ),
    each('namespaces', when(rights, binding('Role', { namespace: item }))),
    when(all(rights, not(confined)), role('Role', { namespace }, OWN_RIGHTS, LEASE)),
    when(all(rights, not(confined)), binding('Role', { namespace }, LEASE)),
  ],
  'cluster-api': [
    ...[...controlPlaneDefinitions, ...infrastructureDefinitions].map(definitionOf),
    when(all(managing, rights), {
      apiVersion: `${RBAC}/v1`,
      kind: 'ClusterRole',
      metadata: metadata(`${PROVIDER}-core`, {}, {}, AGGREGATED),
      rules: [
        {
          apiGroups: [kinds.controlPlanes.group],
          resources: Object.values(kinds).flatMap(({ group, resource }) =>
            group === CLUSTER_API.group ? [] : [resource],
          ),
          verbs: ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'],
        },
        // The Cluster API copies templates, which the escalation policy checked when they were written.
        { apiGroups: [kinds.controlPlanes.group], resources: ['virtualclusters'], verbs: ['escalate'] },
      ],
    }),
    when(all(managing, rights, not(confined)), role('ClusterRole', {}, CLUSTER_API_RIGHTS, PROVIDER)),
    when(all(managing, rights, not(confined)), binding('ClusterRole', {}, PROVIDER)),
    each('namespaces', when(all(managing, rights), role('Role', { namespace: item }, CLUSTER_API_RIGHTS, PROVIDER))),
    each('namespaces', when(all(managing, rights), binding('Role', { namespace: item }, PROVIDER))),
  ],
  'node-services': [
    when(nodeServices, {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: metadata(NODE_SERVICES, { namespace }),
    }),
    when(all(nodeServices, rights), role('ClusterRole', {}, NODE_RIGHTS, NODE_SERVICES)),
    when(all(nodeServices, rights), binding('ClusterRole', {}, NODE_SERVICES, NODE_SERVICES)),
    priorityQuota,
    daemon,
  ],
  manager: [claim, governing, disruptionBudget, policy, manager, monitor],
}

/** Returns the CRD's spec with another default for `spec.placement`. */
function withPlacement(standard: Template): Members {
  const spec = structuredClone(definition['spec'])
  const { properties } = spec.versions[0].schema.openAPIV3Schema.properties.spec
  properties.placement.default = standard
  return spec as Members
}

function role(kind: 'ClusterRole' | 'Role', place: Members, rights: readonly Right[], name = NAME): Members {
  return {
    apiVersion: `${RBAC}/v1`,
    kind,
    metadata: metadata(name, place),
    rules: rights.map(({ group, resources, verbs, names }) => ({
      apiGroups: [group],
      resources,
      ...(names !== undefined && { resourceNames: names }),
      verbs,
    })),
  }
}

function binding(kind: 'ClusterRole' | 'Role', place: Members, name = NAME, account = NAME): Members {
  return {
    apiVersion: `${RBAC}/v1`,
    kind: `${kind}Binding`,
    metadata: metadata(name, place),
    roleRef: { apiGroup: RBAC, kind, name },
    subjects: [{ kind: 'ServiceAccount', name: account, namespace }],
  }
}

export interface Place {
  readonly namespace: string
  /** The version of Tenantry. */
  readonly version: string
  /** Whether the cluster serves `group/version`. */
  serves(api: string): boolean
  /** The cluster's minor version of Kubernetes. @default the latest */
  readonly minor?: number
}

/** Evaluates the templates with these options for a cluster. */
export function objectsOf(
  options: Options,
  place: Place,
  service: 'tenantry' | 'Helm' | 'clusterctl' = 'tenantry',
): KubeObject[] {
  const scope: Scope = {
    option: (name) => options.get(name)!,
    namespace: place.namespace,
    service,
    version: place.version,
    serves: (api) => place.serves(api),
    minor: place.minor ?? Infinity,
    managerDefaults: formatCelLiteral(readManagerDefaults(options)),
  }
  return evaluate(Object.values(TEMPLATES).flat(), scope) as unknown as KubeObject[]
}
