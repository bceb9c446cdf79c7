/** Records an authorization decision in the audit event. */
import type { AuditSink, Decision } from '../contract.ts'

/** Adds the annotations of upstream's authorization filter. Only a request's first check is recorded. */
export function annotateDecision(audit: AuditSink, { allowed, reason }: Decision): void {
  audit.annotate('authorization.k8s.io/decision', allowed ? 'allow' : 'forbid')
  audit.annotate('authorization.k8s.io/reason', reason)
}
