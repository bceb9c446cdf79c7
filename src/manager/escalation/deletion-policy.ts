/**
 * The ValidatingAdmissionPolicy that rejects requests which would lose data. It applies to administrators too, and has no
 * `spec.variables`: see inline-policy.ts. Without the policy, controller/deletion keeps the data.
 */
import { kinds } from '../api/cluster-api-kinds.ts'
import { INSTALLATION_ANNOTATION, RESTORED_SPEC_ANNOTATION, TRANSFER_ANNOTATION } from '../api/virtual-cluster.ts'
import { deny } from './cel.ts'
import { BINDINGS, POLICIES } from './policy.ts'

export const DELETION_POLICY_NAME = 'tenantry-deletion'
export const DELETION_BINDING_SPEC = { policyName: DELETION_POLICY_NAME, validationActions: ['Deny'] } as const

const CRD_NAME = 'virtualclusters.tenantry.dev'
const OVERRIDE_HINT = `To proceed anyway, first delete the ValidatingAdmissionPolicyBinding ${DELETION_POLICY_NAME}`
const IS_CLUSTER = "request.resource.resource == 'virtualclusters'"

const buildRule = (operation: string, group: string, resource: string, resourceNames?: readonly unknown[]): object => ({
  apiGroups: [group],
  apiVersions: ['*'],
  operations: [operation],
  resources: [resource],
  ...(resourceNames && { resourceNames }),
})

const formatSpecFields = (crd: string): string =>
  `dyn(${crd}).spec.versions[0].?schema.?openAPIV3Schema.?properties.?spec.?properties.orValue({})`

/** As `isRestoreTarget` of api/data-history.ts. */
const formatIsRestoreTarget = (object: string): string =>
  `(dyn(${object}).metadata.?annotations[?'${RESTORED_SPEC_ANNOTATION}'].hasValue()
  || dyn(${object}).metadata.?annotations[?'${TRANSFER_ANNOTATION}'].orValue('').startsWith('restore:'))`

const VALIDATIONS = [
  deny(
    `!(${IS_CLUSTER}) || request.operation != 'DELETE'
    || dyn(oldObject).?spec.?deletionProtection.orValue(dyn(oldObject).?status.?class.?defaults.?deletionProtection.orValue(false)) != true`,
    'the virtual cluster has deletionProtection, in its spec or from its class. To delete it, first set spec.deletionProtection to false',
  ),
  // The namespace controller deletes a terminating namespace a second time.
  deny(
    `${IS_CLUSTER} || request.operation != 'DELETE' || has(dyn(oldObject).metadata.deletionTimestamp)
    || request.resource.resource != 'namespaces' && !dyn(oldObject).metadata.?annotations[?'${INSTALLATION_ANNOTATION}'].hasValue()`,
    `the virtual clusters of Tenantry depend on this object. Remove Tenantry first, with "tenantry uninstall" or "helm uninstall"; Helm keeps this policy with the CRD. ${OVERRIDE_HINT}`,
  ),
  deny(
    `${IS_CLUSTER} || request.operation != 'UPDATE' || ${formatSpecFields('oldObject')}.all(k, k in ${formatSpecFields('object')})`,
    `this CRD is of an earlier release, and would erase the newer fields of every VirtualCluster. Keep the current CRD. ${OVERRIDE_HINT}`,
  ),
  // Until a manager has written the status, the request of an earlier client is all that keeps the cluster from starting
  // empty. A manager itself removes RESTORED_SPEC_ANNOTATION from an exported manifest.
  deny(
    `!(${IS_CLUSTER}) || request.operation != 'UPDATE' || dyn(oldObject).?status.?phase.hasValue()
    || !dyn(oldObject).metadata.?annotations[?'${TRANSFER_ANNOTATION}'].orValue('').startsWith('restore:')
    || ${formatIsRestoreTarget('object')}`,
    `the virtual cluster is an unfinished restore, and would start empty without its annotation ${TRANSFER_ANNOTATION}. Start the manager and run the restore again, or delete the virtual cluster`,
  ),
]

/**
 * @param namespace the template of an installation's namespace. Without it, the CRDs and namespaces can be deleted, because
 * nothing uninstalls a manager that was started by hand.
 */
export function buildDeletionPolicySpec(namespace?: object): object {
  const crds = ['apiextensions.k8s.io', 'customresourcedefinitions'] as const
  const ofInstallation = [
    buildRule('DELETE', ...crds, [CRD_NAME, `${kinds.controlPlanes.resource}.${kinds.controlPlanes.group}`]),
    buildRule('DELETE', '', 'namespaces', [namespace]),
  ]
  const resourceRules = [
    buildRule('DELETE', 'tenantry.dev', 'virtualclusters'),
    buildRule('UPDATE', 'tenantry.dev', 'virtualclusters'),
    buildRule('UPDATE', ...crds, [CRD_NAME]),
    ...(namespace === undefined ? [] : ofInstallation),
  ]
  return { failurePolicy: 'Fail', matchConstraints: { resourceRules }, validations: VALIDATIONS }
}

export const DELETION_POLICY_PARTS = [
  [POLICIES, buildDeletionPolicySpec()],
  [BINDINGS, DELETION_BINDING_SPEC],
] as const
