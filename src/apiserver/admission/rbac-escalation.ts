/**
 * Runs the privilege escalation check on writes of RBAC objects: a user cannot grant permissions that they do not hold.
 */
import type { RuleSource } from '../authz/rbac.ts'
import { checkEscalation } from '../authz/escalation.ts'
import { runSteps } from '../registry/steps.ts'
import type { AdmissionPlugin } from './contract.ts'

const KINDS = ['roles', 'clusterroles', 'rolebindings', 'clusterrolebindings'] as const
type Kind = (typeof KINDS)[number]

const kindOf = (resource: string): Kind | undefined => KINDS.find((kind) => kind === resource)

/**
 * Upstream checks this in its registry, after the mutating and before the validating plug-ins. The order here matches.
 */
export function rbacEscalation(source: RuleSource): AdmissionPlugin {
  return {
    name: 'RBACEscalation',
    handles: (operation, info, subresource) =>
      operation !== 'DELETE' &&
      subresource === '' &&
      info.group === 'rbac.authorization.k8s.io' &&
      kindOf(info.resource) !== undefined,
    validate({ operation, resource, namespace, name, object, old, call, state }) {
      const steps = checkEscalation({
        user: call.user,
        resource: kindOf(resource.info.resource)!,
        namespace,
        urlName: operation === 'CREATE' ? '' : name,
        object,
        ...(old === undefined ? {} : { old }),
        authorizer: state.authorizer,
        source,
      })
      return runSteps(steps, call.seat)
    },
  }
}
