/**
 * The ValidatingAdmissionPolicy that lets only a user who may back up a virtual cluster name it in `spec.from`. It is
 * separate from the escalation policy, because the verb `escalate` in one namespace grants no data of another.
 */
import type { Client } from '../../client/contract.ts'
import { ignoreNotFound } from '../../client/errors.ts'
import type { KubeObject } from '../../machinery/object.ts'
import { isReason } from '../../machinery/status.ts'
import { isSuperset } from '../api/install-crd.ts'
import { deny, named, type Validation } from './cel.ts'
import { indexVariables, inlineValidation } from './inline-variables.ts'
import { BINDINGS, POLICIES } from './policy.ts'

export const FORK_POLICY_NAME = 'tenantry-fork'
export const FORK_BINDING_SPEC = { policyName: FORK_POLICY_NAME, validationActions: ['Deny'] } as const

/** One expression has the budget for two authorizer calls at most, so each permission is a validation. */
function requirePermission(verb: string, group: string, resource: string, name: string): Validation {
  const check = `authorizer.group('${group}').resource('${resource}').namespace(variables.sourceNamespace).name(${name})`
  const start = 'spec.from: a fork needs the same permissions as a backup of its source. Ask an administrator for'
  return deny(
    `${check}.check('${verb}').allowed()`,
    `${start} them`,
    `'${start} the verb "${verb}" on ${resource} "' + ${name} + '" in namespace "' + variables.sourceNamespace + '"'`,
  )
}

/** Earlier releases installed this form, and a policy can be upgraded later than its manager. */
const SPEC_WITH_VARIABLES = {
  failurePolicy: 'Fail',
  matchConstraints: {
    resourceRules: [
      {
        apiGroups: ['tenantry.dev'],
        apiVersions: ['*'],
        operations: ['CREATE', 'UPDATE'],
        resources: ['virtualclusters'],
      },
    ],
  },
  matchConditions: [
    named(
      'sets-source',
      'dyn(object).?spec.?from.hasValue() && (oldObject == null || dyn(object).?spec.?from != dyn(oldObject).?spec.?from)',
    ),
  ],
  variables: [
    named('sourceName', 'string(dyn(object).spec.from.name)'),
    named('sourceNamespace', "string(dyn(object).spec.from[?'namespace'].orValue(request.namespace))"),
  ],
  validations: [
    requirePermission('patch', 'tenantry.dev', 'virtualclusters', 'variables.sourceName'),
    requirePermission('get', '', 'secrets', "variables.sourceName + '-kubeconfig'"),
  ],
}

const { variables, validations, ...matching } = SPEC_WITH_VARIABLES
export const FORK_POLICY_SPEC = {
  ...matching,
  validations: validations.map((validation) => inlineValidation(validation, indexVariables(variables))),
}

export const FORK_POLICY_PARTS = [
  [POLICIES, FORK_POLICY_SPEC],
  [BINDINGS, FORK_BINDING_SPEC],
] as const

/** Returns why the manager cannot rely on the policy having admitted an object, if it cannot. */
export async function explainUncheckedFork(host: Client, { metadata }: KubeObject): Promise<string | undefined> {
  const title = `the ValidatingAdmissionPolicy ${FORK_POLICY_NAME}, which checks the permissions for a fork,`
  const alternative = 'use "tenantry backup" and "tenantry restore --as"'
  const unreadable = `${title} cannot be read by this manager; ${alternative}`
  if (host.namespaces !== undefined) return `the manager is restricted to some namespaces, so ${unreadable}`
  try {
    const found = await Promise.all(FORK_POLICY_PARTS.map(([one]) => ignoreNotFound(host.get(one, FORK_POLICY_NAME))))
    const [policy, binding] = found
    const isKnown = [FORK_POLICY_SPEC, SPEC_WITH_VARIABLES].some((spec) => isSuperset(policy?.['spec'], spec))
    if (!isKnown || !isSuperset(binding?.['spec'], FORK_BINDING_SPEC))
      return `${title} or its binding is missing or changed. Run "tenantry install --unset escalationPolicy.enabled,crd.install" on Kubernetes 1.30 or later, or ${alternative}`
    const isOlder = found.every((one) => one!.metadata.creationTimestamp! <= metadata.creationTimestamp!)
    return isOlder ? undefined : `${title} is newer than this object; delete and recreate the virtual cluster`
  } catch (error) {
    if (isReason(error, 'Forbidden')) return unreadable
    throw error
  }
}
