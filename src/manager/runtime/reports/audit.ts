/** Records an event when the unknown fields of an audit policy change. */
import { describeUnknownAuditFields } from '../../api/audit-fields.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'

export function reportUnknownAuditFields(
  context: ReconcileContext,
  { object, runtime }: Reconciliation,
  { access: { audit } }: ResolvedSettings,
): void {
  const message = describeUnknownAuditFields(audit)
  if (message !== undefined && message !== runtime.auditWarning)
    context.event(object, 'Warning', 'AuditFieldsIgnored', message)
  runtime.auditWarning = message
}
