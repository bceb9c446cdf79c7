/** Finds the fields of an audit policy that have no effect. As in kube-apiserver, they do not make the policy invalid. */
import { unknownIn } from '../../apiserver/audit/policy.ts'

const MAX_NAMED_FIELDS = 5
const MAX_FIELD_LENGTH = 100

/** Returns the first unknown fields as text, or undefined if there are none. */
export function formatUnknownAuditFields(policy: unknown): string | undefined {
  const fields = unknownIn(policy)
  if (fields.length === 0) return undefined
  const named = fields.slice(0, MAX_NAMED_FIELDS).map((field) => field.slice(0, MAX_FIELD_LENGTH).toWellFormed())
  return named.join(', ') + (fields.length > named.length ? ` and ${fields.length - named.length} more` : '')
}

/** A rule with a misspelt selector matches every request, so a rule of the level None would turn auditing off. */
export function describeUnknownAuditFields(policy: unknown, isInherited: boolean): string | undefined {
  const fields = formatUnknownAuditFields(policy)
  if (fields === undefined) return undefined
  const path = isInherited ? "spec.defaults.audit.policy of the virtual cluster's class" : 'spec.audit.policy'
  return `${path} has unknown fields, so a rule may match more requests than intended; correct or remove ${fields}`
}
