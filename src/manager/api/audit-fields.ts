/** Finds the fields of an audit policy that have no effect. As in kube-apiserver, they do not make the policy invalid. */
import { unknownIn } from '../../apiserver/audit/policy.ts'

const MAX_NAMED_FIELDS = 5
const MAX_FIELD_LENGTH = 100

/** A rule with a misspelt selector matches every request, so a rule of the level None would turn auditing off. */
export function describeUnknownAuditFields(policy: unknown, isInherited: boolean): string | undefined {
  const fields = unknownIn(policy)
  if (fields.length === 0) return undefined
  const path = isInherited ? "spec.defaults.audit.policy of the virtual cluster's class" : 'spec.audit.policy'
  const named = fields.slice(0, MAX_NAMED_FIELDS).map((field) => field.slice(0, MAX_FIELD_LENGTH).toWellFormed())
  const more = fields.length > named.length ? ` and ${fields.length - named.length} more` : ''
  return `${path} has unknown fields, so a rule may match more requests than intended; correct or remove ${named.join(', ')}${more}`
}
