/** Validates the parts of a spec that use upstream formats: authentication and the audit policy. */
import { AuditPolicyError, checkedAuditPolicy } from '../../../apiserver/audit/policy.ts'
import {
  AuthenticationConfigError,
  checkAuthentication,
  readAuthentication,
} from '../../../apiserver/authn/oidc/config.ts'
import { SERVICE_ACCOUNT_ISSUER } from '../../../cluster/contract.ts'
import type { ControlPlaneSpec } from '../../engines/engine.ts'
import { formatUnknownAuditFields } from '../../api/audit-fields.ts'
import { InvalidFieldError } from '../../api/errors.ts'
import type { VirtualClusterSpec } from '../../api/virtual-cluster.ts'

/** @throws InvalidSpecError with upstream's validation message */
export function resolveAuthenticationAndAudit(
  { authentication, authenticationFrom, audit }: VirtualClusterSpec,
  text: string | undefined,
  issuer: string | undefined,
): Pick<ControlPlaneSpec, 'authentication' | 'audit'> {
  const ownIssuers = [SERVICE_ACCOUNT_ISSUER, ...(issuer === undefined ? [] : [issuer])]
  try {
    return {
      ...(authentication !== undefined && {
        authentication: checkAuthentication(authentication, ownIssuers),
      }),
      ...(text !== undefined && { authentication: readAuthentication(text, ownIssuers) }),
      ...(audit !== undefined && {
        audit: checkedAuditPolicy({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', ...audit.policy }),
      }),
    }
  } catch (error) {
    if (error instanceof AuthenticationConfigError) {
      if (text === undefined) throw new InvalidFieldError('authentication', (field) => `${field}: ${error.message}`)
      // The message could quote the Secret, which the author of the spec may not be allowed to read.
      const why =
        authenticationFrom?.secretKeyRef === undefined ? error.message : 'no valid AuthenticationConfiguration'
      throw new InvalidFieldError('authenticationFrom', (field) => `${field}: ${why}`)
    }
    if (error instanceof AuditPolicyError)
      throw new InvalidFieldError('audit.policy', (field) => `${field}: ${error.message}${suggestCause(audit?.policy)}`)
    throw error
  }
}

function suggestCause(policy: object = {}): string {
  const unknown = formatUnknownAuditFields(policy)
  if (unknown !== undefined) return `; these fields are unknown: ${unknown}`
  return 'rules' in policy ? '' : '; a policy inherits no rules from a class'
}
