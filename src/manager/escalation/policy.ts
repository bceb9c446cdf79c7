/**
 * The ValidatingAdmissionPolicy that keeps users from gaining permissions by creating a VirtualCluster: a spec that is weaker
 * or larger than the manager's defaults needs the verb `escalate` on `virtualclusters`.
 *
 * The defaults are part of the policy, not a parameter object: a missing parameter would either disable the policy or block
 * administrators too, and users who may edit ConfigMaps could change it.
 */
import { resources } from '../../client/resources.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { CLUSTER_API, kinds } from '../api/cluster-api-kinds.ts'
import type { NamedExpression } from './cel.ts'
import { buildVariables, MATCH_CONDITIONS, VALIDATIONS } from './expressions.ts'
import { buildInlineValidations } from './inline-policy.ts'
import { findInlinedVariable } from './inline-variables.ts'

/** The name of the policy and of its binding. */
export const POLICY_NAME = 'tenantry-escalation'
/** The name of the manager's copy of both, which also holds the classes. */
export const CLASS_POLICY_NAME = `${POLICY_NAME}-classes`
/** Kubernetes serves ValidatingAdmissionPolicy as v1 from this minor version on. */
export const POLICY_MINOR_VERSION = 30
export const POLICY_API_VERSION = 'admissionregistration.k8s.io/v1'

export const { validatingadmissionpolicies: POLICIES, validatingadmissionpolicybindings: BINDINGS } = resources

export const BINDING_SPEC = { policyName: POLICY_NAME, validationActions: ['Deny'] } as const

const ruleFor = (group: string, plurals: readonly string[]): object => ({
  apiGroups: [group],
  apiVersions: ['*'],
  operations: ['CREATE', 'UPDATE'],
  resources: plurals,
})

/** The part of the spec that selects requests. */
export const MATCH_SPEC = {
  failurePolicy: 'Fail',
  matchConstraints: {
    resourceRules: [
      ruleFor('tenantry.dev', [
        'virtualclusters',
        'virtualclusters/status',
        'virtualclusterclasses',
        kinds.controlPlanes.resource,
        kinds.controlPlaneTemplates.resource,
      ]),
      ruleFor(CLUSTER_API.group, ['clusterclasses']),
    ],
  },
  matchConditions: MATCH_CONDITIONS,
}

/**
 * Both forms decide alike. The one with variables is smaller and compiles faster, but not every host tolerates it.
 * @param defaults the result of `formatCelLiteral`
 */
export function buildPolicySpec(defaults: string, form: 'inline' | 'variables'): object {
  return form === 'inline'
    ? { ...MATCH_SPEC, validations: buildInlineValidations(defaults) }
    : { ...MATCH_SPEC, variables: buildVariables(defaults), validations: VALIDATIONS }
}

/** Returns the literal of the defaults in a policy of either form. */
export function findDefaults({ spec }: KubeObject): string | undefined {
  const variables = (spec.variables ?? []) as readonly NamedExpression[]
  return (
    findInlinedVariable(spec.validations ?? [], 'defaults') ??
    variables.find(({ name }) => name === 'defaults')?.expression
  )
}
