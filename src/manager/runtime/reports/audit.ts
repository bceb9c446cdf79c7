/** Records an event when the unknown fields of an audit policy change. */
import { equalJson } from '../../../machinery/equality.ts'
import { describeUnknownAuditFields } from '../../api/audit-fields.ts'
import type { ReconcileContext, Reconciliation, ResolvedSettings } from '../context.ts'

export function reportUnknownAuditFields(
  context: ReconcileContext,
  { object, runtime, wantedClass }: Reconciliation,
  { access: { audit } }: ResolvedSettings,
): void {
  // The object has the effective spec, which does not show where the policy comes from.
  const defaults = wantedClass !== undefined && 'defaults' in wantedClass ? wantedClass.defaults : undefined
  const message = describeUnknownAuditFields(audit, equalJson(object.spec.audit?.policy, defaults?.audit?.policy))
  if (message !== undefined && message !== runtime.auditWarning)
    context.event(object, 'Warning', 'AuditFieldsIgnored', message)
  runtime.auditWarning = message
}
