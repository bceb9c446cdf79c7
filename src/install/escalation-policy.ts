/**
 * The escalation, fork and deletion policies of an installation. They never have `spec.variables`, which can crash older hosts:
 * printed manifests, `helm template` and clusterctl components do not know the version of their host.
 */
import {
  buildDeletionPolicySpec,
  DELETION_BINDING_SPEC,
  DELETION_POLICY_NAME,
} from '../manager/escalation/deletion-policy.ts'
import { FORK_BINDING_SPEC, FORK_POLICY_NAME, FORK_POLICY_SPEC } from '../manager/escalation/fork-policy.ts'
import { buildInlineValidations } from '../manager/escalation/inline-policy.ts'
import {
  BINDING_SPEC,
  BINDINGS,
  MATCH_SPEC,
  POLICIES,
  POLICY_API_VERSION,
  POLICY_MINOR_VERSION,
  POLICY_NAME,
} from '../manager/escalation/policy.ts'
import { all, given, managerDefaults, namespace, since, text, when, type Members, type Template } from './template.ts'
import { KEEP_ANNOTATIONS, metadata } from './workload.ts'

const PLACEHOLDER = 'MANAGER_DEFAULTS'

/** An expression binds the defaults at most once. */
function insertDefaults(expression: string): Template {
  const [before, after] = expression.split(PLACEHOLDER)
  return after === undefined ? expression : text(before!, managerDefaults, after)
}

const validations = buildInlineValidations(PLACEHOLDER).map((validation) => ({
  ...validation,
  expression: insertDefaults(validation.expression),
  ...(validation.messageExpression !== undefined && {
    messageExpression: insertDefaults(validation.messageExpression),
  }),
}))

const PARTS: readonly (readonly [kind: string, name: string, spec: object])[] = [
  [POLICIES.kind, POLICY_NAME, { ...MATCH_SPEC, validations }],
  [BINDINGS.kind, POLICY_NAME, BINDING_SPEC],
  [POLICIES.kind, FORK_POLICY_NAME, FORK_POLICY_SPEC],
  [BINDINGS.kind, FORK_POLICY_NAME, FORK_BINDING_SPEC],
  [POLICIES.kind, DELETION_POLICY_NAME, buildDeletionPolicySpec(namespace)],
  [BINDINGS.kind, DELETION_POLICY_NAME, DELETION_BINDING_SPEC],
]

export const escalationPolicy: readonly Template[] = PARTS.map(([kind, name, spec]) =>
  when(all(given('crd.install'), given('escalationPolicy.enabled'), since(POLICY_MINOR_VERSION)), {
    apiVersion: POLICY_API_VERSION,
    kind,
    // The CRD is kept too, and must not be left without them.
    metadata: metadata(name, {}, KEEP_ANNOTATIONS),
    spec: spec as Members,
  }),
)
